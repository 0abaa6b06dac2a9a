package io.kvorum.archive;

import com.google.protobuf.ByteString;
import io.kvorum.archive.ArchiveObject.Base;
import io.kvorum.archive.ArchiveObject.Content;
import io.kvorum.archive.ArchiveObject.Segment;
import io.kvorum.archive.Timeline.Listed;
import io.kvorum.backup.BackupVerifier;
import io.kvorum.backup.DigestPolicy;
import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.common.DiskBudget;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.mvcc.CheckpointMetadata;
import io.kvorum.mvcc.checkpoint.IncrementalSync;
import io.kvorum.replica.command.FeatureLevel;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/// Performs a member's I/O on one timeline: lists its recent objects, adds objects, and deletes
/// expired ones. [ArchiveWriter] decides when. Thread-safe.
///
/// @param directory the timeline's directory in the object store
record TimelineWriter(Archiver.Config config, Archiver.Sources sources, String directory) {
  /// The most bases, and the most segments, that a listing keeps in memory. This many objects take
  /// an eighth of the heap. A much higher limit would let a large or flooded archive exhaust a
  /// member's heap. A much lower one would force extra bases, because a chain that does not fit in
  /// a listing cannot be checked.
  static final int MAX_LISTED = Timeline.MAX_OBJECTS / 8;

  /// How many bases [#listRecent()] tries as its starting point, at one request each, before it
  /// lists all segments.
  private static final int MAX_BASES_TRIED = 4;

  /// Keeps the name of a base within the 255 bytes that file systems allow.
  private static final int MAX_HOST_CHARS = 44;

  /// How long an unfinished file must have been unchanged before it is deleted as the remains of a
  /// crash. With a much shorter time, it could be a file that a clone is still writing.
  private static final Duration MAX_PART_IDLE_TIME = Duration.ofMinutes(1);

  /// Lists all bases, and the segments from the newest base on. That is enough to plan a restore of
  /// the latest point, and much cheaper than listing every segment. Of each kind, only the last
  /// [#MAX_LISTED] are kept.
  ///
  /// The writer also needs the last segment, to continue its chain. If the newest base is ahead of
  /// all segments, the listing therefore starts at an earlier base.
  Timeline listRecent() throws IOException {
    return listRecent(MAX_LISTED);
  }

  Timeline listRecent(int limit) throws IOException {
    List<Listed> listing = new ArrayList<>(listLast(Base.DIRECTORY, "", limit));
    int baseCount = listing.size();
    List<Base> bases = new Timeline(directory, listing).bases().reversed();
    for (int i = 0; listing.size() == baseCount; i++) {
      long from = i < Math.min(bases.size(), MAX_BASES_TRIED) ? bases.get(i).revision() : 0;
      listing.addAll(listLast(Segment.DIRECTORY, Segment.namePrefix(from), limit));
      if (from == 0 || !config.interval().isPositive()) {
        break;
      }
    }
    return new Timeline(directory, listing);
  }

  private Deque<Listed> listLast(String kind, String startAfter, int limit) throws IOException {
    Deque<Listed> last = new ArrayDeque<>();
    scan(
        kind,
        startAfter,
        listed -> {
          if (last.size() == limit) {
            last.removeFirst();
          }
          return last.add(listed);
        });
    return last;
  }

  private void scan(String kind, String startAfter, ObjectStore.Visitor<Listed> visitor)
      throws IOException {
    String prefix = directory + "/";
    config
        .store()
        .scan(
            prefix + kind,
            prefix + startAfter,
            item -> {
              var listed =
                  Listed.parse(item.name().substring(prefix.length()), item.bytes())
                      .map(it -> new Listed(it.object(), it.isUsable() && !item.isCold()));
              return listed.isEmpty() || visitor.visit(listed.get());
            });
  }

  /// Returns the position of an entry that the store has applied. This can wait briefly, because
  /// the applier commits a batch to the store just before it publishes the term history that
  /// includes it.
  LogPosition positionOf(long appliedIndex) throws InterruptedIOException {
    while (sources.history().get().lastIndex() < appliedIndex) {
      checkInterrupt();
      LockSupport.parkNanos(Duration.ofMillis(1).toNanos());
    }
    return LogPosition.of(sources.history().get(), appliedIndex);
  }

  ObjectOutput newSegmentFile(String name) throws IOException {
    checkEncryption();
    return new ObjectOutput(
        sources.tempDirectory().resolve(name + ".part"), config.compression(), config.encryption());
  }

  /// Uploads a finished file as `object`. It refuses to fill a local disk, which the member's own
  /// data may share.
  void put(ArchiveObject object, ObjectOutput file) throws IOException {
    checkEncryption();
    if (config.store().directory().isPresent()) {
      requireSpace(
          config.store().directory().get(),
          DiskBudget.backgroundReserveBytes(sources.store().sizeBytes()));
    }
    config.store().put(directory + "/" + object.name(), file.file());
  }

  /// Throws if this member would write plaintext although another member is set up to encrypt.
  private void checkEncryption() throws IOException {
    if (config.encryption().isEmpty() && sources.settings().get().hasRecipients()) {
      throw new IOException("other members encrypt it, but this one has no --archive-recipients");
    }
  }

