package io.kvorum.server.kv;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/// The buffers of [KeptPairs], shared by all reads.
///
/// A buffer is allocated when it is first needed and then reused for ever. The buffers of a large
/// answer live long enough to reach the old generation of the heap. If they became garbage there,
/// the heap would grow to its limit.
///
/// Safe for any thread.
public final class PairBuffers {
  static final int BUFFER_BYTES = 64 << 10;

  /// 16 MiB in total, which is enough for several answers of a few megabytes at a time.
  public static final int MAX_BUFFERS = 256;

  private final Object lock = new Object();

  @GuardedBy("lock")
  private final Deque<byte[]> free = new ArrayDeque<>();

  @GuardedBy("lock")
  private int lent;

  /// Lends a buffer to the caller, who must give it back. Its content is arbitrary. Returns nothing
  /// if all buffers are lent.
  public Optional<byte[]> take() {
    synchronized (lock) {
      if (lent == MAX_BUFFERS) {
        return Optional.empty();
      }
      lent++;
      return Optional.of(free.isEmpty() ? new byte[BUFFER_BYTES] : free.pop());
    }
  }

  void giveBack(List<byte[]> buffers) {
    synchronized (lock) {
      lent -= buffers.size();
      buffers.forEach(free::push);
    }
  }

  public int lentCount() {
    synchronized (lock) {
      return lent;
    }
  }
}
