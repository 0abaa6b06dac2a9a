package io.kvorum.mvcc.rocks;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;

/// The revisions that a store has skipped while it kept the history before them (spec/mvcc.md
/// §11.9). They have no history entries, and each has the keys of the last revision before it.
///
/// Anywhere else, a missing entry means that data has been lost. So the skips are recorded, and
/// readers of the undo window step over exactly these. After a skip from 10 to 500:
///
/// ```
/// revision         9   10   11 … 499   500   501
/// lastUsed         9   10   10         500   501
/// nextUsed         9   10   500        500   501
/// ```
///
/// The record is a metadata value with two big-endian 64-bit revisions for each skip, oldest first:
/// the last one before it, and the first one after it. Immutable.
public final class SkippedRevisions {
  public static final String META_NAME = "skipped-revisions";

  private static final int SKIP_BYTES = 2 * Long.BYTES;

  private final byte[] encoded;

  private SkippedRevisions(byte[] encoded) {
    this.encoded = encoded;
  }

  public static SkippedRevisions read(StateView view) {
    byte[] encoded = Objects.requireNonNullElse(MetaTable.get(view, META_NAME), new byte[0]);
    if (encoded.length % SKIP_BYTES != 0) {
      throw StorageException.corruption("the skipped revisions have %d bytes", encoded.length);
    }
    return new SkippedRevisions(encoded);
  }

  /// Returns the record with another skip, which leaves out the revisions between the two.
  public byte[] encodeWith(long from, long to) {
    return ByteBuffer.wrap(Arrays.copyOf(encoded, encoded.length + SKIP_BYTES))
        .putLong(encoded.length, from)
        .putLong(encoded.length + Long.BYTES, to)
        .array();
  }

  /// Returns `revision`, or if that was skipped, the last one before the skip.
  public long lastUsed(long revision) {
    return find(revision).from();
  }

  /// Returns `revision`, or if that was skipped, the first one after the skip.
  public long nextUsed(long revision) {
    return find(revision).to();
  }

  /// Returns the first revision after the latest skip, or 0 if there has been none.
  public long latestEnd() {
    return encoded.length == 0 ? 0 : ByteBuffer.wrap(encoded).getLong(encoded.length - Long.BYTES);
  }

  private record Skip(long from, long to) {}

  private Skip find(long revision) {
    for (ByteBuffer skips = ByteBuffer.wrap(encoded); skips.hasRemaining(); ) {
      Skip skip = new Skip(skips.getLong(), skips.getLong());
      if (skip.from() < revision && revision < skip.to()) {
        return skip;
      }
    }
    return new Skip(revision, revision);
  }
}
