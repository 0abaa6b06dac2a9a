package io.kvorum.server.service.kv;

import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.SparePool;
import io.kvorum.server.pipeline.SpillDirectory;
import io.kvorum.server.pipeline.SpillDirectory.SortedFile;
import org.jspecify.annotations.Nullable;

/// Where one call keeps the result of a sort until it has been sent (decision 13): on the heap if
/// that much is spare, and otherwise in a file. It has one result at a time. Not thread-safe.
final class SortSpace {
  /// A result of up to this size is charged to the connection. A file would cost more.
  private static final int SMALL_HEAP_BYTES = 32 << 10;

  private final CallAccount call;
  private final SpillDirectory spills;
  private final SparePool.Grant heap;
  private long chargedBytes;
  private boolean holdsSpareMemory;
  private @Nullable SortedFile file;

  SortSpace(CallAccount call, SpillDirectory spills) {
    this.call = call;
    this.spills = spills;
    this.heap = call.takeResponseMemory();
  }

  /// Drops the previous result, and returns whether the next can take this much heap.
  boolean tryHold(long bytes) {
    clear();
    if (bytes <= SMALL_HEAP_BYTES) {
      call.charge(bytes);
      chargedBytes = bytes;
      return true;
    }
    holdsSpareMemory = heap.resize(bytes) == bytes;
    if (!holdsSpareMemory) {
      heap.release();
    }
    return holdsSpareMemory;
  }

  boolean holdsSpareMemory() {
    return holdsSpareMemory;
  }

  /// Drops the previous result, and sorts in a file. See [SpillDirectory#sort].
  SortedFile sort(SpillDirectory.Rows rows, boolean isDescending, long limit) {
    clear();
    file = spills.sort(call, rows, isDescending, limit);
    return file;
  }

  /// Drops the result. Must be called in the end.
  void clear() {
    if (holdsSpareMemory) {
      holdsSpareMemory = false;
      heap.release();
    }
    call.charge(-chargedBytes);
    chargedBytes = 0;
    if (file != null) {
      file.close();
      file = null;
    }
  }
}
