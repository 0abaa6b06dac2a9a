package io.kvorum.mvcc.rocks;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Bulk-loads rows into the `history` column family for [BulkRowWriter]. Rows must arrive in key
/// order.
///
/// Writes are pipelined: one background thread appends to an SST file while another makes the
/// previous file durable. Not thread-safe.
final class BulkHistoryWriter implements AutoCloseable {
  private static final long CHUNK_BYTES = 1 << 20;
  private static final long TARGET_FILE_BYTES = 64 << 20;

  private final StateDb db;
  private final BackgroundWriter appender = new BackgroundWriter();
  private final BackgroundWriter ingester = new BackgroundWriter();
  private List<Map.Entry<byte[], byte[]>> rows = new ArrayList<>();
  private long bytes;

  // Accessed only by the append task, or while none is running.
  private @Nullable ExternalSstFile file;
  private long fileBytes;

  BulkHistoryWriter(StateDb db) {
    this.db = db;
  }

  void put(byte[] key, byte[] value) {
    rows.add(Map.entry(key, value));
    bytes += key.length + value.length;
    if (bytes > CHUNK_BYTES) {
      append();
    }
  }

  private void append() {
    List<Map.Entry<byte[], byte[]>> chunk = rows;
    appender.submit(() -> append(chunk));
    rows = new ArrayList<>();
    bytes = 0;
  }

  private long append(List<Map.Entry<byte[], byte[]>> chunk) {
    ExternalSstFile current = file == null ? db.newExternalFile(ColumnFamily.HISTORY) : file;
    file = current;
    for (Map.Entry<byte[], byte[]> row : chunk) {
      current.put(ByteBuffer.wrap(row.getKey()), ByteBuffer.wrap(row.getValue()));
      fileBytes += row.getValue().length;
    }
    if (fileBytes > TARGET_FILE_BYTES) {
      ingest(current);
    }
    return 0;
  }

  private void ingest(ExternalSstFile current) {
    ingester.submit(current::ingest);
    file = null;
    fileBytes = 0;
  }

  /// Ingests all rows added so far and makes them durable. More rows can be added afterward.
  void finish() {
    if (!rows.isEmpty()) {
      append();
    }
    appender.await();
    if (file != null) {
      ingest(file);
    }
    ingester.await();
  }

  @Override
  public void close() {
    appender.close();
    ingester.close();
    if (file != null) {
      file.close();
    }
  }
}
