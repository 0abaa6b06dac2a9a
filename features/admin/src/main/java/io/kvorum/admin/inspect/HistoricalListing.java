package io.kvorum.admin.inspect;

import io.kvorum.mvcc.VersionChain;
import io.kvorum.mvcc.rocks.KeyUsage;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Fills the pages of a listing at an earlier revision, for which there are no block counts.
///
/// If the store has had fewer changes since then than the directory has keys, the listing takes the
/// current counts and subtracts the [NetCreations]. Otherwise, it looks up every key at that
/// revision. Either way, a page can take many steps.
final class HistoricalListing {
  private final Directory directory;
  private final long revision;
  private final long maxChanges;

  private @Nullable NetCreations creations; // null once the history is of no further use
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
    if (creations != null && !creations.hasRanges(view.readable())) {
      creations = new NetCreations(directory, view.readable(), revision);
    }
    if (creations != null && creations.minChangesToRead(view.txn()) > maxChanges) {
      creations = null;
    }
    boolean isComplete = creations != null ? subtract(view, page, creations) : lookUp(view, page);
    // Checked last, because a scan of the history ends silently when it meets a compaction.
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

  /// If the total is not known yet, this covers the whole directory, not just the page.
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
