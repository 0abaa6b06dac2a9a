package io.kvorum.mvcc.watch;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.ChangeSet;
import io.kvorum.mvcc.HistoryEvent;
import io.kvorum.mvcc.HistoryEvent.PrevKvMode;
import io.kvorum.mvcc.HistorySlice;
import io.kvorum.mvcc.RangeSet;
import io.kvorum.mvcc.Revision;
import io.kvorum.mvcc.StoredKeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Predicate;

/// A reference history that keeps every revision in a list.
final class SimulatedHistory implements HistorySource {
  private final List<ChangeSet> revisions = new ArrayList<>();
  private final Map<String, StoredKeyValue> live = new TreeMap<>();
  private final int maxChanges;
  private long compacted = -1;
  private int readCount;
  private int eventCount;
  private int totalOpens;

  SimulatedHistory() {
    this(Integer.MAX_VALUE);
  }

  /// Creates a history that treats revisions with more than `maxChanges` changes as large.
  SimulatedHistory(int maxChanges) {
    this.maxChanges = maxChanges;
  }

  /// One operation of a revision.
  record Op(String key, Optional<String> value) {
    static Op put(String key, String value) {
      return new Op(key, Optional.of(value));
    }

    static Op delete(String key) {
      return new Op(key, Optional.empty());
    }
  }

  /// Applies the operations as one revision. Deletes of absent keys change nothing.
  Optional<ChangeSet> write(List<Op> ops) {
    Map<String, StoredKeyValue> before = Map.copyOf(live);
    List<Change> changes = new ArrayList<>();
    long revision = currentRevision() + 1;
    for (Op op : ops) {
      Optional<StoredKeyValue> previous = Optional.ofNullable(before.get(op.key()));
      ByteString key = ByteString.copyFromUtf8(op.key());
      StoredKeyValue old = live.get(op.key());
      if (op.value().isPresent()) {
        StoredKeyValue pair =
            new StoredKeyValue(
                key,
                ByteString.copyFromUtf8(op.value().get()),
                old == null ? revision : old.createRevision(),
                revision,
                old == null ? 1 : old.version() + 1,
                0);
        live.put(op.key(), pair);
        changes.add(new Change(Change.Kind.PUT, pair, previous));
      } else if (old != null) {
        live.remove(op.key());
        StoredKeyValue tombstone = new StoredKeyValue(key, ByteString.EMPTY, 0, revision, 0, 0);
        changes.add(new Change(Change.Kind.DELETE, tombstone, previous));
      }
    }
    if (changes.isEmpty()) {
      return Optional.empty();
    }
    ChangeSet set = new ChangeSet(revision, changes);
    revisions.add(set);
    return Optional.of(set);
  }

  void compact(long revision) {
    compacted = revision;
  }

  /// Drops the previous key-values at the compacted revision, as the store does with large ones.
  void stripPrevKvs() {
    List<Change> stripped =
        at(compacted).changes().stream()
            .map(change -> new Change(change.kind(), change.keyValue(), Optional.empty()))
            .toList();
    revisions.set((int) compacted - 2, new ChangeSet(compacted, stripped));
  }

  long compactedRevision() {
    return compacted;
  }

  ChangeSet at(long revision) {
    return revisions.get((int) revision - 2);
  }

  /// The number of slices that were read.
  int readCount() {
    return readCount;
  }

  /// The number of events in those slices.
  int eventCount() {
    return eventCount;
  }

  @Override
  public long currentRevision() {
    return revisions.size() + 1L;
  }

  @Override
  public ReadResult read(RangeSet keys, long from, int maxEvents, long maxBytes) {
    readCount++;
    if (from < compacted) {
      return new ReadResult.Compacted(compacted);
    }
    List<ChangeSet> slice = new ArrayList<>();
    int events = 0;
    long revision = from;
    for (; revision <= currentRevision() && events < maxEvents; revision++) {
      if (at(revision).changes().size() > maxChanges) {
        break;
      }
      List<Change> changes =
          at(revision).changes().stream().filter(it -> keys.contains(it.keyValue().key())).toList();
      if (!changes.isEmpty()) {
        slice.add(new ChangeSet(revision, changes));
      }
      events += changes.size();
    }
    eventCount += events;
    return new ReadResult.Read(new HistorySlice(slice, revision));
  }

  @Override
  public OptionalLong forEachEvent(
      Revision from, long last, PrevKvMode prevKvMode, Predicate<HistoryEvent> visitor) {
    if (from.main() < compacted) {
      return OptionalLong.of(compacted);
    }
    totalOpens++;
    int sub = from.sub();
    for (long main = from.main(); main <= last; main++, sub = 0) {
      for (List<Change> changes = at(main).changes(); sub < changes.size(); sub++) {
        Change change = changes.get(sub);
        if (!visitor.test(
            new HistoryEvent(
                new Revision(main, sub), change.keyValue().key(), change.kind(), () -> change))) {
          return OptionalLong.empty();
        }
      }
    }
    return OptionalLong.empty();
  }

  @Override
  public long retainedRevision() {
    return compacted;
  }

  /// How often events were read from a position.
  int totalOpens() {
    return totalOpens;
  }
}
