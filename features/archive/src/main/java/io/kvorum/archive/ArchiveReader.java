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

/// Reads the objects of an archive, for two purposes: to [find the point][#pointAt] that
/// corresponds to a time, and to [build a store][#restore] from a [Timeline.Plan]. Every object is
/// verified against the checksum in its name before it is used. It changes nothing in the archive.
/// Not thread-safe.
public final class ArchiveReader {
  /// The number of segments that are downloaded concurrently during a replay. Most segments are
  /// small, so with far fewer, a restore from a bucket would mostly wait for round trips. Each one
  /// takes a thread and a temporary file.
  private static final int PREFETCHED_SEGMENTS = 8;

  /// How much later than its timestamp a revision may be applied before the timestamp counts as
  /// wrong. A write is stamped before it is committed, so some delay is normal. A much lower limit
  /// would reject times on a healthy cluster, and a much higher one would let a restore include a
  /// write from that long after the requested time.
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

  /// Returns the last archived point at or before `time`.
  ///
  /// Someone who restores to a time usually wants to exclude a mistake that was made just after it.
  /// But each revision is stamped by the member that proposed it, and clocks can disagree, so the
  /// timestamps need not be in order. Instead of guessing, this method fails in two cases:
  ///
  /// - A revision that is stamped before `time` follows one that is stamped after it.
  /// - A revision is *backdated*: it is stamped before `time`, but the writer's own clock shows
  ///   that it was applied after `time`, and long after its timestamp. For example, the writer sees
  ///   the store at revision 40 at 12:00:40, and revision 41 then arrives from a member whose clock
  ///   is 30 seconds slow, stamped 12:00:13. A restore to 12:00:30 must not silently include it.
  ///
  /// @throws ArchiveException if the archive does not cover that time, or if the time is ambiguous
  public Timeline.Point pointAt(Timeline timeline, Instant time) throws IOException {
    long revision = revisionAt(timeline, time);
    long metadataSegments =
        timeline.metadataSegmentsAt(revision).stream()
            .takeWhile(it -> it.timeMillis() <= time.toEpochMilli())
            .count();
    return new Timeline.Point(revision, (int) metadataSegments);
  }

  /// Returns the revision that precedes the first one after `time`.
  ///
  /// A segment's name has the latest time of its revisions, so the names identify the first segment
  /// with a later revision, and only that one has to be downloaded. If one segment ends with
  /// revision 14 at 12:00:01, and the next with 19 at 12:00:03, the result for 12:00:02 is between
  /// 14 and 18, and the times in the second segment decide.
  ///
  /// A base that was taken by `time` can raise the result, which matters where there are no
  /// segments. It never raises it into that first later segment, because the revisions' own times
  /// are better evidence than the clock of the member that took the base.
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
    // A segment that starts a chain has no revisions. Its time is that of the revision that it
    // starts from, so that revision is already too late.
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
      throw tooEarly(timeline, time);
    }
    if (firstLater.isPresent() && firstLater.get().afterRevision() > revision) {
      // The time falls in a gap, so the missing revisions could be on either side of it.
      throw timeline.unreachable(revision + 1);
    }
    return revision;
  }

  /// Downloads a segment, and returns its last revision at or before `time`.
  ///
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

  /// Throws if one member's copy of the timeline shows that a revision up to `revision` is
  /// [backdated][#pointAt] to before `time`. Call it for every copy: a member with a slow clock
  /// sees nothing wrong with the writes that it has stamped itself, but the other members do.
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

  /// Returns whether the writer's clock shows that a revision in `segment` was applied after the
  /// requested time, and too long after its own timestamp for that to be right.
  ///
  /// @param revisionMillis the revision's timestamp, or 0 if it has none
  /// @param millis the requested time
  private static boolean isBackdated(Segment segment, long revisionMillis, long millis) {
    return revisionMillis != 0
        && segment.start().timeMillis() > Math.max(millis, revisionMillis + MAX_COMMIT_MILLIS);
  }

  private static ArchiveException tooEarly(Timeline timeline, Instant time) {
    if (timeline.bases().isEmpty()) {
      return new ArchiveException(timeline.fullName() + " has no base backup");
    }
    Base oldest = timeline.bases().getFirst();
    return new ArchiveException(
        "the archive does not reach back to %s; the earliest time that can be restored is %s, when the oldest base backup of incarnation %s was taken at revision %d"
            .formatted(
                time,
                Instant.ofEpochMilli(oldest.timeMillis()),
                timeline.fullName(),
                oldest.revision()));
  }

  private static ArchiveException ambiguous(Instant time, long first, long last) {
    return new ArchiveException(
        "the members' clocks disagree about %s, which can be any revision from %d to about %d; find it with `kvorum ctl history --backup`, and use a revision"
            .formatted(time, first, last));
  }

  /// Returns the time of the plan's point: when its revision or its last metadata-only segment was
  /// written or, failing that, when a base at that revision was taken. Returns empty if the archive
  /// does not record it.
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

  /// Returns the error for a base whose contents do not match its name or its timeline. It suggests
  /// the last earlier revision that can be restored without that base.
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

  /// Applies the plan's segments in order, while the next few are being downloaded.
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

  /// Downloads, verifies, and decrypts an object into a new file in `scratch`.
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

  /// Calls [#copy], and retries with backoff if the transfer fails. Damage and a wrong key are not
  /// retried.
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

  /// Throws if a download ends before the expected number of bytes, which not every transport
  /// reports. An interrupted transfer is then retried, instead of being mistaken for a damaged
  /// object.
  ///
  /// A failure is sticky: once a read has thrown, the source counts as ended. [#decrypt] catches
  /// exceptions, so a transfer that fails during decryption has to fail again on the next read.
  private static final class LengthCheckedInput extends FilterInputStream {
    private long remaining;

    LengthCheckedInput(InputStream in, long bytes) {
      super(in);
      this.remaining = bytes;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      InputStream source = in;
      in = InputStream.nullInputStream(); // stays in place if the read throws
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

  /// Decrypts `stored` into `out`. It returns a failure instead of throwing it, because the caller
  /// has to finish verifying the checksum before it can tell a wrong key from a damaged object.
  private Optional<IOException> decrypt(InputStream stored, OutputStream out) {
    try {
      decryption.orElseThrow().decrypt(stored).transferTo(out);
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(e);
    }
  }
}
