package io.kvorum.backup.archive;

import com.google.protobuf.ByteString;
import io.kvorum.backup.BackupVerifier;
import io.kvorum.backup.DigestPolicy;
import io.kvorum.backup.OnlineBackupSource;
import io.kvorum.backup.archive.ArchiveObject.Base;
import io.kvorum.backup.archive.ArchiveObject.Segment;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.mvcc.CheckpointMetadata;
import io.kvorum.replica.data.DiskSpace;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A member's access to the timeline that it writes: it adds objects, and deletes those that have
/// expired. Thread-safe.
///
/// @param directory the timeline's
/// @param storeBytes the size of the member's store
record TimelineWriter(
    Archiver.Config config,
    Path tempDirectory,
    LongSupplier storeBytes,
    String incarnation,
    String directory) {
  private static final Logger log = LoggerFactory.getLogger(TimelineWriter.class);

  /// A base leaves this much more free than a segment, so that the segments can continue.
  private static final long MARGIN_BYTES = OnlineBackupSource.RESERVED_BYTES / 2;

  /// Finds the latest timeline of an incarnation.
  static TimelineWriter latest(
      Archiver.Config config, Path tempDirectory, LongSupplier storeBytes, String incarnation)
      throws IOException {
    int number = 1;
    for (String name : config.store().listDirectories()) {
      if (name.matches(incarnation + "\\.\\d{1,9}")) {
        number = Math.max(number, numberOf(name));
      }
    }
    return new TimelineWriter(
        config,
        tempDirectory,
        storeBytes,
        incarnation,
        number == 1 ? incarnation : incarnation + "." + number);
  }

  private static int numberOf(String directory) {
    int dot = directory.indexOf('.');
    return dot < 0 ? 1 : Integer.parseInt(directory.substring(dot + 1));
  }

  TimelineWriter next() {
    return new TimelineWriter(
        config,
        tempDirectory,
        storeBytes,
        incarnation,
        incarnation + "." + (numberOf(directory) + 1));
  }

  /// Lists the bases, and the segments from the newest base on that they have reached.
  Timeline listRecent() throws IOException {
    List<Base> bases = listBases();
    List<ArchiveObject> objects = new ArrayList<>(bases);
    for (int i = bases.size() - 1; i >= -1 && objects.size() == bases.size(); i--) {
      scan(
          Segment.DIRECTORY, Segment.namePrefix(i < 0 ? 0 : bases.get(i).revision()), objects::add);
    }
    return new Timeline(directory, objects);
  }

  private List<Base> listBases() throws IOException {
    List<ArchiveObject> objects = new ArrayList<>();
    scan(Base.DIRECTORY, "", objects::add);
    return new Timeline(directory, objects).bases();
  }

  private void scan(String kind, String startAfter, ObjectStore.Visitor<ArchiveObject> visitor)
      throws IOException {
    String prefix = directory + "/";
    config
        .store()
        .scan(
            prefix + kind,
            prefix + startAfter,
            item -> {
              var object =
                  ArchiveObject.parse(item.name().substring(prefix.length()), item.bytes());
              return object.isEmpty() || visitor.visit(object.get());
            });
  }

  /// Returns whether the timeline was in a directory that has been deleted or unmounted.
  boolean hasVanished() {
    return config
        .store()
        .directory()
        .filter(root -> Files.notExists(root.resolve(directory)))
        .isPresent();
  }

  ObjectOutput newSegmentFile() throws IOException {
    return new ObjectOutput(
        tempDirectory.resolve("segment.part"), config.compression(), config.encryption());
  }

  void put(ArchiveObject object, ObjectOutput file) throws IOException {
    if (config.store().directory().isPresent()) {
      requireSpace(config.store().directory().get(), reservedBytes());
    }
    config.store().put(directory + "/" + object.name(), file.file());
  }

  /// The files can share a disk with the store, which must not notice them.
  private long reservedBytes() {
    return Math.max(MARGIN_BYTES, DiskSpace.headroomBytes(storeBytes.getAsLong()));
  }

  /// Takes a backup, and adds it as a base.
  Base writeBase(OnlineBackupSource source, InstantSource clock) throws IOException {
    Path scratch = config.store().directory().orElse(tempDirectory);
    Path part = scratch.resolve("base.part");
    Files.deleteIfExists(part);
    long reservedBytes = reservedBytes() + MARGIN_BYTES;
    requireSpace(scratch, storeBytes.getAsLong() + reservedBytes);
    try (ObjectOutput file = new ObjectOutput(part, Optional.empty(), config.encryption())) {
      BaseTarget target = new BaseTarget(file.stream(), scratch, reservedBytes, clock);
      source.sendTo(target).writeTo(file.stream());
      Base base = new Base(target.revision, target.timeMillis, target.term, file.finish());
      if (config.encryption().isEmpty()) {
        var unused = BackupVerifier.verify(part, DigestPolicy.REQUIRED);
      }
      put(base, file);
      return base;
    }
  }

  private static final class BaseTarget implements OnlineBackupSource.Target {
    private final OutputStream out;
    private final Path directory;
    private final long reservedBytes;
    private final InstantSource clock;
    private long revision;
    private long term;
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
      term = checkpoint.appliedTerm();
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

  /// A full directory would otherwise never get another object, so the oldest ones make room, but
  /// only if that is enough, and never the newest base or what follows it.
  private void requireSpace(Path scratch, long bytes) throws IOException {
    PrivateFiles.createDirectories(scratch);
    long shortfall = bytes - FileOperations.usableBytes(scratch);
    if (shortfall <= 0) {
      return;
    }
    List<Base> bases = config.store().directory().isPresent() ? listBases() : List.of();
    for (int keep = bases.size() - 1; keep >= 1; keep--) {
      AtomicLong freed = new AtomicLong();
      scanExpired(bases, keep, object -> freed.addAndGet(object.content().bytes()) < shortfall);
      if (freed.get() >= shortfall) {
        scanExpired(bases, keep, this::delete);
        log.atWarn()
            .addKeyValue("remaining", keep)
            .log("deleted old backups to make room for a new one");
        return;
      }
    }
    throw new IOException("%s needs %d more bytes for a backup".formatted(scratch, shortfall));
  }

  /// Deletes the bases beyond the configured number, and the segments that only those need.
  void prune() throws IOException {
    scanExpired(listBases(), config.retainedBases(), this::delete);
  }

  /// Visits the bases first, so that an interruption leaves none that lacks its segments.
  private void scanExpired(List<Base> bases, int keep, ObjectStore.Visitor<ArchiveObject> visitor)
      throws IOException {
    if (bases.size() <= keep) {
      return;
    }
    for (Base base : bases.subList(0, bases.size() - keep)) {
      if (!visitor.visit(base)) {
        return;
      }
    }
    long oldest = bases.get(bases.size() - keep).revision();
    if (oldest > bases.getFirst().revision()) {
      scan(Segment.DIRECTORY, "", segment -> segment.revision() < oldest && visitor.visit(segment));
    }
  }

  private boolean delete(ArchiveObject object) throws IOException {
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException();
    }
    config.store().delete(directory + "/" + object.name());
    return true;
  }
}
