package io.kvorum.mvcc.watch;

import io.kvorum.common.Invariant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/// A ring buffer of recently published revisions, bounded by size and count. The oldest are evicted
/// first.
///
/// The `apply` thread is the only writer and never blocks; reads are lock-free from any thread. On
/// a miss, readers fall back to history.
final class WatchRing {
  /// What is kept for watchers that are yet to be created.
  private static final long MIN_BYTES = 1 << 20;

  private final AtomicReferenceArray<@Nullable RevisionBlock> slots;
  private final long maxBytes;
  private final long maxBlockBytes;

  // Written by the `apply` thread. The buffer holds revisions [first, next).
  private long first;
  private long next;
  private volatile long bytes;

  /// Creates an empty buffer that starts at revision `next`.
  WatchRing(WatchLimits.Ring limits, long next) {
    slots = new AtomicReferenceArray<>(limits.maxRevisions());
    maxBytes = limits.maxBytes();
    maxBlockBytes = limits.maxBlockBytes();
    this.first = next;
    this.next = next;
  }

  /// Appends the next revision's block, or a placeholder if the block is too large.
  void append(RevisionBlock published) {
    RevisionBlock block =
        published.bytes() > maxBlockBytes
            ? RevisionBlock.placeholder(published.revision())
            : published;
    Invariant.check(
        block.revision() == next,
        "revision published out of order: got %d, expected %d",
        block.revision(),
        next);
    long totalBytes = bytes + block.bytes();
    while (first < next && (totalBytes > maxBytes || next - first == slots.length())) {
      totalBytes -= evictFirst();
    }
    next++;
    slots.setRelease(slotIndex(block.revision()), block);
    bytes = totalBytes;
  }

  /// Evicts most of the blocks below `revision`, so that they die young. Otherwise the garbage
  /// collector would copy every event to the old generation.
  void releaseBelow(long revision) {
    long totalBytes = bytes;
    while (first < revision && totalBytes > MIN_BYTES) {
      totalBytes -= evictFirst();
    }
    bytes = totalBytes;
  }

  /// Clears the buffer and restarts it at `revision`. Required after revisions were skipped for
  /// lack of watchers, and after a snapshot is installed.
  void restartAt(long revision) {
    Invariant.check(
        revision >= next,
        "ring buffer cannot move backward from revision %d to %d",
        next,
        revision);
    while (first < next) {
      evictFirst();
    }
    first = revision;
    next = revision;
    bytes = 0;
  }

  long next() {
    return next;
  }

  /// Returns the block for `revision`, or null on a miss. Thread-safe.
  @Nullable RevisionBlock block(long revision) {
    RevisionBlock block = slots.getAcquire(slotIndex(revision));
    return block != null && block.revision() == revision ? block : null;
  }

  /// Returns the blocks in [from, to), stopping at the first miss or after the block that reaches a
  /// limit. A placeholder for an oversized revision is always returned alone. Thread-safe.
  List<RevisionBlock> read(long from, long to, WatchLimits.Slice limits) {
    List<RevisionBlock> blocks = new ArrayList<>();
    long events = 0;
    long read = 0;
    for (long revision = from;
        revision < to && events < limits.maxEvents() && read < limits.maxBytes();
        revision++) {
      RevisionBlock block = block(revision);
      if (block == null || (block.isPlaceholder() && !blocks.isEmpty())) {
        break;
      }
      blocks.add(block);
      if (block.isPlaceholder()) {
        break;
      }
      events += block.events().size();
      read += block.bytes();
    }
    return blocks;
  }

  /// Returns the heap size of the buffer. Thread-safe.
  long bytes() {
    return bytes;
  }

  private long evictFirst() {
    int slot = slotIndex(first++);
    RevisionBlock block = slots.getPlain(slot);
    slots.setRelease(slot, null);
    Invariant.check(block != null, "revision %d is missing from the ring buffer", first - 1);
    return block == null ? 0 : block.bytes();
  }

  private int slotIndex(long revision) {
    return (int) (revision & (slots.length() - 1));
  }
}