  /// Takes a backup of the store, and uploads it as a base.
  ///
  /// An unencrypted backup is verified first, which needs the plain file. It is compressed
  /// afterward, if there is room for both files. An encrypted one never exists as a plain file, and
  /// is compressed as it is written.
  Base writeBase() throws IOException {
    checkEncryption();
    Path scratch = config.store().directory().orElse(sources.tempDirectory());
    if (config.store() instanceof DirectoryStore files) {
      files.deletePartFiles(sources.clock().instant().minus(MAX_PART_IDLE_TIME));
    }
    long reservedBytes = DiskBudget.backgroundBackupReserveBytes(sources.store().sizeBytes());
    requireSpace(scratch, sources.store().sizeBytes() + reservedBytes);
    Optional<Compression> compression =
        config
            .compression()
            .filter(it -> sources.featureLevel().getAsInt() >= FeatureLevel.COMPRESSED_BASES);
    boolean isEncrypted = config.encryption().isPresent();
    try (ObjectOutput file = newBaseFile(scratch, compression.filter(it -> isEncrypted))) {
      BaseTarget target = new BaseTarget(file.stream(), scratch, reservedBytes, sources.clock());
      sources.backups().sendTo(target).writeTo(file.stream());
      Content content = file.finish();
      if (!isEncrypted) {
        var unused = BackupVerifier.verify(file.file(), DigestPolicy.REQUIRED);
        if (compression.isPresent()
            && FileOperations.usableBytes(scratch) >= content.bytes() + reservedBytes) {
          try (ObjectOutput compressed = newBaseFile(scratch, compression)) {
            Files.copy(file.file(), compressed.stream());
            IncrementalSync.delete(file.file());
            return putBase(target, compressed, compressed.finish());
          }
        }
      }
      return putBase(target, file, content);
    }
  }

  private ObjectOutput newBaseFile(Path scratch, Optional<Compression> compression)
      throws IOException {
    return new ObjectOutput(DirectoryStore.newPartFile(scratch), compression, config.encryption());
  }

  private Base putBase(BaseTarget backup, ObjectOutput file, Content content) throws IOException {
    Base base =
        new Base(
            backup.revision,
            backup.timeMillis,
            sources.self().value(),
            localHost(),
            positionOf(backup.index),
            content);
    put(base, file);
    return base;
  }

  /// Returns this machine's name and address, which tell an operator where a base came from.
  private static String localHost() {
    try {
      InetAddress address = InetAddress.getLocalHost();
      String host = address.getHostName().split("\\.", -1)[0] + "_" + address.getHostAddress();
      return host.substring(Math.max(0, host.length() - MAX_HOST_CHARS))
          .replaceAll("[^\\w.-]", ".");
    } catch (UnknownHostException e) {
      return "unknown";
    }
  }

  /// Receives a backup, notes which state it captures, and aborts it if the disk is about to fill
  /// up.
  private static final class BaseTarget implements OnlineBackupSource.Target {
    private final OutputStream out;
    private final Path directory;
    private final long reservedBytes;
    private final InstantSource clock;
    private long revision;
    private long index;
    private long timeMillis;

    BaseTarget(OutputStream out, Path directory, long reservedBytes, InstantSource clock) {
      this.out = out;
      this.directory = directory;
      this.reservedBytes = reservedBytes;
      this.clock = clock;
    }

    @Override
    public void onCheckpoint(CheckpointMetadata checkpoint) {
      revision = checkpoint.currentRevision();
      index = checkpoint.appliedIndex();
      timeMillis = Math.max(0, clock.millis());
    }

    @Override
    public void checkAborted() throws IOException {
      if (FileOperations.usableBytes(directory) < reservedBytes) {
        throw new IOException("no space left in " + directory);
      }
    }

    @Override
    public void writeChunk(ByteString chunk) throws IOException {
      chunk.writeTo(out);
    }
  }

  private static void requireSpace(Path scratch, long bytes) throws IOException {
    PrivateFiles.createDirectories(scratch);
    long shortfall = bytes - FileOperations.usableBytes(scratch);
    if (shortfall > 0) {
      throw new IOException("%s needs %d more bytes for a backup".formatted(scratch, shortfall));
    }
  }

  /// Deletes expired bases, and then the segments that end before the oldest remaining base. In
  /// this order, an interruption never leaves a base whose segments are gone.
  ///
  /// @param expiredBases the bases to delete, oldest first; not empty
  /// @param oldestKept the oldest base that remains
  /// @param isOwn selects the segments that may be deleted
  void prune(List<ArchiveObject> expiredBases, Base oldestKept, Predicate<LogPosition> isOwn)
      throws IOException {
    for (ArchiveObject base : expiredBases) {
      delete(base);
    }
    if (expiredBases.getFirst().revision() < oldestKept.revision()) {
      scan(
          Segment.DIRECTORY,
          "",
          segment -> {
            boolean isExpired = segment.object().revision() < oldestKept.revision();
            if (isExpired && isOwn.test(segment.object().position())) {
              delete(segment.object());
            }
            return isExpired;
          });
    }
  }

  private void delete(ArchiveObject object) throws IOException {
    checkInterrupt();
    config.store().delete(directory + "/" + object.name());
  }

  private static void checkInterrupt() throws InterruptedIOException {
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException();
    }
  }
}
