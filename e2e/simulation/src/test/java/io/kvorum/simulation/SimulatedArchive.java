package io.kvorum.simulation;

import static io.kvorum.simulation.check.Violation.Guarantee.ARCHIVE;

import io.kvorum.archive.ArchiveProvider;
import io.kvorum.archive.ArchiveReader;
import io.kvorum.archive.Compression;
import io.kvorum.archive.DirectoryStore;
import io.kvorum.archive.Encryption;
import io.kvorum.archive.ObjectStore;
import io.kvorum.archive.Timeline;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedDisk;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// A bucket, or a directory that all machines have mounted, with the faults that can befall it. In
/// place of encryption, an object begins with its recipient, which is one letter.
final class SimulatedArchive implements ArchiveProvider, ArchiveReader.Listener {
  private final Scheduler scheduler = Scheduler.current();
  private final SimulatedDisk disk = new SimulatedDisk();
  private final DirectoryStore files = new DirectoryStore(disk.getPath("/archive"));
  private final boolean isBucket = scheduler.chance(0.6);
  private final Map<Path, byte[]> hidden = new LinkedHashMap<>();
  private Fault fault = Fault.NONE;
  private long tamperedNanos;

  /// What a bucket does to the members' requests.
  enum Fault {
    NONE,
    UNREACHABLE,
    RESPONSES_LOST,
    LISTING_FORBIDDEN,
    DELETING_FORBIDDEN
  }

  enum Damage {
    DELETE,
    HIDE,
    TRUNCATE
  }

  void setFault(Fault next) {
    tamperedNanos = scheduler.nowNanos();
    fault = next;
  }

  /// Damages each object with the given probability.
  void damage(Damage damage, double probability) throws IOException {
    tamperedNanos = Long.MAX_VALUE;
    for (ObjectStore.Item item : files.list("", "", Integer.MAX_VALUE)) {
      Path file = files.root().resolve(item.name());
      try {
        if (!item.name().endsWith(".part") && scheduler.chance(probability)) {
          switch (damage) {
            case DELETE -> Files.delete(file);
            case TRUNCATE -> Files.write(file, new byte[0], StandardOpenOption.TRUNCATE_EXISTING);
            case HIDE -> {
              hidden.put(file, Files.readAllBytes(file));
              Files.delete(file);
            }
          }
        }
      } catch (NoSuchFileException _) {
        // It has just been pruned.
      }
    }
    tamperedNanos = scheduler.nowNanos();
  }

  /// Ends the fault, and brings the hidden objects back.
  void heal() throws IOException {
    for (var object : hidden.entrySet()) {
      Files.write(object.getKey(), object.getValue());
    }
    hidden.clear();
    setFault(Fault.NONE);
  }

  boolean isUntouchedSince(long millis) {
    return fault == Fault.NONE && tamperedNanos / 1_000_000 < millis;
  }

  List<Timeline> timelines() throws IOException {
    return Timeline.listAll(files);
  }

  /// @param identities the letters of the keys that are at hand
  ArchiveReader reader(String identities) {
    return new ArchiveReader(
        files,
        new NoCompression(),
        Optional.of(in -> {
          if (identities.indexOf(in.read()) < 0) {
            throw new IOException("it is for another recipient");
          }
          return in;
        }));
  }

  /// Restores a point, and returns the keys by revision.
  NavigableMap<Long, String> restore(Timeline timeline, Timeline.Point point, String identities)
      throws IOException {
    Path scratch = new SimulatedDisk().getPath("/");
    var target =
        new ArchiveReader.Target(scratch.resolve("db"), StoreOptions.defaults(), scratch, false);
    MvccStore store =
        reader(identities).restore(timeline.plan(point.revision(), point), target, this).store();
    try (ReadTxn txn = store.read()) {
      ARCHIVE.check(txn.currentRevision() == point.revision(), "a restore has missed %s", point);
      NavigableMap<Long, String> keys = new TreeMap<>();
      txn.range(RangeQuery.all(KeyRange.all()), 0)
          .kvs()
          .forEach(kv -> keys.put(kv.modRevision(), kv.key().toStringUtf8()));
      return keys;
    } finally {
      store.closeWithoutFlush();
    }
  }

  @Override
  public void onProgress(long bytes) {}

  @Override
  public void onWarning(String message) {}

  @Override
  public ObjectStore open(String location) {
    return isBucket ? new Bucket() : files;
  }

  @Override
  public Encryption encryptTo(List<String> publicKeys) {
    return Encryption.to(
        publicKeys,
        out -> {
          out.write(publicKeys.getFirst().charAt(0));
          return out;
        });
  }

  /// Zstandard is a native library.
  private record NoCompression() implements Compression {
    @Override
    public OutputStream compress(OutputStream out) {
      return out;
    }

    @Override
    public InputStream decompress(InputStream in) {
      return in;
    }
  }

  private final class Bucket implements ObjectStore {
    private DirectoryStore request(Fault forbidden) throws IOException {
      scheduler.sleepMillis(1, 200);
      if (fault == Fault.UNREACHABLE || fault == forbidden) {
        throw new IOException(fault.toString());
      }
      return files;
    }

    @Override
    public List<Item> list(String directory, String startAfter, int limit) throws IOException {
      return request(Fault.LISTING_FORBIDDEN).list(directory, startAfter, limit);
    }

    /// A bucket has no empty directories.
    @Override
    public boolean scanDirectories(Visitor<String> visitor) throws IOException {
      List<String> names =
          list("", "", Integer.MAX_VALUE).stream()
              .map(item -> item.name().split("/", 2)[0])
              .distinct()
              .toList();
      for (String name : names) {
        if (!visitor.visit(name)) {
          return false;
        }
      }
      return true;
    }

    @Override
    public void put(String name, Path file) throws IOException {
      request(Fault.UNREACHABLE).put(name, file);
      var _ = request(Fault.RESPONSES_LOST);
    }

    @Override
    public InputStream open(String name) throws IOException {
      throw new IOException("the members may not read objects");
    }

    @Override
    public void delete(String name) throws IOException {
      request(Fault.DELETING_FORBIDDEN).delete(name);
    }

    @Override
    public String toString() {
      return "the bucket";
    }
  }
}
