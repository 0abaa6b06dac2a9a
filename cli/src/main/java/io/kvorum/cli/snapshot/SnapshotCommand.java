package io.kvorum.cli.snapshot;

import io.kvorum.backup.BackupSummary;
import io.kvorum.backup.BackupVerifier;
import io.kvorum.backup.DigestPolicy;
import io.kvorum.cli.adoption.RevertCommand;
import io.kvorum.cli.archive.ListCommand;
import io.kvorum.cli.archive.VerifyCommand;
import io.kvorum.cli.command.BackupFiles;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.CommandMain;
import io.kvorum.cli.output.CommandReport.SnapshotReport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

/// The entry point of `kvorum snapshot`.
@Command(
    name = "kvorum snapshot",
    scope = ScopeType.INHERIT,
    abbreviateSynopsis = true,
    sortOptions = false,
    usageHelpWidth = 100,
    description = "Save, inspect and restore backups.")
public record SnapshotCommand(CommandContext context) {
  public static void main(String[] arguments) {
    CommandMain.runAndExit(SnapshotCommand::commands, arguments);
  }

  /// Runs one command in this process and returns its exit code.
  public static int run(List<String> arguments) {
    return CommandMain.run(SnapshotCommand::commands, arguments);
  }

  /// Builds the command tree.
  public static CommandLine commands(CommandContext context, List<String> arguments) {
    return new CommandLine(new SnapshotCommand(context))
        .addSubcommand(new SaveCommand(context))
        .addSubcommand(new RestoreCommand(context))
        .addSubcommand(new ListCommand(context))
        .addSubcommand(new VerifyCommand(context))
        .addSubcommand(new RevertCommand(context));
  }

  @Command(description = "Verify a backup and summarize its contents.")
  void status(
      @Parameters(paramLabel = "<file>") Path file,
      @Option(
              names = "--incarnation",
              description = "Print only the ID of the incarnation that wrote it.")
          boolean printsIncarnation,
      @Option(names = "--timeout", hidden = true) @Nullable Duration ignoredLockTimeout)
      throws IOException {
    BackupFiles.requireRegularFile(file);
    BackupSummary summary =
        BackupVerifier.verify(
            file,
            DigestPolicy.CHECKED_IF_PRESENT,
            (done, total) -> context.progress().show("Verifying", done, total));
    if (summary.hasRepeatedRevisions()) {
      context.warn(
          "Warning: etcd cannot restore this file, because some of its rows share a revision. It is complete: restore it with 'kvorum snapshot restore', and save a new backup from that directory.");
    }
    if (printsIncarnation) { // the summary has to match etcdutl's
      if (summary.incarnation().isEmpty()) {
        throw new CommandException(file + " names no incarnation");
      }
      context.println(summary.incarnation());
      return;
    }
    context
        .printer()
        .print(
            new SnapshotReport(
                summary.hash(),
                summary.revision(),
                summary.keys(),
                summary.bytes(),
                summary.version()));
  }
}
