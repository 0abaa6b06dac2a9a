package io.kvorum.mvcc;

import java.util.ArrayList;
import java.util.List;

/// Buffers a batch's changes for watchers, up to a memory limit. Revisions that do not fit are
/// omitted, and watchers read them from history.
final class ChangeCollector {
  /// Enough for a few thousand changes. Reading the rest from history is cheap, whereas a larger
  /// buffer would slow down every GC, even with no watchers.
  static final long MAX_BYTES = 4L << 20;

  /// The heap overhead per change.
  private static final long CHANGE_OVERHEAD_BYTES = 250;

  private final List<ChangeSet> changeSets = new ArrayList<>();
  private List<Change> currentChanges = new ArrayList<>();
  private long retainedBytes;
  private long currentBytes;

  /// Adds a change to the current revision.
  void add(Change change) {
    currentBytes += sizeOf(change);
    if (fits()) {
      currentChanges.add(change);
    } else {
      currentChanges = new ArrayList<>();
    }
  }

  /// Completes the current revision.
  void endRevision(long revision) {
    if (fits()) {
      changeSets.add(new ChangeSet(revision, currentChanges));
      retainedBytes += currentBytes;
    }
    currentChanges = new ArrayList<>();
    currentBytes = 0;
  }

  private boolean fits() {
    return retainedBytes + currentBytes <= MAX_BYTES;
  }

  /// Returns the change sets in revision order, omitting oversized ones.
  List<ChangeSet> changeSets() {
    return List.copyOf(changeSets);
  }

  private static long sizeOf(Change change) {
    return CHANGE_OVERHEAD_BYTES
        + sizeOf(change.keyValue())
        + change.previous().map(ChangeCollector::sizeOf).orElse(0L);
  }

  private static long sizeOf(KeyValue kv) {
    return (long) kv.key().size() + kv.value().size();
  }
}
