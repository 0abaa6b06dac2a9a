package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.invariant.Invariant;
import io.kvorum.mvcc.rocks.HistoryGap;
import io.kvorum.mvcc.rocks.LeaseTable;
import io.kvorum.mvcc.rocks.ReadLimit;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StorageFailure;
import java.util.NavigableMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A read-only transaction on a pinned state, isolated from later writes. Not thread-safe. Its
/// owner must close it promptly, because it holds a database snapshot.
///
/// Revisions below the published compacted revision are rejected. A read invalidated by a
/// concurrent compaction fails rather than return incorrect data (mvcc-R1, mvcc-R2).
public final class ReadTxn implements AutoCloseable {
  private final MvccStore store;
  private final Pin pin;
  private @Nullable StateView limited; // null if reads are unlimited
  private boolean closed;

  ReadTxn(MvccStore store, Pin pin) {
    this.store = store;
    this.pin = pin;
  }

  /// Caps the total work of subsequent key and lease reads, which throw [ReadLimit.Exceeded] once
  /// the limit is exceeded.
  public void limitTo(ReadLimit limit) {
    limited = pin.view().limitedTo(limit);
  }

  public void removeLimit() {
    limited = null;
  }

  /// Returns the current revision of the pinned state.
  public long head() {
    return pin.state().head();
  }

  /// Returns the latest published compacted revision, which can be newer than the pinned state.
  public long compacted() {
    return store.compactedRevision();
  }

  /// Returns a view at `revision`. 0 or less selects the current revision of the pinned state,
  /// which is always readable. Throws [RevisionRefused].
  public ReadPoint at(long revision) {
    checkOpen();
    if (revision > 0) {
      checkReadable(revision);
    }
    return new ReadPoint(this, caching -> keysAt(revision, caching), revision);
  }

  /// Returns a view of the state just before `change`, which can fall in the middle of a main
  /// revision. Throws [RevisionRefused].
  public ReadPoint before(Revision change) {
    checkOpen();
    checkNotCompacted(change.main());
    boolean isHead = change.main() > head();
    return new ReadPoint(
        this,
        caching -> isHead ? headKeys(caching) : pin.pastKeys(change, headKeys(caching)),
        change.main());
  }

  /// Reads a range at `revision`; see [#at].
  public RangeResult range(RangeQuery query, long revision) {
    return at(revision).range(query);
  }

  /// Returns the number of live keys in `range` at `revision`; see [#at].
  public long count(KeyRange range, long revision) {
    return at(revision).count(range);
  }

  /// Streams a range in key order at a fixed revision; 0 or less selects the current revision. The
  /// cursor can outlive this transaction and pins nothing between chunks: each chunk reads the same
  /// revision from the latest state (spec/mvcc.md §5). A slow consumer therefore holds no
  /// resources, but fails once its revision is compacted. Throws [RevisionRefused].
  public RangeCursor cursor(RangeQuery query, long revision) {
    if (revision > 0) {
      checkReadable(revision);
    }
    long fixed = revision > 0 ? revision : head();
    MvccStore newest = store;
    return new RangeCursor(
        query,
        new RangeCursor.Source() {
          @Override
          public <T> T reading(Caching caching, Function<KeySpace, T> body) {
            try (ReadTxn txn = newest.read()) {
              return txn.guarded(fixed, () -> body.apply(txn.keysAt(fixed, caching)));
            }
          }
        });
  }

  /// Reads whole revisions starting at `fromRevision`, up to `maxRows` rows and about `maxBytes`
  /// bytes, but at least one revision. The slice is empty past the current revision, or if the next
  /// revision is too large for a slice. Throws [RevisionRefused] if `fromRevision` is below the
  /// compacted revision; events *at* the compacted revision are retained.
  public HistorySlice history(long fromRevision, int maxRows, long maxBytes) {
    checkOpen();
    checkNotCompacted(fromRevision);
    HistorySlice slice =
        guarded(
            fromRevision,
            () -> new HistoryReader(pin.view(), head()).slice(fromRevision, maxRows, maxBytes));
    checkNotCompacted(fromRevision);
    return slice;
  }

