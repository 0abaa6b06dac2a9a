package io.kvorum.cli.snapshot;

import io.kvorum.backup.BackupRestore;
import io.kvorum.backup.archive.ArchiveReader;
import io.kvorum.backup.archive.ArchiveRestore;
import io.kvorum.backup.archive.Timeline;
import io.kvorum.cli.archive.OpenArchive;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.ScratchDirectory;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.data.DataDirectoryException;
import java.io.IOException;
import java.nio.file.Path;

/// Restores one point of an archive, and reports the progress.
final class ArchiveRestorer implements ArchiveReader.Listener {
  private final OpenArchive archive;
  private final Timeline.Plan plan;
  private final CommandContext context;
  private final RestoreProgress progress;
  private boolean hasWarned;

  ArchiveRestorer(OpenArchive archive, Timeline.Point point, CommandContext context)
      throws IOException {
    this.archive = archive;
    this.plan = archive.timeline().plan(point.revision(), point);
    this.context = context;
    this.progress = new RestoreProgress(plan.bytes(), System::nanoTime, context.host().err());
  }

  Timeline.Plan plan() {
    return plan;
  }

  /// Returns the bump that leads to the revisions that other incarnations have not used.
  long bumpToUnusedRevisions() {
    return ArchiveRestore.roundUp(archive.highestRevision())
        - ArchiveRestore.roundUp(plan.timeline().lastRevision());
  }

  /// Creates a member, and returns its revision.
  long restore(BackupRestore.Target target, long revisionBump)
      throws IOException, DataDirectoryException {
    context.warn(
        "restoring revision %d of incarnation %s, from the base at revision %d and %d segments"
            .formatted(
                plan.revision(),
                plan.timeline().directory(),
                plan.base().revision(),
                plan.segments().size()));
    return new ArchiveRestore(archive.reader(), plan, revisionBump, target)
        .run(LogOptions.defaults(System::nanoTime), this);
  }

  /// Creates a member that is never started, and returns its data directory.
  Path restoreInto(ScratchDirectory scratch, long revisionBump)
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
    progress.accept(bytes);
  }

  @Override
  public void onWarning(String message) {
    hasWarned = true;
    context.warn("Warning: " + message);
  }
}
