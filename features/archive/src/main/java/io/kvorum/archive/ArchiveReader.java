package io.kvorum.archive;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.archive.ArchiveObject.Segment;
import io.kvorum.backup.BackupContents;
import io.kvorum.backup.BackupFile;
import io.kvorum.backup.BackupRestore;
import io.kvorum.backup.DigestPolicy;
import io.kvorum.backup.StoreRestorer;
import io.kvorum.common.Digests;
import io.kvorum.common.ErrorMessages;
import io.kvorum.common.FileOperations;
import io.kvorum.common.Threads;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;

/// Reads an archive: finds the revision for a time, and builds a store at a revision. It changes
/// nothing in the archive. Not thread-safe.
public final class ArchiveReader {
  /// The number of segments that are downloaded ahead of the one that is being applied.
  private static final int PREFETCHED_SEGMENTS = 8;

  /// How long after its own time a revision may arrive before a clock counts as wrong.
  private static final long MAX_COMMIT_MILLIS = 1_000;

  private static final int DOWNLOAD_ATTEMPTS = 5;
  private static final Duration DOWNLOAD_BACKOFF = Duration.ofMillis(250);

  private final ObjectStore store;
  private final Compression compression;
  private final Optional<Decryption> decryption;

  /// Receives the progress of a restore.
  public interface Listener {
    /// Reports how many of the [plan's bytes][Timeline.Plan#bytes] have been restored.
    void onProgress(long bytes);

    void onWarning(String message);
  }

  /// An object that is missing, or is not what its name says.
  static final class DamageException extends IOException {
    private static final long serialVersionUID = 1;

    DamageException(Timeline timeline, ArchiveObject object, String problem) {
      super(timeline.pathOf(object) + " " + problem);
    }
  }

  public ArchiveReader(
      ObjectStore store, Compression compression, Optional<Decryption> decryption) {
    this.store = store;
    this.compression = compression;
    this.decryption = decryption;
  }

  /// Returns the last archived point that is not later than a time.
  ///
  /// @throws ArchiveException if the archive does not cover that time
  public Timeline.Point pointAt(Timeline timeline, Instant time) throws IOException {
    long revision = revisionAt(timeline, time);
    long metadataSegments =
        timeline.metadataSegmentsAt(revision).stream()
            .takeWhile(it -> it.timeMillis() <= time.toEpochMilli())
            .count();
    return new Timeline.Point(revision, (int) metadataSegments);
  }

  /// Returns the revision before the first that is later than `time`. A base is dated by one
  /// member's clock, so it counts only where there are no segments.
  private long revisionAt(Timeline timeline, Instant time) throws IOException {
    long millis = time.toEpochMilli();
    long revision = 0;
    Optional<Segment> firstLater = Optional.empty();
    for (Segment segment :
        timeline.segments().stream().filter(it -> !it.isMetadataOnly()).toList()) {
      if (segment.timeMillis() > millis || isBackdated(segment, segment.timeMillis(), millis)) {
        firstLater = firstLater.or(() -> Optional.of(segment));
      } else if (firstLater.isEmpty()) {
        revision = segment.revision();
      } else if (segment.timeMillis() != 0) {
        throw ambiguous(
            time,
            firstLater.get().afterRevision(),
            timeline.segments().stream()
                .filter(it -> it.timeMillis() <= millis)
                .toList()
                .getLast()
                .revision());
      }
    }
    long maxBaseRevision =
        firstLater
            .map(it -> it.startsChain() ? it.afterRevision() - 1 : it.afterRevision())
            .orElse(Long.MAX_VALUE);
    for (Base base : timeline.bases()) {
      if (base.timeMillis() <= millis && base.revision() <= maxBaseRevision) {
        revision = Math.max(revision, base.revision());
      }
    }
    if (firstLater.isPresent()) {
      revision = revisionIn(timeline, firstLater.get(), time, revision);
    }
    long found = revision;
    if (timeline.bases().stream()
        .noneMatch(
            it -> it.revision() < found || (it.revision() == found && it.timeMillis() <= millis))) {
      throw new ArchiveException("%s starts after %s".formatted(timeline.fullName(), time));
    }
    if (firstLater.isPresent() && firstLater.get().afterRevision() > revision) {
      throw timeline.unreachable(revision + 1);
    }
    return revision;
  }

  /// @param before the result if all of the segment's revisions are later
  private long revisionIn(Timeline timeline, Segment segment, Instant time, long before)
      throws IOException {
    long revision = before;
    boolean hasSeenLater = false;
    for (var entry : readTimes(timeline, segment).entrySet()) {
      if (entry.getValue() > time.toEpochMilli()) {
        hasSeenLater = true;
      } else if (hasSeenLater || isBackdated(segment, entry.getValue(), time.toEpochMilli())) {
        throw ambiguous(time, revision, entry.getKey());
      } else {
        revision = Math.max(revision, entry.getKey());
      }
    }
    return revision;
  }

