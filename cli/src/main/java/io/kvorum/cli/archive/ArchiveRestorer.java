package io.kvorum.cli.archive;

import io.kvorum.archive.ArchiveReader;
import io.kvorum.archive.ArchiveRestore;
import io.kvorum.archive.Timeline;
import io.kvorum.backup.BackupRestore;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.NewMemberOptions;
import io.kvorum.cli.command.ScratchDirectory;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.server.config.GoDuration;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Optional;

/// Restores one point of an archive, and reports the progress.
public final class ArchiveRestorer implements ArchiveReader.Listener {
  private final OpenArchive archive;
  private final Timeline.Plan plan;
  private final CommandContext context;
  private boolean hasWarned;

  ArchiveRestorer(OpenArchive archive, Timeline.Point point, CommandContext context)
      throws IOException {
    this.archive = archive;
    this.plan = archive.timeline().plan(point.revision(), point);
    this.context = context;
  }

  public Timeline.Plan plan() {
    return plan;
  }

  /// Says which point has been selected, and how far that is from the time that was asked for.
  void announce(Optional<Instant> wanted) throws IOException {
    Optional<Instant> time = archive.reader().times().timeOf(plan);
    context.warn(
        "Selected the state at revision %d%s."
            .formatted(
                plan.revision(),
                time.map(it -> ", as of " + describe(it, wanted))
                    .orElse(", whose time the archive does not record")));
    if (plan.point().metadataSegments() > 0) {
      context.warn(
          "It includes later changes to leases or users, which do not create a revision. To select exactly this state again, use --to-revision %s."
              .formatted(plan.point()));
    }
    plan.timeline().truncated().stream()
        .filter(it ->
            it.revision() == plan.revision() && it.position().index() > plan.timeline().lastIndex())
        .forEach(it ->
            onWarning(
                it.name()
                    + " is truncated, so the latest changes to leases and users are missing"));
    if (wanted.isPresent()
        && plan.point().equals(plan.timeline().endOf(plan.timeline().lastRevision()))) {
      context.warn(
          "Warning: the archive ends there. If the cluster took more writes before %s, they are missing."
              .formatted(wanted.get()));
    }
  }

  private static String describe(Instant time, Optional<Instant> wanted) {
    Duration distance =
        Duration.between(time, wanted.orElseGet(Instant::now)).truncatedTo(ChronoUnit.MILLIS);
    return "%s (%s local time), which is %s %s %s"
        .formatted(
            time,
            time.atZone(ZoneId.systemDefault())
                .format(DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss xxx", Locale.ROOT)),
            GoDuration.format(distance.abs()),
            distance.isNegative() ? "after" : "before",
            wanted.isPresent() ? "the requested time" : "now");
  }

  /// Returns the highest revision in any of the archive's timelines.
  public long highestRevision() {
    return archive.highestRevision();
  }

  /// Creates a member, and returns its revision.
  public long restore(BackupRestore.Target target, long revisionBump)
      throws IOException, DataDirectoryException {
    context.warn(
        "Restoring the base backup at revision %d%s, from incarnation %s of the cluster."
            .formatted(
                plan.base().revision(),
                plan.segments().isEmpty() ? "" : " and the changes that follow it",
                plan.timeline().fullName()));
    return new ArchiveRestore(archive.reader(), plan, revisionBump, target)
        .run(LogOptions.defaults(System::nanoTime), this);
  }

  /// Creates a member that is never started, and returns its data directory.
  public Path restoreInto(ScratchDirectory scratch, long revisionBump)
      throws IOException, DataDirectoryException {
    Path directory = scratch.path().resolve("data");
    var _ = restore(new NewMemberOptions().target(directory), revisionBump);
    return directory;
  }

  boolean hasWarned() {
    return hasWarned;
  }

  @Override
  public void onProgress(long bytes) {
    context.progress().show("Restoring", bytes, plan.bytes());
  }

  @Override
  public void onWarning(String message) {
    hasWarned = true;
    context.warn("Warning: " + message);
  }
}
