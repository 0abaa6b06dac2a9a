package io.kvorum.cli.ctl;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.ChildProcess;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.SignalWitness;
import io.kvorum.client.core.coordination.Session;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "lock", description = "Hold a lock until interrupted, or while a command runs.")
final class LockCommand implements Runnable {
  /// A job is told to stop once its lease is guaranteed for only this part of the TTL, and is
  /// killed when that much time has passed, so that it is gone before the next holder begins. A
  /// larger part would end jobs during short outages: after one lost keep-alive, the next is due
  /// when a little less than a third of the TTL is left.
  private static final int GRACE_DIVISOR = 5;

  /// The guarantee ends a twentieth of the TTL before the lease does. The job also gets half of
  /// that.
  private static final int MARGIN_DIVISOR = 40;

  private final CommandContext context;

  @Parameters(index = "0")
  private ByteString name = ByteString.EMPTY;

  @Parameters(index = "1..*")
  private List<String> command = new ArrayList<>();

  @Option(
      names = "--ttl",
      paramLabel = "<seconds>",
      description = "How long the lock outlives this process if it dies (default: 10).")
  private long ttlSeconds = 10;

  LockCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    Duration ttl = ttlSeconds > 0 ? Duration.ofSeconds(ttlSeconds) : LockHolder.DEFAULT_TTL;
    LockHolder.run(
        context,
        name,
        ByteString.EMPTY,
        ttl,
        command.isEmpty() ? LockHolder::holdUntilInterrupted : lock -> runCommand(lock, ttl));
  }

  private void runCommand(LockHolder lock, Duration ttl) {
    Duration grace = ttl.dividedBy(GRACE_DIVISOR);
    CompletableFuture<?> lost =
        CompletableFuture.anyOf(lock.handle().lost(), whenLessRemains(grace, lock.session()));
    Executor afterGrace =
        CompletableFuture.delayedExecutor(
            grace.plus(ttl.dividedBy(MARGIN_DIVISOR)).toMillis(),
            TimeUnit.MILLISECONDS,
            Runnable::run);
    CompletableFuture<?> deadline = lost.thenRunAsync(() -> {}, afterGrace);
    ChildProcess job;
    try (SignalWitness witness = SignalWitness.start()) {
      job =
          ChildProcess.start(
              command,
              Map.of(
                  "ETCD_LOCK_KEY", lock.handle().key().toStringUtf8(),
                  "ETCD_LOCK_REV", Long.toString(lock.key().getHeader().getRevision())));
      boolean startedBeforeAnySignal = !lock.interrupted().isDone();
      var _ = CompletableFuture.anyOf(job.exitCode(), lost, lock.interrupted()).join();
      if (!job.exitCode().isDone()) {
        // After a signal, the job can take its time for as long as the lock is held.
        List<ProcessHandle> processes = job.processes();
        if (!(lock.interrupted().isDone()
            && startedBeforeAnySignal
            && witness.hasReached(job.handle()))) {
          processes = job.processes();
          processes.forEach(ProcessHandle::destroy);
        }
        ChildProcess.awaitOrKill(processes, deadline);
      }
    }
    int exitCode = job.exitCode().join();
    if (lost.isDone()) {
      throw new CommandException("lost the lock while " + command.getFirst() + " was running");
    }
    if (exitCode != 0) {
      throw new CommandException(exitCode, command.getFirst() + " exited with code " + exitCode);
    }
  }

  /// Returns a future that completes once the session's lease is guaranteed for less than `limit`.
  private static CompletableFuture<Void> whenLessRemains(Duration limit, Session session) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    Thread.ofPlatform()
        .name("lease-monitor")
        .daemon()
        .start(() -> {
          for (long nanos = 1; nanos > 0; nanos = session.remaining().minus(limit).toNanos()) {
            LockSupport.parkNanos(nanos);
          }
          result.complete(null);
        });
    return result;
  }
}
