package io.kvorum.cli.admin;

import io.kvorum.admin.inspect.BackupInspector;
import io.kvorum.archive.ArchiveReader;
import io.kvorum.archive.Timeline;
import io.kvorum.cli.archive.OpenArchive;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.ScratchDirectory;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.StoreOpenException;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.DiffResponse;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.HistoryResponse;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// The past according to an archive. It resolves each request's times to revisions, and restores
/// only what that request needs.
final class ArchiveHistory implements HistoryProvider, ArchiveReader.Listener {
  private final OpenArchive archive;
  private final AdminSession session;
  private final CommandContext context;
  private Optional<Timeline.Plan> restoredPlan = Optional.empty();
  private Optional<BackupHistory> restored = Optional.empty();

  ArchiveHistory(OpenArchive archive, AdminSession session, CommandContext context) {
    this.archive = archive;
    this.session = session;
    this.context = context;
  }

  /// Without a start, it reaches back to the last gap.
  @Override
  public HistoryResponse history(HistoryRequest request, Consumer<HistoryResponse> consumer) {
    long until = resolve(request.getUntil());
    HistoryRequest.Builder resolved = request.toBuilder().setUntil(at(until));
    long since = until;
    if (request.getSince().equals(RevisionSelector.getDefaultInstance())) {
      for (Timeline.Span span : archive.timeline().spans()) {
        since = span.first().revision() <= until ? span.first().revision() : since;
      }
    } else {
      since = resolve(request.getSince());
      resolved.setSince(at(since));
    }
    return restore(since, until).history(resolved.build(), consumer);
  }

  @Override
  public DiffResponse diff(DiffRequest request, Consumer<DiffResponse> consumer) {
    long from = resolve(request.getFrom());
    DiffRequest.Builder resolved = request.toBuilder().setFrom(at(from));
    if (request.getTo().equals(RevisionSelector.getDefaultInstance())) {
      return restore(from, from).diff(resolved.build(), consumer);
    }
    long to = resolve(request.getTo());
    return restore(from, to).diff(resolved.setTo(at(to)).build(), consumer);
  }

  @Override
  public RollbackResponse rollback(
      RollbackRequest request,
      Consumer<RollbackResponse> consumer,
      CompletableFuture<?> interruption) {
    long to = resolve(request.getTo());
    return restore(to, to)
        .rollback(request.toBuilder().setTo(at(to)).build(), consumer, interruption);
  }

  private static RevisionSelector at(long revision) {
    return RevisionSelector.newBuilder().setRevision(revision).build();
  }

  private long resolve(RevisionSelector selector) {
    try {
      long revision =
          switch (selector.getSelectorCase()) {
            case SELECTOR_NOT_SET -> archive.lastPoint().revision();
            case REVISION -> selector.getRevision();
            case TIME_MILLIS ->
                archive.pointAt(Instant.ofEpochMilli(selector.getTimeMillis())).revision();
            case AGE_MILLIS ->
                archive.pointAt(Instant.now().minusMillis(selector.getAgeMillis())).revision();
          };
      if (selector.hasTimeMillis() || selector.hasAgeMillis()) {
        context.warn(
            "%s selects revision %d%s."
                .formatted(
                    selector.hasTimeMillis()
                        ? Instant.ofEpochMilli(selector.getTimeMillis())
                        : "That age",
                    revision,
                    revision == archive.timeline().lastRevision()
                        ? ", which is the last in the archive"
                        : ""));
      }
      return revision;
    } catch (IOException e) {
      throw new CommandException(e);
    }
  }

  /// A rollback uses the store that its preview has restored.
  private BackupHistory restore(long one, long other) {
    try {
      Timeline.Plan plan =
          archive
              .timeline()
              .plan(Math.min(one, other), archive.timeline().endOf(Math.max(one, other)));
      if (!restoredPlan.equals(Optional.of(plan))) {
        close();
        context.warn(
            "Restoring %d MiB from the archive.".formatted(Math.ceilDiv(plan.bytes(), 1 << 20)));
        restored = Optional.of(new BackupHistory(inspect(plan), session));
        restoredPlan = Optional.of(plan);
      }
      return restored.orElseThrow();
    } catch (IOException | StoreOpenException | StorageException e) {
      throw new CommandException(e);
    }
  }

  private BackupInspector inspect(Timeline.Plan plan) throws IOException {
    Path directory = ScratchDirectory.create().path();
    return BackupInspector.open(
        (database, options) ->
            archive
                .reader()
                .restore(plan, new ArchiveReader.Target(database, options, directory, true), this)
                .store(),
        directory,
        /* hasAuthors= */ !plan.segments().isEmpty());
  }

  @Override
  public void onProgress(long bytes) {}

  @Override
  public void onWarning(String message) {
    context.warn("Warning: " + message);
  }

  @Override
  public void close() {
    restored.ifPresent(BackupHistory::close);
    restored = Optional.empty();
    restoredPlan = Optional.empty();
  }
}
