package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.mvcc.rocks.BlockCounts;
import io.kvorum.mvcc.rocks.BlockCounts.Block;
import io.kvorum.mvcc.rocks.ColumnFamily;
import io.kvorum.mvcc.rocks.KeyLayout;
import io.kvorum.mvcc.rocks.KeyUsage;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Measures consecutive parts of a range at the current revision (mvcc-N2). Not thread-safe.
///
/// ```
/// blocks  |───────|───────|───────|───────|───────|
/// parts       [─────── a ──────)[─────── b ──)
/// scanned     ━━━━        ━━━━━           ━━━━
/// ```
///
/// Whole blocks are never scanned. Nor is the rest of a block once its beginning has been, because
/// it follows by subtraction. No key is read twice.
public final class UsageCursor {
  private final KeyRange range;
  private final BlockCounts counts;
  private final RowCursor rows;

  private byte @Nullable [] key; // null at the end of the range
  private Block block;

  /// The part of `block` that is still ahead. Null in the block in which the range starts.
  private @Nullable KeyUsage restOfBlock;

  private long scannedKeys;

  UsageCursor(CurrentKeySpace keys, KeyRange range) {
    this.range = range;
    this.counts = keys.counts();
    this.block = counts.blockAt(range.startBytes());
    this.rows = keys.view().scan(ColumnFamily.LATEST, range.startBytes(), range.endBytes());
  }

  /// Passes this cursor to `body`, and then closes it.
  <T> T run(Function<UsageCursor, T> body) {
    try (rows) {
      readKey();
      return body.apply(this);
    }
  }

  /// Returns the first key that has not been measured yet.
  public Optional<ByteString> peek() {
    return Optional.ofNullable(key).map(UnsafeByteOperations::unsafeWrap);
  }

  /// Returns how many keys were read individually, which is a measure of the work done.
  public long scannedKeys() {
    return scannedKeys;
  }

  /// Moves to the end of `part`, and returns the usage of the keys passed on the way.
  public KeyUsage advancePast(KeyRange part) {
    byte[] end = range.intersect(part).endBytes();
    if (key == null || (end != null && KeyLayout.isBefore(end, block.end()))) {
      return scanTo(end);
    }
    KeyUsage usage = restOfBlock != null ? restOfBlock : scanTo(block.end());
    KeyUsage throughBlock = block.preceding().plus(block.usage());
    if (end == null) {
      key = null;
      return usage.plus(counts.total().minus(throughBlock));
    }
    block = counts.blockAt(end);
    restOfBlock = block.usage();
    if (key != null && KeyLayout.isBefore(key, block.start())) {
      rows.seek(block.start());
      readKey();
    }
    return usage.plus(block.preceding().minus(throughBlock)).plus(scanTo(end));
  }

  private KeyUsage scanTo(byte @Nullable [] end) {
    long keys = 0;
    long bytes = 0;
    while (key != null && KeyLayout.isBefore(key, end)) {
      keys++;
      bytes += (long) key.length + StoredRecord.parse(rows.value()).valueSize();
      rows.next();
      readKey();
    }
    KeyUsage usage = new KeyUsage(keys, bytes);
    scannedKeys += keys;
    if (restOfBlock != null) {
      restOfBlock = restOfBlock.minus(usage);
    }
    return usage;
  }

  private void readKey() {
    key = rows.isValid() ? rows.key() : null;
  }
}
