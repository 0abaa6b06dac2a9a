package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.StateBatch;
import io.kvorum.mvcc.rocks.StorageException;
import java.nio.ByteBuffer;

/// Numbered chunks of a change that is too large for one log entry. Readers never see them, and
/// they count toward neither the quota nor the hashes. Valid while its [ApplyBatch] is open.
public final class StagingArea {
  private final StateBatch rows;

  StagingArea(StateBatch rows) {
    this.rows = rows;
  }

  public void put(long number, ByteString chunk) {
    rows.put(ColumnFamily.STAGING, key(number), chunk.toByteArray());
  }

  /// Returns a chunk. Throws [StorageException] if it is missing.
  public ByteString get(long number) {
    byte[] chunk = rows.get(ColumnFamily.STAGING, key(number));
    if (chunk == null) {
      throw StorageException.corruption("staged chunk %d is missing", number);
    }
    return UnsafeByteOperations.unsafeWrap(chunk);
  }

  /// Removes the chunks below `count`. The next compaction reclaims their space.
  public void clear(long count) {
    for (long number = 0; number < count; number++) {
      rows.remove(ColumnFamily.STAGING, key(number));
    }
  }

  private static byte[] key(long number) {
    return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
  }
}
