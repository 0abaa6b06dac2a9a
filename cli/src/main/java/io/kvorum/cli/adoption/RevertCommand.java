package io.kvorum.cli.adoption;

import static java.util.function.Predicate.not;

import io.kvorum.adoption.Revert;
import io.kvorum.cli.command.BackupFiles;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.data.DataDirectoryException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "revert", description = "Hand a stopped member's data directory back to etcd.")
public final class RevertCommand implements Callable<Integer> {
  private final CommandContext context;

  @Parameters(
      arity = "0..1",
      paramLabel = "<file>",
      description =
          "The backup that all members revert to. A single member needs none, and neither does"
              + " one that has not completed its switch from etcd.")
  private @Nullable Path file;

  @Option(
      names = "--data-dir",
      paramLabel = "<dir>",
      required = true,
      description = "Data directory of the member.")
  private String dataDirectory = "";

  @Option(
      names = "--wal-dir",
      paramLabel = "<dir>",
      description = "Raft log directory of the member, if separate.")
  private String walDirectory = "";

  public RevertCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws IOException {
    if (dataDirectory.isEmpty()) {
      throw CommandException.badArguments("--data-dir must not be empty");
    }
    Optional<Path> wal = Optional.of(walDirectory).filter(not(String::isEmpty)).map(Path::of);
    Revert revert = new Revert(Path.of(dataDirectory), wal);
    try {
      String result;
      if (file != null) {
        BackupFiles.requireRegularFile(file);
        result = "at revision " + revert.toBackup(file);
      } else if (revert.tryCancelSwitch()) {
        result = "with its original files";
      } else {
        result = "at revision " + revert.toOwnState(LogOptions.defaults(System::nanoTime));
      }
      context.println(
          "Reverted %s. etcd can now start on it, %s.".formatted(dataDirectory, result));
      return 0;
    } catch (DataDirectoryException e) {
      throw new CommandException(e);
    }
  }
}
