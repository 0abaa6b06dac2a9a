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
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A member's access to the timeline that it writes: it adds objects, and deletes those that have
/// expired. Thread-safe.
///
/// @param directory the timeline's
record TimelineWriter(
    Archiver.Config config, Path tempDirectory, String incarnation, String directory) {
  private static final Logger log = LoggerFactory.getLogger(TimelineWriter.class);

  /// Finds the latest timeline of an incarnation.
  static TimelineWriter latest(Archiver.Config config, Path tempDirectory, String incarnation)
      throws IOException {
    int number = 1;
    for (String name : config.store().listDirectories()) {
      if (name.matches(incarnation + "\\.\\d{1,9}")) {
        number = Math.max(number, numberOf(name));
      }
    }
    return new TimelineWriter(
        config, tempDirectory, incarnation, number == 1 ? incarnation : incarnation + "." + number);
  }

  private static int numberOf(String directory) {
    int dot = directory.indexOf('.');
    return dot < 0 ? 1 : Integer.parseInt(directory.substring(dot + 1));
  }

  TimelineWriter next() {
    return new TimelineWriter(
        config, tempDirectory, incarnation, incarnation + "." + (numberOf(directory) + 1));
  }

  /// Lists the bases, and the segments from the newest of them on.
  Timeline listRecent() throws IOException {
    List<ArchiveObject> objects = new ArrayList<>(list(Base.DIRECTORY, ""));
    long revision = new Timeline(directory, objects).lastRevision();
    objects.addAll(list(Segment.DIRECTORY, Segment.namePrefix(revision)));
    return new Timeline(directory, objects);
  }

  private List<ArchiveObject> list(String kind, String startAfter) throws IOException {
    return Timeline.list(config.store(), directory, kind, startAfter);
  }

  ObjectOutput newSegmentFile() throws IOException {
    return new ObjectOutput(tempDirectory.resolve("segment.part"), config.encryption());
  }

  void put(ArchiveObject object, ObjectOutput file) throws IOException {
    config.store().put(directory + "/" + object.name(), file.file());
  }

  /// Takes a backup, and adds it as a base.
  Base writeBase(OnlineBackupSource source, long expectedBytes, InstantSource clock)
      throws IOException {
    Path scratch = config.store().directory().orElse(tempDirectory);
    PrivateFiles.createDirectories(scratch);
    Path part = scratch.resolve("base.part");
    Files.deleteIfExists(part);
    requireSpace(scratch, expectedBytes + OnlineBackupSource.RESERVED_BYTES);
    try (ObjectOutput file = new ObjectOutput(part, config.encryption())) {
      BaseTarget target = new BaseTarget(file.stream(), scratch, clock);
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
    private final InstantSource clock;
    private long revision;
    private long term;
    private long timeMillis;

    BaseTarget(OutputStream out, Path directory, InstantSource clock) {
      this.out = out;
      this.directory = directory;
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
      if (FileOperations.usableBytes(directory) < OnlineBackupSource.RESERVED_BYTES) {
        throw new IOException("no space left in " + directory);
      }
    }

    @Override
    public void writeChunk(ByteString chunk) throws IOException {
      chunk.writeTo(out);
    }
  }

  /// A full directory would otherwise never get another base, so the oldest objects make room, but
  /// only if that is enough, and never the newest base or what follows it.
  private void requireSpace(Path scratch, long bytes) throws IOException {
    long shortfall = bytes - FileOperations.usableBytes(scratch);
    if (shortfall <= 0) {
      return;
    }
    if (config.store().directory().isPresent()) {
      Timeline all = listAll();
      for (int keep = all.bases().size() - 1; keep >= 1; keep--) {
        List<ArchiveObject> old = expired(all, keep);
        if (old.stream().mapToLong(object -> object.content().bytes()).sum() >= shortfall) {
          delete(old);
          log.atWarn()
              .addKeyValue("remaining", keep)
              .log("deleted old backups to make room for a new one");
          return;
        }
      }
    }
    throw new IOException("%s needs %d more bytes for a backup".formatted(scratch, shortfall));
  }

  /// Deletes the bases beyond the configured number, and the segments that only those need.
  void prune() throws IOException {
    delete(expired(listAll(), config.retainedBases()));
  }

  private Timeline listAll() throws IOException {
    return new Timeline(directory, list("", ""));
  }

  /// Returns the bases first, so that an interruption leaves none that lacks its segments.
  private static List<ArchiveObject> expired(Timeline all, int retainedBases) {
    List<Base> bases = all.bases();
    int expiredCount = Math.max(0, bases.size() - retainedBases);
    List<ArchiveObject> expired = new ArrayList<>(bases.subList(0, expiredCount));
    long oldest = bases.isEmpty() ? 0 : bases.get(expiredCount).revision();
    all.segments().stream().filter(segment -> segment.revision() < oldest).forEach(expired::add);
    return expired;
  }

  private void delete(List<ArchiveObject> objects) throws IOException {
    for (ArchiveObject object : objects) {
      if (Thread.currentThread().isInterrupted()) {
        throw new InterruptedIOException();
      }
      config.store().delete(directory + "/" + object.name());
    }
  }
}
