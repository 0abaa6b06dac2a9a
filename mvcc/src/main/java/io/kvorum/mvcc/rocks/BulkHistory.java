package io.kvorum.mvcc.rocks;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Bulk-loads rows into the `history` column family for [BulkRows]. Rows must arrive in key order.
///
/// Writes are pipelined: one background thread appends to an SST file while another makes the
/// previous file durable. Not thread-safe.
final class BulkHistory implements AutoCloseable {
  private static final long PIECE_BYTES = 1 << 20;
  private static final long FILE_BYTES = 64 << 20;

  private final StateDb db;
  private final EarlyWrites appends = new EarlyWrites();
  private final EarlyWrites completions = new EarlyWrites();
  private List<Map.Entry<byte[], byte[]>> rows = new ArrayList<>();
  private long bytes;

  // Accessed only by the running append, or between appends.
  private @Nullable NewFile file;
  private long fileBytes;

  BulkHistory(StateDb db) {
    this.db = db;
  }

  void put(byte[] key, byte[] value) {
    rows.add(Map.entry(key, value));
    bytes += key.length + value.length;
    if (bytes > PIECE_BYTES) {
      append();
    }
  }

  private void append() {
    List<Map.Entry<byte[], byte[]>> piece = rows;
    appends.begin(() -> append(piece));
    rows = new ArrayList<>();
    bytes = 0;
  }

  private long append(List<Map.Entry<byte[], byte[]>> piece) {
    NewFile current = file == null ? db.newFile(Family.HISTORY) : file;
    file = current;
    for (Map.Entry<byte[], byte[]> row : piece) {
      current.put(ByteBuffer.wrap(row.getKey()), ByteBuffer.wrap(row.getValue()));
      fileBytes += row.getValue().length;
    }
    if (fileBytes > FILE_BYTES) {
      complete(current);
    }
    return 0;
  }

  private void complete(NewFile current) {
    completions.begin(current::complete);
    file = null;
    fileBytes = 0;
  }

  /// Ingests all rows so far and makes them durable. More rows can be added afterward.
  void finish() {
    if (!rows.isEmpty()) {
      append();
    }
    appends.finish();
    if (file != null) {
      complete(file);
    }
    completions.finish();
  }

  @Override
  public void close() {
    appends.close();
    completions.close();
    if (file != null) {
      file.close();
    }
  }
}
