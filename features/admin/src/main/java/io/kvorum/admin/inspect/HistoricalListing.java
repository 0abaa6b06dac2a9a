package io.kvorum.admin.inspect;

import io.kvorum.mvcc.VersionChain;
import io.kvorum.mvcc.rocks.KeyUsage;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Fills the pages of a listing at an earlier revision.
///
/// The store can count the keys of a range cheaply, but only at the current revision. There are two
/// ways to get earlier counts:
///
/// - *Subtract.* Read the store's changes since that revision, and subtract the [NetCreations] from
///   the current counts. The cost depends on the number of changes to all keys.
/// - *Look up.* Visit every key of the directory, and check whether it existed at that revision.
///   The cost depends on the number of keys in the directory.
///
/// For example, if the store has had 500 changes since the revision, subtracting is far cheaper for
/// a directory with a million keys, and looking up is cheaper for one with ten.
///
/// The number of changes is not known in advance, because a revision can have many. The listing
/// therefore starts by subtracting, and switches for good once it knows that there are more changes
/// than keys, or once too many children have changed to keep a count for each. Either way, a page
/// can take many steps.
final class HistoricalListing {
  private final Directory directory;
  private final long revision;

  /// The number of readable keys in the directory. Reading more changes than that would cost more
  /// than looking up the keys.
  private final long maxChanges;

  private @Nullable NetCreations creations; // null once the listing has switched to lookups
  private @Nullable ChangedKeys keys; // null unless keys are being looked up for the current page
  private long liveKeys;
  private Optional<KeyUsage> total = Optional.empty();

  HistoricalListing(Directory directory, long revision, StoreScan.View view) {
    this.directory = directory;
    this.revision = revision;
    this.maxChanges = view.readableUsage().keys();
    this.creations = new NetCreations(directory, view.readable(), revision);
  }

  /// Returns the number of keys in the whole directory. Known once the first page is complete.
  KeyUsage total() {
    return total.orElseThrow();
  }

  long heapBytes() {
    return (creations == null ? 0 : creations.heapBytes()) + (keys == null ? 0 : keys.heapBytes());
  }

  /// Runs one step, and returns whether the page is complete.
  boolean fill(StoreScan.View view, ChildPage page) {
    // If the caller's permissions have changed, the counts so far are for the wrong keys.
    if (creations != null && !creations.hasRanges(view.readable())) {
      creations = new NetCreations(directory, view.readable(), revision);
    }
    if (creations != null && creations.minChangesToRead(view.txn()) > maxChanges) {
      creations = null;
    }
    boolean isComplete = creations != null ? subtract(view, page, creations) : lookUp(view, page);
    // This must come last. A scan of the history that meets a compaction ends early without an
    // error, and its counts must not be used.
    var unused = view.resolver().checkAvailable(revision);
    return isComplete;
  }

  private boolean subtract(StoreScan.View view, ChildPage page, NetCreations since) {
    if (!since.catchUp(view.txn())) {
      return false;
    }
    if (total.isEmpty()) {
      total = Optional.of(new KeyUsage(view.readableUsage().keys() - since.total(), 0));
    }
    if (!since.hasCountsByChild()) {
      creations = null;
      return false;
    }
    page.addCurrentKeys(view);
    since.subtractFrom(page);
    return true;
  }

  /// Runs one step of counting the keys that existed at the revision, and returns whether the page
  /// is complete. The first response needs the total, so until that is known, this continues past
  /// the end of the page to the end of the directory.
  private boolean lookUp(StoreScan.View view, ChildPage page) {
    if (keys == null) {
      keys = new ChangedKeys(total.isEmpty() ? directory.range() : page.covered());
    }
    keys.advance(view, 0, key -> count(key, page));
    if (!keys.isDone() && needsMoreKeys(page)) {
      return false;
    }
    keys = null;
    total = total.or(() -> Optional.of(new KeyUsage(liveKeys, 0)));
    return true;
  }

  private boolean count(VersionChain key, ChildPage page) {
    if (key.at(revision).isPresent()) {
      liveKeys++;
      page.addKey(key.key());
    }
    return needsMoreKeys(page);
  }

  private boolean needsMoreKeys(ChildPage page) {
    return total.isEmpty() || !page.isFull();
  }
}
