package io.kvorum.raft.log;

import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Persist;
import io.kvorum.raft.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;

/// An immutable list-based reference model of the log.
///
/// @param previous the ID before the first entry
record ModelLog(
    HardState hardState, SnapshotMetadata marker, EntryId previous, List<Entry> entries) {
  ModelLog {
    entries = List.copyOf(entries);
  }

  static ModelLog bootstrapped() {
    return new ModelLog(
        new HardState(new io.kvorum.raft.TermAndVote(1, java.util.Optional.empty()), 1),
        LogFixture.BOOTSTRAP_MARKER,
        LogFixture.BOOTSTRAP_MARKER.id(),
        List.of());
  }

  ModelLog apply(Persist command) {
    ModelLog next = this;
    if (command.snapshot().isPresent()) {
      next = next.withMarker(command.snapshot().get());
    }
    for (Entry entry : command.entries()) {
      next = next.with(entry);
    }
    return new ModelLog(
        command.hardState().orElse(next.hardState), next.marker, next.previous, next.entries);
  }

  EntryId last() {
    return entries.isEmpty() ? previous : entries.getLast().id();
  }

  long lastIndex() {
    return last().index();
  }

  /// The id at an index from `previous` to the last entry.
  EntryId idAt(long index) {
    return index == previous.index() ? previous : entries.get(position(index)).id();
  }

  /// The entries from `index` on.
  List<Entry> from(long index) {
    return entries.subList(position(index), entries.size());
  }

  private int position(long index) {
    return (int) (index - previous.index() - 1);
  }

  private ModelLog with(Entry entry) {
    List<Entry> retained = new ArrayList<>(entries.subList(0, position(entry.index())));
    retained.add(entry);
    return new ModelLog(hardState, marker, previous, retained);
  }

  private ModelLog withMarker(SnapshotMetadata next) {
    long index = next.id().index();
    boolean holds =
        index >= previous.index() && index <= lastIndex() && idAt(index).equals(next.id());
    return holds
        ? new ModelLog(hardState, next, previous, entries)
        : new ModelLog(hardState, next, next.id(), List.of());
  }
}
