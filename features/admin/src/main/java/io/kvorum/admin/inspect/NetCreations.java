package io.kvorum.admin.inspect;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.Revision;
import io.kvorum.mvcc.StoredVersion;
import io.kvorum.mvcc.rocks.KeyUsage;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// Counts how many more keys a directory and each of its children have than they had at an earlier
/// revision. It reads the history since then, in which a put that creates a key counts as +1, a
/// delete as -1, and an update not at all. For example:
///
/// ```
/// child   changes since revision 100       net   keys now   keys at 100
/// a/      2 created, 1 deleted             +1    5          4
/// b       created, and then updated        +1    1          0
/// c/      1 deleted                        -1    0          1
/// ```
///
/// The history can only be read backward, and the store keeps changing between steps, so it is read
/// in rounds. If the first round reads from revision 150 back to 101, and the store has reached 153
/// by then, the second reads from 153 back to 151. The counts are usable once a round ends at the
/// current revision.
final class NetCreations {
  /// The heap for the counts of the children, which is enough for a few thousand. Beyond it, only
  /// the total is counted, and [HistoricalListing] has to look up the keys of each page.
  private static final int MAX_HEAP_BYTES = 512 << 10;

  /// The number of bounded reads of the history in one step. With too few, a busy store could add
  /// changes faster than the steps read them. With too many, a step would occupy its thread for too
  /// long.
  private static final int SCANS_PER_STEP = 4;

  private final Directory directory;
  private final NavigableMap<ByteString, KeyRange> readableByStart = new TreeMap<>(KEY_ORDER);
  private final NavigableMap<ByteString, Long> byChild = new TreeMap<>(KEY_ORDER);
  private long heapBytes;
  private long total;
  private long changesRead;

  // The current round reads from lastRevision back to firstRevision, and resumes at position, which
  // is empty between rounds.
  private long firstRevision;
  private long lastRevision;
  private Optional<Revision> position = Optional.empty();

  NetCreations(Directory directory, List<KeyRange> readable, long sinceRevision) {
    this.directory = directory;
    this.lastRevision = sinceRevision;
    readable.forEach(part -> readableByStart.put(part.start(), part));
  }

  /// Returns whether the counts are for exactly these readable ranges.
  boolean hasRanges(List<KeyRange> readable) {
    return List.copyOf(readableByStart.values()).equals(readable);
  }

  /// Reads more of the history, and returns whether the counts now reflect the state of `txn`. They
  /// are meaningless if the earlier revision has been compacted.
  boolean catchUp(ReadTxn txn) {
    for (int scans = 0; scans < SCANS_PER_STEP && !isCaughtUp(txn); scans++) {
      if (position.isEmpty()) {
        firstRevision = lastRevision + 1;
        lastRevision = txn.currentRevision();
      }
      Revision end = position.orElse(Revision.endOf(lastRevision));
      position = txn.versions().scanChanges(firstRevision, end, this::count);
    }
    return isCaughtUp(txn);
  }

  private boolean isCaughtUp(ReadTxn txn) {
    return position.isEmpty() && lastRevision == txn.currentRevision();
  }

  private boolean count(StoredVersion change) {
    changesRead++;
    Map.Entry<ByteString, KeyRange> part = readableByStart.floorEntry(change.key());
    if (part != null && part.getValue().contains(change.key())) {
      if (!change.isLive()) {
        add(change.key(), -1);
      } else if (change.metadata().version() == 1) {
        add(change.key(), 1);
      }
    }
    return true;
  }

  private void add(ByteString key, long keys) {
    total += keys;
    if (hasCountsByChild()) {
      ByteString child = directory.childOf(key);
      heapBytes += byChild.containsKey(child) ? 0 : ChildPage.CHILD_OVERHEAD_BYTES + child.size();
      byChild.merge(child, keys, Long::sum);
    }
  }

  /// Returns a lower bound on the changes that must be read in total to catch up with `txn`.
  long minChangesToRead(ReadTxn txn) {
    return changesRead + txn.currentRevision() - lastRevision;
  }

  long heapBytes() {
    return heapBytes;
  }

  long total() {
    return total;
  }

  /// Returns false if too many children have changed to count them separately.
  boolean hasCountsByChild() {
    return heapBytes <= MAX_HEAP_BYTES;
  }

  /// Turns a page of current children into the page at the earlier revision.
  void subtractFrom(ChildPage page) {
    KeyRange covered = page.covered();
    byChild.forEach((child, keys) -> {
      if (covered.contains(child)) {
        page.add(child, new KeyUsage(-keys, 0));
      }
    });
  }
}
