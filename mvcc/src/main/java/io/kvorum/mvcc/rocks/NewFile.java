package io.kvorum.mvcc.rocks;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.EnvOptions;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;

/// Writes an external SST file for one column family and ingests it. Ingested rows overwrite
/// existing rows with the same keys. Not thread-safe.
final class NewFile implements AutoCloseable {
  /// RocksDB stops all writes at 36 L0 files.
  private static final int MOST_UNMERGED = 30;

  private static final int USUAL_ROW_BYTES = 1 << 12;
  private static final long POLL_NANOS = 10_000_000;

  private final RocksDB db;
  private final ColumnFamilyHandle family;
  private final String path;
  private final Options format;
  private final EnvOptions environment = new EnvOptions();
  private final SstFileWriter writer;
  private ByteBuffer keys = ByteBuffer.allocateDirect(USUAL_ROW_BYTES);
  private ByteBuffer values = ByteBuffer.allocateDirect(USUAL_ROW_BYTES);

  /// @param format the writer's options; closed with this object
  NewFile(RocksDB db, ColumnFamilyHandle family, Options format, String path) {
    this.db = db;
    this.family = family;
    this.path = path;
    this.format = format;
    this.writer = new SstFileWriter(environment, format);
    try {
      writer.open(path);
    } catch (RocksDBException e) {
      close();
      throw StorageFailure.of("create SST file", e);
    }
  }

  /// Appends a row. Keys must be added in ascending order.
  void put(ByteBuffer key, ByteBuffer value) {
    keys = direct(key, keys);
    values = direct(value, values);
    try {
      writer.put(keys, values);
    } catch (RocksDBException e) {
      throw StorageFailure.of("write SST file", e);
    }
  }

  /// Copies bytes to a direct buffer, which RocksDB can read without another copy.
  private static ByteBuffer direct(ByteBuffer bytes, ByteBuffer usual) {
    ByteBuffer copy =
        bytes.remaining() <= usual.capacity()
            ? usual.clear()
            : ByteBuffer.allocateDirect(bytes.remaining());
    return copy.put(bytes).flip();
  }

  /// Appends a tombstone. Keys must be added in ascending order.
  void remove(byte[] key) {
    try {
      writer.delete(key);
    } catch (RocksDBException e) {
      throw StorageFailure.of("write SST file", e);
    }
  }

  /// Durably ingests the file, closes this writer, and returns the file size. Blocks while there
  /// are too many L0 files.
  long complete() {
    try (this;
        IngestExternalFileOptions moved = new IngestExternalFileOptions().setMoveFiles(true)) {
      writer.finish();
      while (unmergedFiles() > MOST_UNMERGED && !hasFailed()) {
        LockSupport.parkNanos(POLL_NANOS);
      }
      long bytes = writer.fileSize();
      db.ingestExternalFile(family, List.of(path), moved);
      return bytes;
    } catch (RocksDBException e) {
      throw StorageFailure.of("ingest SST file", e);
    }
  }

  /// Returns whether a background error has halted compaction, in which case ingestion fails with
  /// the cause.
  private boolean hasFailed() throws RocksDBException {
    return db.getLongProperty("rocksdb.background-errors") > 0;
  }

  private int unmergedFiles() throws RocksDBException {
    return Integer.parseInt(db.getProperty(family, "rocksdb.num-files-at-level0"));
  }

  @Override
  public void close() {
    writer.close();
    environment.close();
    format.close();
  }
}
