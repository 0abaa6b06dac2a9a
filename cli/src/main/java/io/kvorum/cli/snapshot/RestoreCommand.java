package io.kvorum.cli.snapshot;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import io.kvorum.archive.provider.FullArchiveProvider;
import io.kvorum.backup.BackupRestore;
import io.kvorum.backup.DigestPolicy;
import io.kvorum.backup.OfflineBackup;
import io.kvorum.cli.archive.ArchiveRestorer;
import io.kvorum.cli.archive.RestorePoint;
import io.kvorum.cli.command.BackupFiles;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.NewMemberOptions;
import io.kvorum.cli.command.ScratchDirectory;
import io.kvorum.cli.command.UsageHints;
import io.kvorum.cli.output.ShellWord;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.state.RevisionBump;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
    name = "restore",
    description =
        "Create a new member's data directory from a backup or an archive. Changes no running cluster.")
final class RestoreCommand implements Callable<Integer>, UsageHints {
  private final CommandContext context;

  @SuppressWarnings("NullAway.Init") // injected by picocli
  @Spec
  private CommandSpec spec;

  @Parameters(paramLabel = "<file|archive>")
  private String source = "";

  @Mixin private NewMemberOptions member = new NewMemberOptions();

  @Option(
      names = "--skip-hash-check",
      description = "Skip the checksum. Required for a file copied from an etcd data directory.")
  private boolean skipHashCheck;

  @Mixin private RestorePoint point = new RestorePoint();

  @Option(
      names = "--bump-revision",
      paramLabel = "<amount>",
      description =
          "Increase the latest revision by at least this amount. Even without the flag, the cluster raises it by the clock, and compacts there, so that clients reload what they have cached. 0 keeps the revision and the history.")
  private @Nullable Long revisionBump;

  @Option(
      names = "--mark-compacted",
      description = "Accepted as in etcdutl. A bump always compacts the history.")
  private boolean markCompacted;

  @Option(
      names = "--output",
      paramLabel = "<file>",
      description =
          "Turn an archive into this unencrypted backup file, instead of a data directory.")
  private @Nullable Path output;

  /// Accepted so that etcdutl scripts keep working. These tune etcd's storage engine.
  @Option(
      names = {"--initial-memory-map-size", "--timeout"},
      hidden = true)
  String ignored = "";

  RestoreCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public Map<String, String> hints() {
    String hint = "Did you mean '--to-revision' or '--to-time'?";
    return Map.of("--to", hint, "--rev", hint);
  }

  @Override
  public Integer call() throws IOException {
    if (isGiven("--endpoints")) {
      context.warn(
          "Warning: --endpoints is ignored. A restore only writes a new data directory, and changes no running cluster. To restore keys in one, use 'kvorum ctl rollback --backup'.");
    }
    try {
      if (!FullArchiveProvider.isArchive(source)) {
        restoreFile(Path.of(source));
      } else if (output == null) {
        restoreArchive();
      } else {
        export(output);
      }
      return 0;
    } catch (DataDirectoryException e) {
      throw new CommandException(e);
    }
  }

  /// Returns whether a global option is on the command line, before or after the command's name.
  private boolean isGiven(String option) {
    return Stream.of(spec.root(), spec)
        .anyMatch(level -> level.commandLine().getParseResult().hasMatchedOption(option));
  }

  private long bumpOr(long defaultBump) {
    long bump = revisionBump == null ? defaultBump : revisionBump;
    if (bump < 0 || bump > RevisionBump.MAX) {
      throw CommandException.badArguments("--bump-revision is out of range: " + bump);
    }
    if (bump == 0 && markCompacted) {
      throw CommandException.badArguments("--mark-compacted requires a --bump-revision above 0");
    }
    return bump;
  }

  private void restoreFile(Path file) throws IOException, DataDirectoryException {
    BackupFiles.requireRegularFile(file);
    point.checkForFile();
    long bump = bumpOr(RevisionBump.DEFAULT);
    if (output != null) {
      throw CommandException.badArguments("--output applies only to an archive");
    }
    BackupRestore.Target target = member.target();
    DigestPolicy digest = skipHashCheck ? DigestPolicy.IGNORED : DigestPolicy.REQUIRED;
    long fileBytes = Files.size(file);
    long revision =
        new BackupRestore(file, digest, point.revision(), bump, target)
            .run(
                LogOptions.defaults(System::nanoTime),
                bytes -> context.progress().show("Restoring", bytes, fileBytes),
                warning -> context.warn("Warning: " + warning));
    report(target, revision, bump);
  }

  private void restoreArchive() throws IOException, DataDirectoryException {
    long bump = bumpOr(RevisionBump.DEFAULT);
    BackupRestore.Target target = member.target();
    ArchiveRestorer archive = point.open(source, context);
    if (!point.isExact() && target.bootstrap().members().size() > 1) {
      throw CommandException.badArguments(
          "all members must restore the same point; run this on each of them with --to-revision %s instead"
              .formatted(archive.plan().point()));
    }
    long revision = archive.plan().revision();
    long start = RevisionBump.target(revision + bump, System.currentTimeMillis());
    if (bump > 0 && start <= archive.highestRevision()) {
      String problem =
          "the archive has revisions that are ahead of this machine's clock, and that this cluster would use again, so its clients would miss changes; correct the clock, or restore every member with --bump-revision %d"
              .formatted(archive.highestRevision() - revision);
      if (revisionBump == null) {
        throw CommandException.badArguments(
            problem
                + ", or, if they are this cluster's own, this member with --bump-revision "
                + bump);
      }
      context.warn("Warning: " + problem);
    }
    report(target, archive.restore(target, bump), bump);
  }

  private void export(Path file) throws IOException, DataDirectoryException {
    if (Files.exists(file)) {
      throw new CommandException(file + " already exists");
    }
    long bump = bumpOr(0);
    ArchiveRestorer archive = point.open(source, context);
    long laterRevisions = archive.plan().timeline().lastRevision() - archive.plan().revision();
    try (var scratch =
        ScratchDirectory.createIn(requireNonNull(file.toAbsolutePath().getParent()))) {
      new OfflineBackup(
              archive.restoreInto(scratch, bump == 0 ? 0 : laterRevisions + bump),
              Optional.empty(),
              SaveCommand.progressOf(context))
          .saveTo(file, LogOptions.defaults(System::nanoTime));
    }
    context.warn(
        "Saved revision %d of %s as the backup file %s."
            .formatted(archive.plan().revision(), source, file));
  }

  private void report(BackupRestore.Target target, long revision, long bump) {
    if (bump == 0) {
      context.warn(
          "Warning: existing watchers and caches that have seen a revision later than "
              + revision
              + " will silently miss changes. Restart those clients, or restore every member"
              + " without --bump-revision 0.");
    } else if (revision >= RevisionBump.floor(System.currentTimeMillis())) {
      context.warn(
          "Warning: revision %d is ahead of this machine's clock, which therefore cannot keep the cluster from using revisions again. Correct the clock. If it is right, and clients have seen more than a billion revisions beyond that one, restore every member with a larger --bump-revision."
              .formatted(revision));
    }
    context.warn("Restored %s into %s.".formatted(source, target.dataDirectory()));
    context.warn(
        bump == 0
            ? "The member will start at revision %d.".formatted(revision)
            : "The cluster will raise its revision when it starts, so that clients reload what they have cached.");
    context.warn(
        "To start it, add its usual flags, such as those for URLs and TLS, to this command:");
    context.warn(
        member.serverFlags().stream()
            .map(ShellWord::of)
            .collect(joining(" ", "  kvorum server ", "")));
  }
}
