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
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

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
  /// an object is missing or damaged, this warns the listener, and plans again without it. The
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
  /// an object was damaged.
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
      return build(plan, base, target, listener);
    }
  }

  private Restored build(Timeline.Plan plan, Path baseFile, Target target, Listener listener)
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
      Timeline.Plan used = replay(plan, replayer, requireNonNull(baseFile.getParent()), listener);
      replayer.finish();
      StoreRestorer.recreateMissingLeases(restored, BackupRestore.RESTORED_ENTRY_ID.index());
      return new Restored(restored, used);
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

  /// Applies the plan's segments. If one cannot be downloaded intact, the replay goes on with any
  /// others that have the same changes.
  ///
  /// @return the plan that was followed in the end
  private Timeline.Plan replay(
      Timeline.Plan first, SegmentReplayer replayer, Path scratch, Listener listener)
      throws IOException {
    Set<Segment> applied = new HashSet<>();
    AtomicLong bytes = new AtomicLong(first.base().content().rawBytes());
    long totalBytes = first.bytes();
    Consumer<Segment> onApplied =
        segment -> {
          applied.add(segment);
          listener.onProgress(Math.min(totalBytes, bytes.addAndGet(segment.content().rawBytes())));
        };
    Timeline.Plan plan = first;
    while (true) {
      List<Segment> remaining =
          plan.segments().stream()
              .filter(it -> !applied.contains(it) && it.revision() >= replayer.revision())
              .toList();
      Optional<Damage> damage = replayUntilDamage(plan, remaining, replayer, scratch, onApplied);
      if (damage.isEmpty()) {
        return plan;
      }
      plan = plan.avoiding(damage.get().segment()).orElseThrow(() -> damage.get().toError(first));
      listener.onWarning(damage.get().message() + "; using other segments with the same changes");
    }
  }

  private record Damage(Segment segment, String message) {
    Damage(Segment segment, DamageException cause) {
      this(segment, String.valueOf(cause.getMessage()));
    }

    /// Suggests the revision before the segment. One that starts a chain is needed for the very
    /// revision that it starts from, so the suggestion is then one lower.
    ArchiveException toError(Timeline.Plan plan) {
      boolean isEmptyChainStart =
          segment.afterRevision() == segment.revision() && !segment.isMetadataOnly();
      long lastGood = isEmptyChainStart ? segment.afterRevision() - 1 : segment.afterRevision();
      return isEmptyChainStart && lastGood < plan.base().revision()
          ? new ArchiveException(message)
          : new ArchiveException(message, Math.max(plan.base().revision(), lastGood));
    }
  }

  /// Applies segments in order, while the next few are being downloaded. It stops before one that
  /// is missing or fails its checksum, and returns that. Damage that shows only in the records is
  /// an error, because some of them may have been applied.
  private Optional<Damage> replayUntilDamage(
      Timeline.Plan plan,
      List<Segment> segments,
      SegmentReplayer replayer,
      Path scratch,
      Consumer<Segment> onApplied)
      throws IOException {
    Iterator<Segment> remaining = segments.iterator();
    Deque<Future<Path>> downloads = new ArrayDeque<>();
    try (ExecutorService threads =
        Executors.newThreadPerTaskExecutor(Threads.factory("download"))) {
      for (Segment segment : segments) {
        while (remaining.hasNext() && downloads.size() < PREFETCHED_SEGMENTS) {
          Segment next = remaining.next();
          downloads.add(threads.submit(() -> downloader.fetch(plan.timeline(), next, scratch)));
        }
        Path file;
        try {
          file = await(downloads.remove());
        } catch (DamageException e) {
          return Optional.of(new Damage(segment, e));
        }
        try (SegmentDecoder records = downloader.open(plan.timeline(), segment, file)) {
          replayer.apply(segment, records);
        } catch (DamageException e) {
          throw new Damage(segment, e).toError(plan);
        }
        Files.delete(file);
        onApplied.accept(segment);
      }
    }
    return Optional.empty();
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
