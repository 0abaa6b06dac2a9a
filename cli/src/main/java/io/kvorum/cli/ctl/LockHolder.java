package io.kvorum.cli.ctl;

import static io.kvorum.cli.command.Rpcs.await;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.coordination.LockHandle;
import io.kvorum.client.core.coordination.LockLostException;
import io.kvorum.client.core.coordination.Session;
import io.kvorum.proto.etcd.RangeResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// Holds a lock or the leadership of an election. Both use the same protocol: the oldest key under
/// the name's prefix wins.
///
/// @param key the owner key, read after acquisition
/// @param interrupted completes on SIGINT or SIGTERM
record LockHolder(
    CommandContext context,
    Session session,
    LockHandle handle,
    RangeResponse key,
    CompletableFuture<Void> interrupted) {
  static final Duration DEFAULT_TTL = Duration.ofSeconds(60);

  /// Opens a session, waits until it acquires `name`, runs `action`, and closes the session.
  static void run(
      CommandContext context,
      ByteString name,
      ByteString value,
      Duration ttl,
      Consumer<LockHolder> action) {
    RpcClient client = context.clientWithoutTimeout();
    try (Session session = await(Session.open(client, ttl))) {
      CompletableFuture<Void> interrupted = context.host().trapSignals().get();
      CompletableFuture<LockHandle> acquired = session.campaign(name, value);
      await(CompletableFuture.anyOf(interrupted, acquired));
      if (interrupted.isDone()) {
        throw new CommandException("interrupted while waiting");
      }
      LockHandle handle = await(acquired);
      RangeResponse key = await(client.kv().get(Get.of(RequestRange.key(handle.key()))));
      if (key.getKvsCount() == 0) {
        throw sessionExpired();
      }
      action.accept(new LockHolder(context, session, handle, key, interrupted));
    } catch (LockLostException _) {
      throw sessionExpired();
    }
  }

  /// Prints the key and holds the lock until the process is interrupted.
  void holdUntilInterrupted() {
    context.printer().print(key);
    context.host().out().flush();
    await(CompletableFuture.anyOf(interrupted, handle.lost()));
    if (!interrupted.isDone()) {
      throw sessionExpired();
    }
  }

  private static CommandException sessionExpired() {
    return new CommandException("session expired");
  }
}
