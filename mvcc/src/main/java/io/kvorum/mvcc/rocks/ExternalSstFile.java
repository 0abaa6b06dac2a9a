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
final class ExternalSstFile implements AutoCloseable {
  /// RocksDB stops all writes at 36 L0 files.
  private static final int MAX_L0_FILES = 30;

  private static final int INITIAL_BUFFER_BYTES = 1 << 12;
  private static final long POLL_INTERVAL_NANOS = 10_000_000;

  private final RocksDB db;
  private final ColumnFamilyHandle family;
  private final String path;
  private final Options options;
  private final EnvOptions envOptions = new EnvOptions();
  private final SstFileWriter writer;
  private ByteBuffer keyBuffer = ByteBuffer.allocateDirect(INITIAL_BUFFER_BYTES);
  private ByteBuffer valueBuffer = ByteBuffer.allocateDirect(INITIAL_BUFFER_BYTES);

  /// @param options the writer's options; closed with this object
  ExternalSstFile(RocksDB db, ColumnFamilyHandle family, Options options, String path) {
    this.db = db;
    this.family = family;
    this.path = path;
    this.options = options;
    this.writer = new SstFileWriter(envOptions, options);
    try {
      writer.open(path);
    } catch (RocksDBException e) {
      close();
      throw StorageException.of("create SST file", e);
    }
  }

  /// Appends a row. Keys must be added in ascending order.
  void put(ByteBuffer key, ByteBuffer value) {
    keyBuffer = toDirect(key, keyBuffer);
    valueBuffer = toDirect(value, valueBuffer);
    try {
      writer.put(keyBuffer, valueBuffer);
    } catch (RocksDBException e) {
      throw StorageException.of("write SST file", e);
    }
  }

  /// Copies bytes to a direct buffer, which RocksDB can read without another copy.
  private static ByteBuffer toDirect(ByteBuffer bytes, ByteBuffer buffer) {
    ByteBuffer copy =
        bytes.remaining() <= buffer.capacity()
            ? buffer.clear()
            : ByteBuffer.allocateDirect(bytes.remaining());
    return copy.put(bytes).flip();
  }

  /// Appends a tombstone. Keys must be added in ascending order.
  void remove(byte[] key) {
    try {
      writer.delete(key);
    } catch (RocksDBException e) {
      throw StorageException.of("write SST file", e);
    }
  }

  /// Durably ingests the file, closes this writer, and returns the file size. Blocks while there
  /// are too many L0 files.
  long ingest() {
    try (this;
        IngestExternalFileOptions ingestOptions =
            new IngestExternalFileOptions().setMoveFiles(true)) {
      writer.finish();
      while (level0FileCount() > MAX_L0_FILES && !hasBackgroundError()) {
        LockSupport.parkNanos(POLL_INTERVAL_NANOS);
      }
      long bytes = writer.fileSize();
      db.ingestExternalFile(family, List.of(path), ingestOptions);
      return bytes;
    } catch (RocksDBException e) {
      throw StorageException.of("ingest SST file", e);
    }
  }

  /// Returns whether a background error has halted compaction, in which case ingestion fails with
  /// the cause.
  private boolean hasBackgroundError() throws RocksDBException {
    return db.getLongProperty("rocksdb.background-errors") > 0;
  }

  private int level0FileCount() throws RocksDBException {
    return Integer.parseInt(db.getProperty(family, "rocksdb.num-files-at-level0"));
  }

  @Override
  public void close() {
    writer.close();
    envOptions.close();
    options.close();
  }
}
