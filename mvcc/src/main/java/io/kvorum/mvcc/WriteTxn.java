package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import io.kvorum.invariant.Invariant;
import io.kvorum.mvcc.LiveKeySlices.LiveKey;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The write transaction for one command. Its changes share a main revision and are ordered as they
/// were made.
///
/// Reads see all earlier writes, including the transaction's own. Confined to the `apply` thread.
/// [#end] must be called exactly once before the [ApplyBatch] can continue.
public final class WriteTxn {
  private final ApplyBatch batch;
  private final KeyChanges keys;
  private final long revision;
  private int changes;
  private boolean ended;

  WriteTxn(ApplyBatch batch, KeyChanges keys, long revision) {
    this.batch = batch;
    this.keys = keys;
    this.revision = revision;
  }

  /// Reads a range. Revision 0 includes this transaction's own writes. An explicit revision is a
  /// historical read and never includes them, even if it is the current revision (spec/mvcc.md §4).
  /// A negative revision is range-checked as is and then treated as the latest (an etcd quirk
  /// inside transactions).
  ///
  /// Throws [RevisionRefused] if the revision is compacted or exceeds the revision at the start of
  /// this transaction.
  public RangeResult range(RangeQuery query, long atRevision) {
    Revision end = rangeEnd(atRevision);
    KeySpace space = atRevision <= 0 ? batch.headKeys() : batch.pastKeys(end, nextRevision());
    return batch.read(() -> RangeReader.read(space, query));
  }

  /// Streams the current keys in a range, including this transaction's own writes.
  public RangeCursor cursor(RangeQuery query) {
    return new RangeCursor(
        query,
        new RangeCursor.Source() {
          @Override
          public <T> T reading(Caching caching, Function<KeySpace, T> body) {
            checkOpen();
            return batch.read(() -> body.apply(batch.headKeys()));
          }
        });
  }

  /// Returns the first change that is currently invisible to [#range] at this revision. Once the
  /// batch is committed, passing it to [ReadTxn#before] reproduces the same result. Throws like
  /// [#range].
  public Revision rangeEnd(long atRevision) {
    checkOpen();
    if (atRevision != 0) {
      batch.checkReadable(atRevision);
    }
    return atRevision <= 0 ? nextRevision() : Revision.endOf(atRevision);
  }

  /// Returns a key's live key-value, including this transaction's own writes.
  public Optional<KeyValue> get(ByteString key) {
    checkOpen();
    StoredRecord live = keys.live(key);
    return live == null ? Optional.empty() : Optional.of(KeyValue.of(key, live));
  }

  /// Returns the main revision of this transaction's changes.
  public long revision() {
    return revision;
  }

  public boolean hasChanges() {
    return changes > 0;
  }

  /// Puts a key and attaches it to `lease`, or to none if that is 0. Returns the previous
  /// key-value, if any.
  public Optional<KeyValue> put(ByteString key, ByteString value, long lease) {
    checkOpen();
    byte[] own = key.toByteArray();
    KeyChanges.Put put = keys.put(own, value, lease, nextRevision());
    note(keys.changeOf(own, put));
    StoredRecord before = put.predecessor();
    return before != null && before.isLive()
        ? Optional.of(KeyValue.of(key, before))
        : Optional.empty();
  }

  /// Deletes the live keys in a range, in ascending order. The result includes the deleted
  /// key-values if `withPrevious` is set.
  public DeleteResult deleteRange(KeyRange range, boolean withPrevious) {
    checkOpen();
    List<KeyValue> previous = new ArrayList<>();
    int before = changes;
    if (range.isSingleKey()) {
      StoredRecord live = keys.live(range.start());
      if (live != null) {
        delete(new LiveKey(range.startBytes(), live), withPrevious ? previous : null);
      }
    } else if (!range.isEmpty()) {
      deleteAll(LiveKeySlices.of(range), withPrevious ? previous : null);
    }
    return new DeleteResult(changes - before, previous);
  }

  /// Deletes the keys attached to a lease, in ascending order.
  public void deleteAttached(long lease) {
    checkOpen();
    deleteAll(LiveKeySlices.attachedTo(lease), null);
  }

  private void deleteAll(LiveKeySlices.Source source, @Nullable List<KeyValue> previous) {
    LiveKeySlices slices = batch.liveKeys(source);
    LiveKeySlices.Slice slice = slices.next();
    while (!slice.keys().isEmpty()) {
      slice.keys().forEach(key -> delete(key, previous));
      batch.pause();
      batch.emptied(slice.emptied());
      slice = slices.next();
    }
  }

  private void delete(LiveKey key, @Nullable List<KeyValue> previous) {
    note(keys.delete(key.key(), key.live(), nextRevision()));
    if (previous != null) {
      previous.add(KeyValue.of(key.key(), key.live()));
    }
  }

  private Revision nextRevision() {
    return new Revision(revision, changes);
  }

  private void note(Change change) {
    changes++;
    batch.changed(change);
  }

  /// Ends the transaction and returns the current revision, which has advanced if anything was
  /// modified.
  public long end() {
    checkOpen();
    ended = true;
    return batch.ended(revision, changes);
  }

  private void checkOpen() {
    Invariant.check(!ended, "the transaction of revision %d has ended", revision);
  }
}
