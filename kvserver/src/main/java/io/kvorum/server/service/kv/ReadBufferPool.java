package io.kvorum.server.service.kv;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/// The buffer pool for [KeyValueBuffer], shared by all reads.
///
/// Buffers are allocated lazily and never freed. The buffers of a large response live long enough
/// to be promoted to the old generation, so discarding them would grow the heap to its limit.
///
/// Thread-safe.
final class ReadBufferPool {
  static final int BUFFER_BYTES = 64 << 10;

  /// 16 MiB in total, enough for several concurrent multi-megabyte responses.
  static final int MAX_BUFFERS = 256;

  private final Object lock = new Object();

  @GuardedBy("lock")
  private final Deque<byte[]> free = new ArrayDeque<>();

  @GuardedBy("lock")
  private int inUse;

  /// Acquires a buffer with undefined contents, or returns empty if the pool is exhausted. The
  /// caller must release it.
  Optional<byte[]> tryAcquire() {
    synchronized (lock) {
      if (inUse == MAX_BUFFERS) {
        return Optional.empty();
      }
      inUse++;
      return Optional.of(free.isEmpty() ? new byte[BUFFER_BYTES] : free.pop());
    }
  }

  void release(List<byte[]> buffers) {
    synchronized (lock) {
      inUse -= buffers.size();
      buffers.forEach(free::push);
    }
  }

  int inUseCount() {
    synchronized (lock) {
      return inUse;
    }
  }
}
