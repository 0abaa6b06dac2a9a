package io.kvorum.cli.ctl;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.ChildProcess;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "lock", description = "Hold a lock until interrupted, or while a command runs.")
final class LockCommand implements Runnable {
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
        command.isEmpty() ? LockHolder::holdUntilInterrupted : this::runCommand);
  }

  private void runCommand(LockHolder lock) {
    int exitCode =
        ChildProcess.run(
            command,
            Map.of(
                "ETCD_LOCK_KEY", lock.handle().key().toStringUtf8(),
                "ETCD_LOCK_REV", Long.toString(lock.key().getHeader().getRevision())));
    if (exitCode != 0) {
      throw new CommandException(exitCode, command.getFirst() + " exited with code " + exitCode);
    }
  }
}