  /// Returns the auth records of the pinned state, decoded by `decoder`. The result is cached, so
  /// all callers must pass the same decoder.
  public <T> T auth(Function<NavigableMap<ByteString, ByteString>, T> decoder) {
    checkOpen();
    return reporting(() -> pin.auth(decoder));
  }

  /// Returns whether the lease exists.
  public boolean hasLease(long leaseId) {
    checkOpen();
    return LeaseTable.get(view(), leaseId) != null;
  }

  /// Visits the keys attached to a lease, in key order.
  public void forEachAttached(long leaseId, Consumer<ByteString> visitor) {
    allAttached(
        leaseId,
        key -> {
          visitor.accept(key);
          return true;
        });
  }

  /// Returns whether all keys attached to the lease match `condition`.
  public boolean allAttached(long leaseId, Predicate<ByteString> condition) {
    checkOpen();
    return LeaseTable.allAttached(
        view(), leaseId, key -> condition.test(UnsafeByteOperations.unsafeWrap(key)));
  }

  /// Hashes the key-values that are live at `revision`; 0 or less selects the current revision. The
  /// hash is independent of compaction, and the scan is retried on a newer state if a concurrent
  /// compaction invalidates it (mvcc-H2). Throws [RevisionRefused], or
  /// [java.util.concurrent.CancellationException] if interrupted.
  public HashResult hashKv(long revision) {
    checkOpen();
    long fixed = revision <= 0 ? head() : revision;
    return store.hash(fixed, hash -> hash.ofPairs(fixed));
  }

  /// Like [#hashKv], but also covers the uncompacted events up to `revision`, so it depends on the
  /// compacted revision.
  public HashResult hashWithEvents(long revision) {
    checkOpen();
    long fixed = revision <= 0 ? head() : revision;
    return store.hash(fixed, hash -> hash.withEvents(fixed));
  }

  /// Hashes the entire store: keys, leases, auth and other replicated metadata. Never returns 0.
  public int hash() {
    checkOpen();
    return store.hash();
  }

  private KeySpace keysAt(long revision, Caching caching) {
    checkOpen();
    if (revision > 0) {
      checkReadable(revision);
    }
    return revision <= 0 || revision == head()
        ? headKeys(caching)
        : pin.pastKeys(Revision.endOf(revision), headKeys(caching));
  }

  private HeadKeys headKeys(Caching caching) {
    return limited == null ? pin.headKeys(caching) : pin.headKeys(limited);
  }

  private StateView view() {
    return limited == null ? pin.view() : limited;
  }

  private void checkReadable(long revision) {
    checkOpen();
    if (revision > head()) {
      throw RevisionRefused.future(revision, store.compactedRevision());
    }
    checkNotCompacted(revision);
  }

  void checkNotCompacted(long revision) {
    long compacted = store.compactedRevision();
    if (revision < compacted) {
      throw RevisionRefused.compacted(revision, compacted);
    }
  }

  /// Runs a read, attributing any missing history either to a concurrent compaction or to data
  /// loss.
  <T> T guarded(long revision, Supplier<T> body) {
    try {
      return reporting(body);
    } catch (HistoryGap gap) {
      checkNotCompacted(revision);
      throw lost(gap);
    }
  }

  /// Runs a read, failing the store if a row cannot be decoded. RocksDB errors are reported where
  /// they are caught, but the decoders have no reference to the database.
  <T> T reporting(Supplier<T> body) {
    try {
      return body.get();
    } catch (StorageFailure failure) {
      throw pin.database().failed(failure);
    }
  }

  /// Fails the store because uncompacted history is missing.
  StorageFailure lost(HistoryGap gap) {
    return pin.database().failed(StorageFailure.damaged("%s", String.valueOf(gap.getMessage())));
  }

  Pin pin() {
    checkOpen();
    return pin;
  }

  private void checkOpen() {
    Invariant.check(!closed, "the read transaction is closed");
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      pin.release();
      store.readClosed();
    }
  }
}