  /// Throws if the writer of `copy` has seen a revision up to `revision` arrive only after `time`.
  public static void checkNotBackdated(Timeline copy, long revision, Instant time)
      throws ArchiveException {
    for (Segment segment : copy.segments()) {
      if (segment.afterRevision() < revision
          && !segment.isMetadataOnly()
          && isBackdated(segment, segment.timeMillis(), time.toEpochMilli())) {
        throw ambiguous(time, segment.afterRevision(), revision);
      }
    }
  }

  /// Returns whether the writer saw a revision arrive after `millis`, and long after its own time.
  private static boolean isBackdated(Segment segment, long revisionMillis, long millis) {
    return revisionMillis != 0
        && segment.start().timeMillis() > Math.max(millis, revisionMillis + MAX_COMMIT_MILLIS);
  }

  private static ArchiveException ambiguous(Instant time, long first, long last) {
    return new ArchiveException(
        "the members' clocks disagree about %s, which can be any revision from %d to about %d; find it with `kvorum ctl history --backup`, and use a revision"
            .formatted(time, first, last));
  }

  /// Returns when the plan's revision was written or, without a segment for it, when its base was
  /// taken. It is empty if the archive does not say.
  public Optional<Instant> timeOf(Timeline.Plan plan) throws IOException {
    long revision = plan.revision();
    if (plan.point().metadataSegments() > 0) {
      return Optional.of(
          Instant.ofEpochMilli(
              plan.timeline()
                  .metadataSegmentsAt(revision)
                  .get(plan.point().metadataSegments() - 1)
                  .timeMillis()));
    }
    long millis = plan.base().revision() == revision ? plan.base().timeMillis() : 0;
    for (Segment segment : plan.timeline().segments()) {
      if (segment.revision() == revision
          && !segment.isMetadataOnly()
          && segment.timeMillis() != 0) {
        millis = segment.timeMillis();
      }
    }
    if (millis == 0 && !plan.segments().isEmpty()) {
      millis = readTimes(plan.timeline(), plan.segments().getLast()).getOrDefault(revision, 0L);
    }
    return millis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis));
  }

  private NavigableMap<Long, Long> readTimes(Timeline timeline, Segment segment)
      throws IOException {
    if (segment.content().bytes() > SegmentDecoder.MAX_RECORD_BYTES) {
      throw new ArchiveException(
          timeline.pathOf(segment) + " is too large to search for a time; use a revision");
    }
    ByteString.Output bytes = ByteString.newOutput();
    download(
        timeline,
        segment,
        () -> {
          bytes.reset();
          return bytes;
        });
    try (var records =
        new SegmentDecoder(timeline, segment, compression, bytes.toByteString().newInput())) {
      return records.readTimes();
    }
  }

  /// Creates a store from the first usable base, and returns it open. The calling thread becomes
  /// its `apply` thread. Its applied index is 0.
  ///
  /// @throws ArchiveException if an object is unusable, or if there is no key for it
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
  /// @param keepsHistory whether to ignore the compactions since the base
  public record Target(Path directory, StoreOptions options, Path scratch, boolean keepsHistory) {}

  /// A store, and the plan that it was built with.
  public record Restored(MvccStore store, Timeline.Plan plan) {}

  private Restored restoreWithFallback(
      Timeline.Plan first, Target target, Path scratch, Listener listener) throws IOException {
    Timeline.Plan plan = first;
    while (true) {
      Path base;
      try {
        base = fetch(plan.timeline(), plan.base(), scratch);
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

  private static ArchiveException misplacedBase(Timeline.Plan plan) {
    String problem =
        plan.timeline().pathOf(plan.base()) + " is a backup of another revision or incarnation";
    return plan.timeline().without(plan.base()).spans().reversed().stream()
        .filter(span -> span.first().revision() < plan.base().revision())
        .findFirst()
        .map(
            span ->
                new ArchiveException(
                    problem, Math.min(span.last().revision(), plan.base().revision() - 1)))
        .orElseGet(() -> new ArchiveException(problem));
  }

  private void replay(Timeline.Plan plan, SegmentReplayer replayer, Path scratch, Listener listener)
      throws IOException {
    long bytes = plan.base().content().bytes();
    Iterator<Segment> remaining = plan.segments().iterator();
    Deque<Future<Path>> downloads = new ArrayDeque<>();
    try (ExecutorService threads =
        Executors.newThreadPerTaskExecutor(Threads.factory("download"))) {
      for (Segment segment : plan.segments()) {
        while (remaining.hasNext() && downloads.size() < PREFETCHED_SEGMENTS) {
          Segment next = remaining.next();
          downloads.add(threads.submit(() -> fetch(plan.timeline(), next, scratch)));
        }
        try {
          Path file = await(downloads.remove());
          try (var records =
              new SegmentDecoder(
                  plan.timeline(), segment, compression, Files.newInputStream(file))) {
            replayer.apply(segment, records);
          }
          Files.delete(file);
        } catch (DamageException e) {
          boolean isEmptyChainStart =
              segment.afterRevision() == segment.revision() && !segment.isMetadataOnly();
          long lastGood = isEmptyChainStart ? segment.afterRevision() - 1 : segment.afterRevision();
          throw isEmptyChainStart && lastGood < plan.base().revision()
              ? new ArchiveException(String.valueOf(e.getMessage()))
              : new ArchiveException(
                  String.valueOf(e.getMessage()), Math.max(plan.base().revision(), lastGood));
        }
        bytes += segment.content().bytes();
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

  /// Returns a new file with a decrypted object.
  private Path fetch(Timeline timeline, ArchiveObject object, Path scratch) throws IOException {
    Path file = Files.createTempFile(scratch, "object-", "");
    try {
      download(timeline, object, () -> Files.newOutputStream(file));
    } catch (DamageException e) {
      Files.delete(file);
      throw e;
    }
    return file;
  }

  private interface Sink {
    /// Returns a stream that replaces whatever was written before.
    OutputStream open() throws IOException;
  }

  /// Repeats [#copy] if the transfer fails.
  private void download(Timeline timeline, ArchiveObject object, Sink sink) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try (OutputStream out = sink.open()) {
        copy(timeline, object, out);
        return;
      } catch (ArchiveException | DamageException e) {
        throw e;
      } catch (IOException e) {
        if (attempt == DOWNLOAD_ATTEMPTS || Thread.currentThread().isInterrupted()) {
          throw new IOException(
              "cannot download %s: %s".formatted(timeline.pathOf(object), ErrorMessages.of(e)));
        }
        LockSupport.parkNanos(DOWNLOAD_BACKOFF.toNanos() << attempt);
      }
    }
  }

  /// Fails on an early end, which not every transport does, and after any earlier failure.
  private static final class LengthCheckedInput extends FilterInputStream {
    private long remaining;

    LengthCheckedInput(InputStream in, long bytes) {
      super(in);
      this.remaining = bytes;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      InputStream source = in;
      in = InputStream.nullInputStream();
      int count = source.read(buffer, offset, length);
      in = source;
      if (count < 0 && remaining > 0) {
        throw new EOFException("the transfer has ended %d bytes early".formatted(remaining));
      }
      remaining -= Math.max(0, count);
      return count;
    }
  }

  /// Downloads and decrypts an object. The output can be trusted only once this returns.
  private void copy(Timeline timeline, ArchiveObject object, OutputStream out) throws IOException {
    if (object.content().isEncrypted() && decryption.isEmpty()) {
      throw new ArchiveException(
          "the archive is encrypted; give the file with its private key as --identity");
    }
    MessageDigest sha256 = Digests.sha256();
    Optional<IOException> failure = Optional.empty();
    try (InputStream source = store.open(timeline.pathOf(object));
        InputStream stored =
            new DigestInputStream(
                new BufferedInputStream(new LengthCheckedInput(source, object.content().bytes())),
                sha256)) {
      if (object.content().isEncrypted()) {
        failure = decrypt(stored, out);
      }
      stored.transferTo(object.content().isEncrypted() ? OutputStream.nullOutputStream() : out);
    } catch (NoSuchFileException e) {
      throw new DamageException(timeline, object, "is missing");
    }
    if (!HexFormat.of().formatHex(sha256.digest()).equals(object.content().checksum())) {
      throw new DamageException(timeline, object, "is damaged or misnamed: its checksum differs");
    }
    if (failure.isPresent()) {
      throw new ArchiveException(
          "cannot decrypt %s: %s"
              .formatted(timeline.pathOf(object), ErrorMessages.of(failure.get())));
    }
  }

  /// Returns a failure instead of throwing it, because the caller must verify the checksum to tell
  /// a wrong key from damage.
  private Optional<IOException> decrypt(InputStream stored, OutputStream out) {
    try {
      decryption.orElseThrow().decrypt(stored).transferTo(out);
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(e);
    }
  }
}
