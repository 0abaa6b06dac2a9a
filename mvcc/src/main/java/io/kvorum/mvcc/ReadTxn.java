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

/// Reads one pinned state; later writes are invisible. Used by one thread at a time, and closed by
/// the one that has opened it. It must be closed soon, because it keeps an old state of the
/// database readable.
///
/// Revisions below the published compacted revision are refused. A read that a compaction overtakes
/// is refused, too, and never gives a wrong answer (mvcc-R1, mvcc-R2).
public final class ReadTxn implements AutoCloseable {
  private final MvccStore store;
  private final Pin pin;
  private @Nullable StateView limited; // null unless the reads have a limit
  private boolean closed;

  ReadTxn(MvccStore store, Pin pin) {
    this.store = store;
    this.pin = pin;
  }

  /// Limits the work of the following reads of keys and leases, taken together. They throw
  /// [ReadLimit.Exceeded] when they need more.
  public void limitTo(ReadLimit limit) {
    limited = pin.view().limitedTo(limit);
  }

  public void removeLimit() {
    limited = null;
  }

  /// The newest revision of the pinned state.
  public long head() {
    return pin.state().head();
  }

  /// The compacted revision that is published now. It may be newer than the pinned state.
  public long compacted() {
    return store.compactedRevision();
  }

  /// The keys at `revision`. 0 or less means the head of the pinned state, which is never refused.
  /// Throws [RevisionRefused].
  public ReadPoint at(long revision) {
    checkOpen();
    if (revision > 0) {
      checkReadable(revision);
    }
    return new ReadPoint(this, caching -> keysAt(revision, caching), revision);
  }

  /// The keys as they were right before a change. This may be between two changes of one revision.
  /// Throws [RevisionRefused].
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

  /// The number of live keys in `range` at `revision`; see [#at].
  public long count(KeyRange range, long revision) {
    return at(revision).count(range);
  }

  /// Reads a range in key order, in chunks, at a revision that is fixed now; 0 or less means the
  /// head. The cursor can be used after this transaction is closed, and pins nothing between
  /// chunks: each chunk reads the same revision from the newest state (spec/mvcc.md §5). A slow
  /// consumer therefore costs nothing, but is refused once a compaction has passed its revision.
  /// Throws [RevisionRefused].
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

  /// The changes from `fromRevision` on, in whole revisions: at most `maxRows` rows and about
  /// `maxBytes` bytes, but at least one revision. Empty above the head, and where the next revision
  /// is too large for a slice. Throws [RevisionRefused] if `fromRevision` is below the compacted
  /// revision; the events *of* that revision are kept.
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

  /// Returns what `decoder` makes of the auth records of the pinned state. It is called only for
  /// the first reader of these records, and every caller must pass the same decoder.
  public <T> T auth(Function<NavigableMap<ByteString, ByteString>, T> decoder) {
    checkOpen();
    return reporting(() -> pin.auth(decoder));
  }

  /// Whether the lease exists.
  public boolean hasLease(long leaseId) {
    checkOpen();
    return LeaseTable.get(view(), leaseId) != null;
  }

  /// Visits the keys that are attached to a lease, in key order.
  public void forEachAttached(long leaseId, Consumer<ByteString> visitor) {
    allAttached(
        leaseId,
        key -> {
          visitor.accept(key);
          return true;
        });
  }

  /// Whether `condition` holds for every key that is attached to a lease.
  public boolean allAttached(long leaseId, Predicate<ByteString> condition) {
    checkOpen();
    return LeaseTable.allAttached(
        view(), leaseId, key -> condition.test(UnsafeByteOperations.unsafeWrap(key)));
  }

  /// The hash of the pairs that are live at `revision`; 0 or less means the head. Compactions do
  /// not change it. If one overtakes the scan, the scan is repeated on a newer pin (mvcc-H2).
  /// Throws [RevisionRefused], or [java.util.concurrent.CancellationException] if its thread is
  /// interrupted.
  public HashResult hashKv(long revision) {
    checkOpen();
    long fixed = revision <= 0 ? head() : revision;
    return store.hash(fixed, hash -> hash.ofPairs(fixed));
  }

  /// Like [#hashKv], but includes the events up to `revision` that can still be read. It therefore
  /// depends on the compacted revision.
  public HashResult hashWithEvents(long revision) {
    checkOpen();
    long fixed = revision <= 0 ? head() : revision;
    return store.hash(fixed, hash -> hash.withEvents(fixed));
  }

  /// The hash of the whole store: keys, leases, auth and other replicated facts; never 0.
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

  /// Runs a read. If history is missing, finds out whether a compaction has overtaken the read or
  /// the disk has lost data.
  <T> T guarded(long revision, Supplier<T> body) {
    try {
      return reporting(body);
    } catch (HistoryGap gap) {
      checkNotCompacted(revision);
      throw lost(gap);
    }
  }

  /// Runs a read, and fails the store if a row cannot be decoded. RocksDB's own errors are reported
  /// where they are caught, but the decoders do not know the database.
  <T> T reporting(Supplier<T> body) {
    try {
      return body.get();
    } catch (StorageFailure failure) {
      throw pin.database().failed(failure);
    }
  }

  /// Fails the store because history is missing that no compaction has removed.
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
