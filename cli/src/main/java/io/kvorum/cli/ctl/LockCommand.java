package io.kvorum.cli.ctl;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.ChildProcess;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "lock", description = "Hold a lock until interrupted, or while a command runs.")
final class LockCommand implements Runnable {
  /// The loss of a lock is reported a twentieth of the TTL before its lease can expire. The command
  /// gets half of that to exit, so that it is gone before the next holder begins.
  private static final int GRACE_DIVISOR = 40;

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
    Process child =
        ChildProcess.start(
            command,
            Map.of(
                "ETCD_LOCK_KEY", lock.handle().key().toStringUtf8(),
                "ETCD_LOCK_REV", Long.toString(lock.key().getHeader().getRevision())));
    CompletableFuture<?> lost = lock.handle().lost();
    var _ = CompletableFuture.anyOf(child.onExit(), lost, lock.interrupted()).join();
    if (child.isAlive()) {
      // After a signal, the command can take its time for as long as the lock is held.
      Executor afterGrace =
          CompletableFuture.delayedExecutor(
              ttl.toMillis() / GRACE_DIVISOR, TimeUnit.MILLISECONDS, Runnable::run);
      ChildProcess.stop(child, lost.thenRunAsync(() -> {}, afterGrace));
    }
    if (lost.isDone()) {
      throw new CommandException("lost the lock while " + command.getFirst() + " was running");
    }
    int exitCode = child.exitValue();
    if (exitCode != 0) {
      throw new CommandException(exitCode, command.getFirst() + " exited with code " + exitCode);
    }
  }
}
