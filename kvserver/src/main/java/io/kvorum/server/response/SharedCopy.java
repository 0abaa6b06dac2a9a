package io.kvorum.server.response;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.server.admission.SparePool;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Lets the calls that send the same large value at the same time share one encoded copy of it
/// (decision 13).
///
/// A copy is made only if its memory is spare, and is freed with the last piece that has it. So
/// nobody waits for one, and no call is ended because of another. Only the latest copy can be
/// joined, since the watchers that are up to date all want the same one.
///
/// Thread-safe.
public final class SharedCopy {
  @GuardedBy("this")
  private @Nullable Copy latest;

  /// What `latest` encodes. It is not kept with older copies, which would hold it on the heap.
  @GuardedBy("this")
  private @Nullable Object latestValue;

  private static final class Copy {
    final List<ByteBuf> buffers;
    final SparePool.Grant memory;
    int pieces; // guarded by the SharedCopy

    Copy(List<ByteBuf> buffers, SparePool.Grant memory) {
      this.buffers = buffers;
      this.memory = memory;
    }
  }

  /// Like [Piece#encodeAhead], but needs no room in the piece. Returns empty if there is neither a
  /// copy nor the memory for one, or if the piece will be compressed.
  ///
  /// @param value is compared by identity, and must determine what `encoder` writes
  public Optional<Piece.Ahead> encodeAhead(Piece piece, Object value, int length, Encoder encoder) {
    Copy copy = piece.isCompressed() ? null : retain(piece, value, length, encoder);
    // Outside the lock, because the piece charges its connection, which can close others.
    return copy == null
        ? Optional.empty()
        : Optional.of(piece.share(copy.buffers, () -> release(copy)));
  }

  @SuppressWarnings("ReferenceEquality")
  private synchronized @Nullable Copy retain(
      Piece piece, Object value, int length, Encoder encoder) {
    Copy copy = value == latestValue ? latest : encode(piece, length, encoder);
    if (copy != null) {
      latest = copy;
      latestValue = value;
      copy.pieces++;
    }
    return copy;
  }

  private static @Nullable Copy encode(Piece piece, int length, Encoder encoder) {
    SparePool.Grant memory = piece.account().takeSharedResponseMemory();
    Copy copy = null;
    try {
      if (memory.resize(length) == length) {
        copy = new Copy(NetworkBuffers.encode(length, encoder), memory);
      }
      return copy;
    } finally {
      if (copy == null) {
        memory.release();
      }
    }
  }

  private synchronized void release(Copy copy) {
    if (--copy.pieces == 0) {
      copy.buffers.forEach(ByteBuf::release);
      copy.memory.release();
      if (copy.equals(latest)) {
        latest = null;
        latestValue = null;
      }
    }
  }
}
