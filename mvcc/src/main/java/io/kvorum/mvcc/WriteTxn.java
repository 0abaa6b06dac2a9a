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

/// The changes of one command. All of them get the same main revision, and keep the order in which
/// they are made.
///
/// Reads see all earlier changes, including those of this command. Owned by the thread `apply`. It
/// must be ended exactly once, before the [ApplyBatch] can continue.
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

  /// Reads a range. Revision 0 includes this command's own changes. An explicit revision is read
  /// from the past and never includes them, even if it is the head (spec/mvcc.md §4). A negative
  /// revision is compared as it is, and then means the newest one (a quirk of the API inside
  /// transactions).
  ///
  /// Throws [RevisionRefused] for a revision that is compacted, or above the head before this
  /// command.
  public RangeResult range(RangeQuery query, long atRevision) {
    Revision end = rangeEnd(atRevision);
    KeySpace space = atRevision <= 0 ? batch.headKeys() : batch.pastKeys(end, nextRevision());
    return batch.read(() -> RangeReader.read(space, query));
  }

  /// Reads the newest keys of a range in chunks, including this command's own changes.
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

  /// The first change that [#range] at this revision does not see now. After the batch is
  /// committed, a read [ReadTxn#before] this change gives the same answer. Throws as [#range] does.
  public Revision rangeEnd(long atRevision) {
    checkOpen();
    if (atRevision != 0) {
      batch.checkReadable(atRevision);
    }
    return atRevision <= 0 ? nextRevision() : Revision.endOf(atRevision);
  }

  /// The live pair of a key, including this command's own changes.
  public Optional<KeyValue> get(ByteString key) {
    checkOpen();
    StoredRecord live = keys.live(key);
    return live == null ? Optional.empty() : Optional.of(KeyValue.of(key, live));
  }

  /// The main revision of this command's changes.
  public long revision() {
    return revision;
  }

  public boolean hasChanges() {
    return changes > 0;
  }

  /// Puts a key and attaches it to `lease`, or to no lease if that is 0. Returns the live pair that
  /// it has replaced.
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

  /// Deletes the live keys of a range, ascending. `withPrevious` asks for the removed pairs.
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

  /// Deletes the keys attached to a lease, ascending.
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

  /// Ends the command. Returns the head, which is a new one if the command has changed anything.
  public long end() {
    checkOpen();
    ended = true;
    return batch.ended(revision, changes);
  }

  private void checkOpen() {
    Invariant.check(!ended, "the transaction of revision %d has ended", revision);
  }
}
