package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.common.Invariant;
import io.kvorum.mvcc.HistoryEvent.PrevKvMode;
import io.kvorum.mvcc.rocks.HistoryEntry;
import io.kvorum.mvcc.rocks.HistoryGapException;
import io.kvorum.mvcc.rocks.HistoryIterator;
import io.kvorum.mvcc.rocks.HistoryTable;
import io.kvorum.mvcc.rocks.KeyUsage;
import io.kvorum.mvcc.rocks.LeaseTable;
import io.kvorum.mvcc.rocks.ReadLimit;
import io.kvorum.mvcc.rocks.ReverseHistoryIterator;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.mvcc.rocks.RowCursor;
import io.kvorum.mvcc.rocks.SkippedRevisions;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiPredicate;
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
  private final PinnedState pinnedState;
  private @Nullable StateView limitedView; // null if reads are unlimited
  private boolean isUndoWindowHidden;
  private boolean closed;

  ReadTxn(MvccStore store, PinnedState pinnedState) {
    this.store = store;
    this.pinnedState = pinnedState;
  }

  /// Caps the total work of subsequent key and lease reads, which throw
  /// [ReadLimit.ExceededException] once the limit is exceeded.
  public void setLimit(ReadLimit limit) {
    limitedView = pinnedState.view().withLimit(limit);
  }

  public void clearLimit() {
    limitedView = null;
  }

  /// Returns the current revision of the pinned state.
  public long currentRevision() {
    return pinnedState.state().currentRevision();
  }

  /// Returns whether the pinned state is in the middle of a [StoreRebase], and thus lacks keys.
  public boolean isRebasing() {
    return pinnedState.isRebasing();
  }

  /// Returns the latest published compacted revision, which can be newer than the pinned state.
  public long compactedRevision() {
    return store.compactedRevision();
  }

  /// Returns the latest published start of the [UndoWindow], which can be newer than the pinned
  /// state. Only versions, metadata and events can be read between it and the compacted revision.
  public long retainedRevision() {
    return isUndoWindowHidden ? store.compactedRevision() : store.retainedRevision();
  }

  /// Makes subsequent reads behave as if the store had no [UndoWindow].
  public void hideUndoWindow() {
    isUndoWindowHidden = true;
  }

  /// Returns a view at `revision`. A value of 0 or less selects the current revision of the pinned
  /// state, which is always readable. Throws [RevisionOutOfRangeException] if the revision has been
  /// compacted or is in the future.
  public ReadView at(long revision) {
    checkOpen();
    if (revision > 0) {
      checkReadable(revision);
    }
    return new ReadView(this, cachePolicy -> keysAt(revision, cachePolicy), revision);
  }

  /// Returns a view of the state just before `change`, which can fall in the middle of a main
  /// revision. Throws [RevisionOutOfRangeException] if the revision has been compacted.
  public ReadView before(Revision change) {
    checkOpen();
    checkNotCompacted(change.main());
    boolean isCurrent = change.main() > currentRevision();
    return new ReadView(
        this,
        cachePolicy ->
            isCurrent
                ? currentKeys(cachePolicy)
                : pinnedState.historicalKeys(change, currentKeys(cachePolicy)),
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

  /// Returns the size of a key's current value without loading it, or 0 if the key does not exist.
  public int valueSize(ByteString key) {
    checkOpen();
    return runReportingFailures(() ->
        currentKeys(CachePolicy.FILL)
            .get(key.toByteArray())
            .map(StoredRecord::valueSize)
            .orElse(0));
  }

  /// Returns the number and size of the live keys in `range`, at the current revision. Scans at
  /// most two blocks of keys (mvcc-N2).
  public KeyUsage usage(KeyRange range) {
    return range.isEmpty() ? KeyUsage.ZERO : measure(range, cursor -> cursor.advancePast(range));
  }

  /// Measures the parts of a non-empty range at the current revision, with a cursor that is valid
  /// only while `body` runs.
  public <T> T measure(KeyRange range, Function<UsageCursor, T> body) {
    checkOpen();
    return runReportingFailures(
        () -> new UsageCursor(currentKeys(CachePolicy.FILL), range).run(body));
  }

  /// Returns the size that counts against the quota (decision 11).
  public long sizeBytes() {
    return pinnedState.state().logicalBytes();
  }

  /// Returns the part of [#sizeBytes] that consists of replaced versions.
  public long historyBytes() {
    return pinnedState.state().historyBytes();
  }

  /// Returns the earliest start at which the undo window takes at most `bytes`. Throws
  /// [RevisionOutOfRangeException] if the window moves meanwhile.
  public long undoWindowStartFor(long bytes) {
    checkOpen();
    StateRecord state = pinnedState.state();
    if (state.undoWindowBytes() <= bytes) {
      return state.retention().revision();
    }
    long target = state.compactedHistoryBytes() - bytes;
    return firstRevisionReaching(target, retainedRevision(), state.compactedRevision());
  }

  /// Returns the first revision in `[first, last]` by whose end this many bytes had been replaced,
  /// or else `last`.
  long firstRevisionReaching(long cumulativeBytes, long first, long last) {
    long low = Math.max(first, StateRecord.EMPTY.currentRevision() + 1);
    long high = last;
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (cumulativeBytesAt(middle) >= cumulativeBytes) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return high;
  }

  private long cumulativeBytesAt(long revision) {
    return lastUsedRevision(revision) <= StateRecord.EMPTY.currentRevision()
        ? 0
        : readRetained(revision, () -> lastEntry(revision)).cumulativeSize();
  }

  /// Estimates which changes have caused the [#historyBytes], in about the same time for any
  /// history. Throws [RevisionOutOfRangeException] if a concurrent compaction invalidates the
  /// search.
  public void sampleHistory(Consumer<HistorySample> visitor) {
    checkOpen();
    new HistorySampler(this, visitor).run();
  }

  /// Returns `revision`, or if a forced recovery has skipped it, the last one before the skip. Both
  /// have the same keys.
  public long lastUsedRevision(long revision) {
    return revision >= pinnedState.state().compactedRevision()
        ? revision
        : skippedRevisions().lastUsed(revision);
  }

  private SkippedRevisions skippedRevisions() {
    return runReportingFailures(() -> SkippedRevisions.read(pinnedState().view()));
  }

  HistoryEntry lastEntry(long revision) {
    long used = lastUsedRevision(revision);
    try (ReverseHistoryIterator entries =
        pinnedState.view().scanHistoryBackward(used, used + 1, 0)) {
      return Objects.requireNonNull(entries.next());
    }
  }

  /// Returns when, by whom and why `revision` was created. The result is empty for the initial
  /// revision and for revisions restored from a backup. A skipped revision has that of the [last
  /// used one][#lastUsedRevision]. Throws [RevisionOutOfRangeException] if the revision is no
  /// longer retained, or is in the future.
  public Optional<RevisionMetadata> metadata(long revision) {
    checkRetained(revision);
    long used = lastUsedRevision(revision);
    if (used <= StateRecord.EMPTY.currentRevision()) {
      return Optional.empty();
    }
    HistoryTable history = new HistoryTable(view());
    return readRetained(revision, () -> Optional.ofNullable(history.entry(used, 0).metadata()));
  }

  /// Returns the latest revision whose time precedes that of its predecessor, or 0 (mvcc-T1).
  public long timeDecreaseRevision() {
    return pinnedState.state().timeDecreaseRevision();
  }

  /// Streams a range in key order at a fixed revision; 0 or less selects the current revision. The
  /// cursor can outlive this transaction and pins nothing between chunks: each chunk reads the same
  /// revision from the latest state (spec/mvcc.md §5). A slow consumer therefore holds no
  /// resources, but fails once its revision is compacted. Throws [RevisionOutOfRangeException].
  public RangeCursor cursor(RangeQuery query, long revision) {
    if (revision > 0) {
      checkReadable(revision);
    }
    long readRevision = revision > 0 ? revision : currentRevision();
    MvccStore source = store;
    return new RangeCursor(
        query,
        new RangeCursor.Source() {
          @Override
          public <T> T withKeySpace(CachePolicy cachePolicy, Function<KeySpace, T> body) {
            try (ReadTxn txn = source.read()) {
              txn.checkReadable(readRevision);
              return txn.readChecked(
                  readRevision, () -> body.apply(txn.keysAt(readRevision, cachePolicy)));
            }
          }
        });
  }

  /// Reads the changes of `keys` in whole revisions starting at `fromRevision`, up to `maxRows`
  /// changes and about `maxBytes` bytes. It covers at least one revision, unless the first is in
  /// the future, or too large for a slice. Throws [RevisionOutOfRangeException] unless the events
  /// of `fromRevision` are [retained][#checkHasEvents].
  public HistorySlice history(RangeSet keys, long fromRevision, int maxRows, long maxBytes) {
    return readEvents(
        fromRevision,
        () ->
            new HistoryReader(view(), pinnedState.state(), keys)
                .readSlice(fromRevision, maxRows, maxBytes));
  }

  /// Visits the changes from `from` through `lastRevision`, until the visitor returns false. Unlike
  /// [#history], it can begin and end within a revision, and so read one of any size.
  public void forEachEvent(
      Revision from, long lastRevision, PrevKvMode prevKvMode, Predicate<HistoryEvent> visitor) {
    StateView view = pinnedState().view().withoutCacheFill();
    var unused =
        readEvents(
            from.main(), () -> HistoryReader.visit(view, from, lastRevision, prevKvMode, visitor));
  }

  private <T> T readEvents(long revision, Supplier<T> body) {
    checkHasEvents(revision);
    try {
      T result = runReportingFailures(body);
      checkHasEvents(revision);
      return result;
    } catch (HistoryGapException e) {
      checkHasEvents(revision);
      throw reportDataLoss(e);
    }
  }

  /// Watchers can read the undo window, but not across revisions that were skipped. The events at
  /// its start can have lost their previous key-values.
  private void checkHasEvents(long revision) {
    checkOpen();
    long compactedRevision = store.compactedRevision();
    if (revision < compactedRevision
        && (revision < retainedRevision() || revision <= skippedRevisions().latestEnd())) {
      throw RevisionOutOfRangeException.compacted(revision, compactedRevision);
    }
  }

  /// Visits the changes in the revisions after `after`, oldest first and without previous values,
  /// until the visitor returns false. It can read the undo window, and throws
  /// [RevisionOutOfRangeException] unless `after` is retained, and no later revision was skipped.
  ///
  /// @param visitor also receives the metadata of a revision with its first change, if there is any
  public void forEachChange(long after, BiPredicate<Change, Optional<RevisionMetadata>> visitor) {
    checkRetained(after);
    if (after < pinnedState.state().compactedRevision() && after < skippedRevisions().latestEnd()) {
      throw RevisionOutOfRangeException.compacted(after, skippedRevisions().latestEnd());
    }
    StateView view = pinnedState.view().withoutCacheFill();
    var unused =
        readRetained(
            after,
            () -> {
              try (HistoryIterator entries =
                  new HistoryTable(view).scan(after + 1, currentRevision())) {
                HistoryEntry entry = entries.next();
                while (entry != null
                    && visitor.test(
                        Change.load(view, entry.key(), entry.newRecord()),
                        Optional.ofNullable(entry.metadata()))) {
                  entry = entries.next();
                }
                return entry == null;
              }
            });
  }

  /// Returns the index of the last log entry that the pinned state includes.
  public long appliedIndex() {
    return pinnedState.state().appliedIndex();
  }

  /// Returns a hash of the live keys, in constant time (mvcc-H3).
  public long liveHash() {
    return pinnedState.state().liveHashSum();
  }

  /// Returns a hash that changes with the leases, the auth records and the metadata, in constant
  /// time.
  public long metadataHash() {
    return pinnedState.metadataHash();
  }

  /// Returns all leases.
  public List<LeaseRecord> leases() {
    return runReportingFailures(
        () -> LeaseTable.all(view()).stream().map(MvccStore::toLeaseRecord).toList());
  }

  /// Visits all leases without holding them in memory, and returns their number.
  public long forEachLease(Consumer<LeaseRecord> visitor) {
    return runReportingFailures(() -> {
      long count = 0;
      try (RowCursor rows = LeaseTable.rows(view())) {
        for (; rows.isValid(); rows.next(), count++) {
          visitor.accept(MvccStore.toLeaseRecord(LeaseTable.decodeRow(rows)));
        }
      }
      return count;
    });
  }

  /// Returns all auth records, without decoding them.
  public NavigableMap<ByteString, ByteString> authRecords() {
    return runReportingFailures(() -> DecodedAuth.readRecords(view()));
  }

  /// Returns a reader of individual versions, for one step of a long scan.
  public VersionReader versions() {
    return new VersionReader(this);
  }

  /// Returns the auth records of the pinned state, decoded by `decoder`. The result is cached, so
  /// all callers must pass the same decoder.
  public <T> T auth(Function<NavigableMap<ByteString, ByteString>, T> decoder) {
    checkOpen();
    return runReportingFailures(() -> pinnedState.auth(decoder));
  }

  /// Returns whether the lease exists.
  public boolean hasLease(long leaseId) {
    checkOpen();
    return LeaseTable.get(view(), leaseId) != null;
  }

  /// Returns whether all keys attached to the lease match `condition`.
  public boolean allAttachedKeysMatch(long leaseId, Predicate<ByteString> condition) {
    return allAttachedKeysMatch(leaseId, ByteString.EMPTY, condition);
  }

  /// Tests those that follow `after` in key order, or all if that is empty, until one does not
  /// match.
  public boolean allAttachedKeysMatch(
      long leaseId, ByteString after, Predicate<ByteString> condition) {
    checkOpen();
    return LeaseTable.allAttachedKeysMatch(
        view(),
        leaseId,
        after.isEmpty() ? null : after.toByteArray(),
        key -> condition.test(UnsafeByteOperations.unsafeWrap(key)));
  }

  /// Hashes the key-values that are live at `revision`; 0 or less selects the current revision. The
  /// hash is independent of compaction, and the scan is retried on a newer state if a concurrent
  /// compaction invalidates it (mvcc-H2). Throws [RevisionOutOfRangeException], or
  /// [java.util.concurrent.CancellationException] if interrupted.
  public HashResult hashKv(long revision) {
    checkOpen();
    return store.hashKv(revision <= 0 ? currentRevision() : revision);
  }

  /// Hashes the entire store: keys, leases, auth and other replicated metadata. Never returns 0.
  public int hash() {
    checkOpen();
    return store.hash();
  }

  private KeySpace keysAt(long revision, CachePolicy cachePolicy) {
    checkOpen();
    return revision <= 0 || revision == currentRevision()
        ? currentKeys(cachePolicy)
        : pinnedState.historicalKeys(Revision.endOf(revision), currentKeys(cachePolicy));
  }

  private CurrentKeySpace currentKeys(CachePolicy cachePolicy) {
    return limitedView == null
        ? pinnedState.currentKeys(cachePolicy)
        : pinnedState.currentKeys(limitedView);
  }

  private StateView view() {
    return limitedView == null ? pinnedState.view() : limitedView;
  }

  void checkReadable(long revision) {
    checkOpen();
    if (revision > currentRevision()) {
      throw RevisionOutOfRangeException.future(revision, store.compactedRevision());
    }
    checkNotCompacted(revision);
  }

  /// Like [#checkReadable], for a read that can use the undo window.
  void checkRetained(long revision) {
    checkOpen();
    if (revision > currentRevision()) {
      throw RevisionOutOfRangeException.future(revision, store.compactedRevision());
    }
    long retainedRevision = retainedRevision();
    if (revision < retainedRevision) {
      throw RevisionOutOfRangeException.compacted(revision, retainedRevision);
    }
  }

  /// Like [#readChecked], for a read that can use the undo window.
  <T> T readRetained(long revision, Supplier<T> body) {
    try {
      return runReportingFailures(body);
    } catch (HistoryGapException e) {
      checkRetained(revision);
      throw reportDataLoss(e);
    }
  }

  void checkNotCompacted(long revision) {
    long compactedRevision = store.compactedRevision();
    if (revision < compactedRevision) {
      throw RevisionOutOfRangeException.compacted(revision, compactedRevision);
    }
  }

  /// Runs a read, attributing any missing history either to a concurrent compaction or to data
  /// loss.
  <T> T readChecked(long revision, Supplier<T> body) {
    try {
      return runReportingFailures(body);
    } catch (HistoryGapException e) {
      checkNotCompacted(revision);
      throw reportDataLoss(e);
    }
  }

  /// Runs a read and marks the store as failed if a row cannot be decoded. RocksDB errors are
  /// reported where they are caught, but the decoders have no reference to the database.
  <T> T runReportingFailures(Supplier<T> body) {
    try {
      return body.get();
    } catch (StorageException failure) {
      throw pinnedState.database().reportFailure(failure);
    }
  }

  /// Marks the store as failed because uncompacted history is missing.
  StorageException reportDataLoss(HistoryGapException e) {
    return pinnedState
        .database()
        .reportFailure(StorageException.corruption("%s", String.valueOf(e.getMessage())));
  }

  PinnedState pinnedState() {
    checkOpen();
    return pinnedState;
  }

  private void checkOpen() {
    Invariant.check(!closed, "the read transaction is closed");
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      pinnedState.release();
      store.onReadClosed();
    }
  }
}
