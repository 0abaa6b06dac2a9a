package io.kvorum.archive;

import static java.util.Objects.requireNonNull;

import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.archive.ArchiveObject.Segment;
import io.kvorum.backup.BackupContents;
import io.kvorum.backup.BackupFile;
import io.kvorum.backup.BackupRestore;
import io.kvorum.backup.DigestPolicy;
import io.kvorum.backup.StoreRestorer;
import io.kvorum.common.FileOperations;
import io.kvorum.common.Threads;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/// Builds a store from the objects of a [Timeline.Plan]. It changes nothing in the archive. Not
/// thread-safe.
public final class ArchiveReader {
  /// The number of segments that are downloaded concurrently during a replay. Most segments are
  /// small, so with far fewer, a restore from a bucket would mostly wait for round trips. Each one
  /// takes a thread and a temporary file.
  private static final int PREFETCHED_SEGMENTS = 8;

  private final ObjectDownloader downloader;

  /// Receives the progress of a restore.
  public interface Listener {
    /// Reports how many of the [plan's bytes][Timeline.Plan#bytes] have been restored.
    void onProgress(long bytes);

    void onWarning(String message);
  }

  public ArchiveReader(
      ObjectStore store, Compression compression, Optional<Decryption> decryption) {
    this.downloader = new ObjectDownloader(store, compression, decryption);
  }

  /// Returns what finds the point for a time in the same archive.
  public TimeResolver times() {
    return new TimeResolver(downloader);
  }

  /// Builds a store by loading the plan's base and replaying its segments, and returns it open. If
  /// the base is missing or damaged, this warns the listener, and plans again without it. The
  /// calling thread becomes the store's `apply` thread, and the store's applied index is 0.
  ///
  /// @throws ArchiveException if a required object is unusable, or if there is no key for it
  public Restored restore(Timeline.Plan plan, Target target, Listener listener) throws IOException {
    Path scratch = Files.createTempDirectory(target.scratch(), "archive-");
    try {
      return restoreWithFallback(plan, target, scratch, listener);
    } finally {
      FileOperations.deleteTree(scratch);
    }
  }

  /// Where and how to restore.
  ///
  /// @param scratch a private directory with room for the base
  /// @param keepsHistory true to skip the compactions that the segments record, so that every
  ///   revision since the base stays readable
  public record Target(Path directory, StoreOptions options, Path scratch, boolean keepsHistory) {}

  /// A restored store, and the plan that it was built with. That differs from the requested plan if
  /// a base was damaged.
  public record Restored(MvccStore store, Timeline.Plan plan) {}

  private Restored restoreWithFallback(
      Timeline.Plan first, Target target, Path scratch, Listener listener) throws IOException {
    Timeline.Plan plan = first;
    while (true) {
      Path base;
      try {
        base = downloader.fetchBase(plan.timeline(), plan.base(), scratch);
      } catch (DamageException damage) {
        Timeline rest = plan.timeline().without(plan.base());
        try {
          plan = rest.plan(Math.min(plan.base().revision(), plan.revision()), plan.point());
        } catch (ArchiveException e) {
          throw new ArchiveException(damage.getMessage() + ", and without it, " + e.getMessage());
        }
        listener.onWarning(
            damage.getMessage() + "; using the base at revision " + plan.base().revision());
        continue;
      }
      return new Restored(build(plan, base, target, listener), plan);
    }
  }

  private MvccStore build(Timeline.Plan plan, Path baseFile, Target target, Listener listener)
      throws IOException {
    Base base = plan.base();
    MvccStore restored;
    long baseIndex;
    try (BackupFile backup = BackupFile.open(baseFile, DigestPolicy.IGNORED)) {
      if (backup.latestRevision() != base.revision()
          || !backup.incarnation().equals(plan.timeline().incarnation())) {
        throw misplacedBase(plan);
      }
      if (plan.revision() < backup.compactedRevision()) {
        throw plan.timeline().unreachable(plan.revision());
      }
      baseIndex = new BackupContents(backup).appliedIndex();
      restored =
          StoreRestorer.create(
              target.directory(),
              target.options(),
              backup,
              new StoreRestorer.Revisions(
                  backup.compactedRevision(), Math.min(base.revision(), plan.revision())),
              BackupRestore.RESTORED_ENTRY_ID.index(),
              listener::onProgress,
              size -> {});
    }
    try {
      Files.delete(baseFile);
      SegmentReplayer replayer =
          new SegmentReplayer(restored, plan, baseIndex, target.keepsHistory());
      replay(plan, replayer, requireNonNull(baseFile.getParent()), listener);
      replayer.finish();
      StoreRestorer.recreateMissingLeases(restored, BackupRestore.RESTORED_ENTRY_ID.index());
      return restored;
    } catch (Throwable failure) {
      restored.closeWithoutFlush();
      throw failure;
    }
  }

  /// Returns the error for a base whose contents do not match its name or its timeline. It suggests
  /// the last earlier revision that can be restored without that base.
  private static ArchiveException misplacedBase(Timeline.Plan plan) {
    String problem =
        plan.timeline().pathOf(plan.base()) + " is a backup of another revision or incarnation";
    return plan.timeline().without(plan.base()).spans().reversed().stream()
        .filter(span -> span.first().revision() < plan.base().revision())
        .findFirst()
        .map(span ->
            new ArchiveException(
                problem, Math.min(span.last().revision(), plan.base().revision() - 1)))
        .orElseGet(() -> new ArchiveException(problem));
  }

  /// Applies the plan's segments in order, while the next few are being downloaded.
  private void replay(Timeline.Plan plan, SegmentReplayer replayer, Path scratch, Listener listener)
      throws IOException {
    long bytes = plan.base().content().rawBytes();
    Iterator<Segment> remaining = plan.segments().iterator();
    Deque<Future<Path>> downloads = new ArrayDeque<>();
    try (ExecutorService threads =
        Executors.newThreadPerTaskExecutor(Threads.factory("download"))) {
      for (Segment segment : plan.segments()) {
        while (remaining.hasNext() && downloads.size() < PREFETCHED_SEGMENTS) {
          Segment next = remaining.next();
          downloads.add(threads.submit(() -> downloader.fetch(plan.timeline(), next, scratch)));
        }
        try {
          Path file = await(downloads.remove());
          try (SegmentDecoder records = downloader.open(plan.timeline(), segment, file)) {
            replayer.apply(segment, records);
          }
          Files.delete(file);
        } catch (DamageException e) {
          // Suggest the revision before the damaged segment. One that starts a chain is needed for
          // the very revision that it starts from, so the suggestion is one lower.
          boolean isEmptyChainStart =
              segment.afterRevision() == segment.revision() && !segment.isMetadataOnly();
          long lastGood = isEmptyChainStart ? segment.afterRevision() - 1 : segment.afterRevision();
          throw isEmptyChainStart && lastGood < plan.base().revision()
              ? new ArchiveException(String.valueOf(e.getMessage()))
              : new ArchiveException(
                  String.valueOf(e.getMessage()), Math.max(plan.base().revision(), lastGood));
        }
        bytes += segment.content().rawBytes();
        listener.onProgress(bytes);
      }
    }
  }

  private static Path await(Future<Path> download) throws IOException {
    try {
      return download.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException failure ? failure : new IOException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    }
  }
}
