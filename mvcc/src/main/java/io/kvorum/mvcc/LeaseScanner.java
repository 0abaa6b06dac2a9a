package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.rocks.LeaseTable;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.StateView;
import java.util.function.BiPredicate;

/// Reads the leases in order of their unsigned IDs, each followed by its keys, in steps of bounded
/// size. It keeps only its position, so each step can use a different transaction. Not thread-safe.
public final class LeaseScanner {
  private static final int MAX_ROWS = 4096;
  private static final long MAX_BYTES = 4 << 20;

  private long nextLease;
  private ByteString nextKey = ByteString.EMPTY; // empty for the lease itself
  private int rowsRead;
  private long bytesRead;

  /// Starts at the lease with this ID, or else at the next one.
  public LeaseScanner(long firstId) {
    this.nextLease = firstId;
  }

  /// Returns the size of the position, which includes a key.
  public long retainedBytes() {
    return nextKey.size();
  }

  /// Runs one step, which ends early if the visitor returns false. The visitor is called with an
  /// empty key for a lease itself, and then with each of its keys.
  ///
  /// @return whether the scan has reached the end
  public boolean advance(ReadTxn txn, BiPredicate<LeaseRecord, ByteString> visitor) {
    StateView view = txn.pinnedState().view().withoutCacheFill();
    rowsRead = 0;
    bytesRead = 0;
    return txn.runReportingFailures(() -> {
      try (RowCursor leases = LeaseTable.rowsFrom(view, nextLease);
          RowCursor keys = LeaseTable.attachmentsFrom(view, nextLease, nextKey.toByteArray())) {
        for (; leases.isValid(); leases.next()) {
          if (!visitLease(LeaseTable.decodeRow(leases), keys, visitor)) {
            return false;
          }
        }
        return true;
      }
    });
  }

  private boolean visitLease(
      LeaseTable.Row row, RowCursor keys, BiPredicate<LeaseRecord, ByteString> visitor) {
    LeaseRecord lease =
        new LeaseRecord(row.id(), row.ttlSeconds(), row.remainingMillis(), row.generation());
    boolean isResumed = lease.id() == nextLease && !nextKey.isEmpty();
    if (!isResumed && !visit(lease, ByteString.EMPTY, visitor)) {
      return false;
    }
    for (; keys.isValid() && LeaseTable.attachedLease(keys) == lease.id(); keys.next()) {
      if (!visit(lease, UnsafeByteOperations.unsafeWrap(LeaseTable.attachedKey(keys)), visitor)) {
        return false;
      }
    }
    return true;
  }

  private boolean visit(
      LeaseRecord lease, ByteString key, BiPredicate<LeaseRecord, ByteString> visitor) {
    rowsRead++;
    bytesRead += key.size();
    if (visitor.test(lease, key) && rowsRead < MAX_ROWS && bytesRead < MAX_BYTES) {
      return true;
    }
    nextLease = lease.id();
    nextKey = key.concat(ByteString.copyFrom(new byte[1]));
    return false;
  }
}
