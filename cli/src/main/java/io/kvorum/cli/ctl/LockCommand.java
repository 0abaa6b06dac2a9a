package io.kvorum.cli.ctl;

import com.google.protobuf.ByteString;
import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.client.Client;
import io.kvorum.client.Get;
import io.kvorum.client.KeyRange;
import io.kvorum.client.coordination.Hold;
import io.kvorum.client.coordination.LostException;
import io.kvorum.client.coordination.Session;
import io.kvorum.proto.etcd.RangeResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/// `lock`: holds a lock until it is interrupted, or until a given command has ended.
final class LockCommand {
  private static final Duration STANDARD_TTL = Duration.ofSeconds(60);

  private LockCommand() {}

  static Command command() {
    return new Command(
        "lock",
        "<name> [command ...]",
        "Holds a lock until interrupted, or while a command runs.",
        List.of(Flag.number("ttl", 10, "seconds until the lock is free if this process dies")),
        LockCommand::run);
  }

  private static void run(Invocation call) {
    List<String> words = call.given().words();
    if (words.isEmpty()) {
      throw Failure.badArguments(
          "lock takes a lock name argument and an optional command to execute");
    }
    long seconds = call.given().number("ttl");
    Duration ttl = seconds > 0 ? Duration.ofSeconds(seconds) : STANDARD_TTL;
    Client client = call.patientClient();
    try (Session session = Invocation.await(Session.open(client, ttl))) {
      CompletableFuture<Void> interrupted = call.interruption().await();
      Hold lock =
          won(
              session.campaign(RawWords.bytes(words.get(0)), ByteString.EMPTY),
              interrupted,
              "mutex: session is expired");
      RangeResponse held = Invocation.await(client.kv().get(Get.of(KeyRange.key(lock.key()))));
      if (words.size() > 1) {
        runCommand(words.subList(1, words.size()), lock, held.getHeader().getRevision());
      } else {
        hold(call, lock, held, interrupted);
      }
    }
  }

  /// Waits until a lock is held or an election is won.
  ///
  /// @param expired the message if the session ends before that
  static Hold won(
      CompletableFuture<Hold> turn, CompletableFuture<Void> interrupted, String expired) {
    var _ = CompletableFuture.anyOf(interrupted, turn).handle((_, _) -> true).join();
    if (interrupted.isDone()) {
      throw new Failure(Failure.FAILED, "context canceled");
    }
    try {
      return Invocation.await(turn);
    } catch (CompletionException e) {
      if (e.getCause() instanceof LostException) {
        throw new Failure(Failure.FAILED, expired);
      }
      throw e;
    }
  }

  /// @param revision of the store when the lock was held already
  private static void runCommand(List<String> command, Hold lock, long revision) {
    ChildProcess.End end =
        ChildProcess.run(
            command,
            Map.of(
                "ETCD_LOCK_KEY",
                lock.key().toString(StandardCharsets.ISO_8859_1),
                "ETCD_LOCK_REV",
                Long.toString(revision)));
    if (!end.problem().isEmpty()) {
      throw new Failure(end.status(), end.problem());
    }
  }

  private static void hold(
      Invocation call, Hold lock, RangeResponse held, CompletableFuture<Void> interrupted) {
    if (held.getKvsCount() == 0) {
      throw new Failure(Failure.FAILED, "lock lost on init");
    }
    call.form().get(held);
    call.streams().flush();
    var _ = CompletableFuture.anyOf(interrupted, lock.lost()).join();
    if (!interrupted.isDone()) {
      throw new Failure(Failure.FAILED, "session expired");
    }
  }
}
