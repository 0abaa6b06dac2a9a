package io.kvorum.mvcc.watch;

import io.kvorum.mvcc.HistorySlice;
import io.kvorum.mvcc.RangeSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/// The events of some keys in the revisions `[from, next)`. Every group that watches no other keys
/// can use it.
///
/// @param blocks those of the revisions that have such events, or a single placeholder
/// @param bytes their approximate heap size
record EncodedSlice(RangeSet keys, long from, long next, List<RevisionBlock> blocks, long bytes) {
  static EncodedSlice of(RangeSet keys, long from, HistorySlice slice) {
    if (slice.nextRevision() == from) {
      return new EncodedSlice(
          RangeSet.ALL, from, from + 1, List.of(RevisionBlock.placeholder(from)), 0);
    }
    List<RevisionBlock> blocks = slice.changes().stream().map(RevisionBlock::of).toList();
    long bytes = blocks.stream().mapToLong(RevisionBlock::bytes).sum();
    return new EncodedSlice(keys, from, slice.nextRevision(), blocks, bytes);
  }

  boolean covers(WatcherGroup group) {
    return from <= group.position() && group.position() < next && keys.containsAll(group.keys());
  }

  /// Returns the blocks of the revisions `[first, end)`.
  List<RevisionBlock> blocksIn(long first, long end) {
    return blocks.subList(countBefore(first), countBefore(end));
  }

  private int countBefore(long revision) {
    int index =
        Collections.binarySearch(
            blocks,
            RevisionBlock.placeholder(revision),
            Comparator.comparingLong(RevisionBlock::revision));
    return index < 0 ? -index - 1 : index;
  }
}
