package io.kvorum.chain;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/// What a store must contain: a full copy of the keys at every revision, the events that led to it,
/// and the current leases, users and roles. It shares no code with the server.
final class StoreModel {
  /// A user's password and sorted roles.
  record User(String password, List<String> roles) {}

  /// A put, or a delete if there is no value.
  record Write(ByteString key, Optional<ByteString> value, long lease) {
    static Write delete(ByteString key) {
      return new Write(key, Optional.empty(), 0);
    }
  }

  /// The TTL in seconds of each lease, by ID.
  final NavigableMap<Long, Long> leases = new TreeMap<>();

  final NavigableMap<String, User> users = new TreeMap<>();

  /// The permissions of each role, sorted by key.
  final NavigableMap<String, List<Permission>> roles = new TreeMap<>();

  boolean isAuthEnabled;

  /// The oldest revision that clients can read. It is 1 before the first compaction.
  long compacted = 1;

  /// The last revision that may lack a time, or that a purge has reached. The undo window need not
  /// extend further back, unless the revision is not compacted.
  long undoLimit = 1;

  private final NavigableMap<Long, NavigableMap<ByteString, KeyValue>> states = new TreeMap<>();
  private final NavigableMap<Long, List<Event>> events = new TreeMap<>();

  /// Creates the model of a new store.
  StoreModel() {
    this(1, List.of(), List.of());
  }

  /// Creates the model of a store that is compacted at its current revision.
  StoreModel(long revision, List<KeyValue> keys, List<Event> eventsAtRevision) {
    NavigableMap<ByteString, KeyValue> state =
        new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    keys.forEach(kv -> state.put(kv.getKey(), kv));
    states.put(revision, state);
    events.put(revision, eventsAtRevision);
    compacted = revision;
  }

  StoreModel copy() {
    StoreModel copy = new StoreModel();
    copy.states.clear();
    copy.states.putAll(states);
    copy.events.clear();
    copy.events.putAll(events);
    copy.leases.putAll(leases);
    copy.users.putAll(users);
    copy.roles.putAll(roles);
    copy.isAuthEnabled = isAuthEnabled;
    copy.compacted = compacted;
    copy.undoLimit = undoLimit;
    return copy;
  }

  long revision() {
    return states.lastKey();
  }

  /// Returns the oldest revision that undo and rollback must be able to read.
  long oldestUndoable() {
    return Math.min(compacted, undoLimit);
  }

  /// Returns the revisions from [#oldestUndoable] on, without those that a bump has skipped.
  List<Long> undoableRevisions() {
    return List.copyOf(states.tailMap(oldestUndoable()).keySet());
  }

  /// Returns the events of all revisions after `revision`.
  Stream<Event> eventsAfter(long revision) {
    return events.tailMap(revision, false).values().stream().flatMap(List::stream);
  }

  NavigableMap<ByteString, KeyValue> keys() {
    return keysAt(revision());
  }

  NavigableMap<ByteString, KeyValue> keysAt(long revision) {
    return requireNonNull(states.floorEntry(revision)).getValue();
  }

  List<ByteString> keysOf(long lease) {
    return keys().values().stream()
        .filter(kv -> kv.getLease() == lease)
        .map(KeyValue::getKey)
        .toList();
  }

  /// Returns what a watch from the compacted revision delivers. The events at that revision have no
  /// previous key-values.
  List<Event> keptEvents() {
    List<Event> kept = new ArrayList<>();
    for (Map.Entry<Long, List<Event>> revision : events.tailMap(compacted).entrySet()) {
      for (Event event : revision.getValue()) {
        kept.add(revision.getKey() == compacted ? event.toBuilder().clearPrevKv().build() : event);
      }
    }
    return kept;
  }

  /// Applies writes to distinct keys as one revision, unless none of them changes anything.
  void apply(List<Write> writes) {
    long next = revision() + 1;
    NavigableMap<ByteString, KeyValue> state = new TreeMap<>(keys());
    List<Event> changes = new ArrayList<>();
    for (Write write : writes) {
      KeyValue previous = state.remove(write.key());
      Event.Builder event = Event.newBuilder();
      KeyValue.Builder kv = event.getKvBuilder().setKey(write.key()).setModRevision(next);
      if (previous != null) {
        event.setPrevKv(previous);
      }
      if (write.value().isPresent()) {
        kv.setValue(write.value().get())
            .setLease(write.lease())
            .setCreateRevision(previous == null ? next : previous.getCreateRevision())
            .setVersion(previous == null ? 1 : previous.getVersion() + 1);
        state.put(write.key(), kv.build());
        changes.add(event.build());
      } else if (previous != null) {
        changes.add(event.setType(Event.EventType.DELETE).build());
      }
    }
    if (!changes.isEmpty()) {
      states.put(next, state);
      events.put(next, changes);
    }
  }

  /// Forgets the revisions after `revision`.
  void rewindTo(long revision) {
    states.tailMap(revision, false).clear();
    events.tailMap(revision, false).clear();
  }

  /// Moves the current keys to a later revision, which has no events, and compacts there.
  void bumpTo(long revision) {
    states.put(revision, keys());
    events.put(revision, List.of());
    compacted = revision;
  }

  /// Records that the undo window may now start at the compacted revision.
  void forgetUndoWindow() {
    undoLimit = revision();
  }
}
