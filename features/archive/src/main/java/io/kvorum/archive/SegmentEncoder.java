package io.kvorum.archive;

import com.google.protobuf.ByteString;
import io.kvorum.archive.proto.SegmentRecord;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.rocks.RevisionMetadata;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.replica.kv.RangeConverter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/// Encodes one segment: what has changed in a store since the previous segment (spec/archive.md
/// §2). Not thread-safe.
///
/// A segment has a header, the events of each revision, and finally a *state* record. The state has
/// what the history of keys does not record: leases, users, roles, and the compacted revision. The
/// store knows only their current values, so the state is computed by comparing those with the
/// previous segment's, and only a segment that reaches the store's current revision can have one.
final class SegmentEncoder {
  static final int VERSION = 1;

  /// A segment ends with the first revision that takes it to this size. The limit splits the
  /// backlog after an outage into uploads that succeed or fail separately. A much larger one would
  /// make each retry expensive, and a much smaller one would multiply the objects to list and
  /// download.
  static final long MAX_SEGMENT_BYTES = 32L << 20;

  /// A revision that exceeds this size continues in another record. A record is held in memory, and
  /// one revision, such as the deletion of a large range, can be larger than the heap.
  private static final int MAX_RECORD_BYTES = 1 << 20;

  private final OutputStream out;
  private final ReadTxn txn;
  private SegmentRecord.Revision.Builder pending = SegmentRecord.Revision.newBuilder();
  private long pendingBytes;
  private long segmentBytes;
  private long revision;
  private long latestMillis;

  /// The leases, users, and roles as of the last state that was archived.
  ///
  /// @param hash the store's [ReadTxn#metadataHash]. While it stays the same, nothing has to be
  ///   compared
  /// @param leases the log index of each lease's grant, by ID. It changes if an ID is revoked and
  ///   granted again
  /// @param auth the store's rows for users and roles
  record Metadata(
      long hash, SortedMap<Long, Long> leases, NavigableMap<ByteString, ByteString> auth) {}

  SegmentEncoder(OutputStream out, ReadTxn txn) {
    this.out = out;
    this.txn = txn;
  }

  /// Writes the header, and then the revisions after `after` until the segment is full or has
  /// reached the current revision.
  ///
  /// @return the last revision that was written, or `after` if there was none
  /// @throws io.kvorum.mvcc.RevisionOutOfRangeException if the store no longer has those revisions
  long writeRevisions(String incarnation, long after) throws IOException {
    var header =
        SegmentRecord.Header.newBuilder()
            .setVersion(VERSION)
            .setIncarnation(incarnation)
            .setAfterRevision(after);
    write(SegmentRecord.newBuilder().setHeader(header));
    revision = after;
    try {
      txn.forEachChange(after, this::add);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    flush();
    return revision;
  }

  /// Returns the latest time of the revisions that have been written, or 0.
  long latestMillis() {
    return latestMillis;
  }

  /// Adds a change to the pending record. Returns false, without adding it, if it begins a revision
  /// and the segment is full.
  private boolean add(Change change, Optional<RevisionMetadata> metadata) {
    try {
      if (change.keyValue().modRevision() > revision) {
        flush();
        if (segmentBytes >= MAX_SEGMENT_BYTES) {
          return false;
        }
        revision = change.keyValue().modRevision();
        latestMillis =
            Math.max(latestMillis, metadata.map(RevisionMetadata::timeMillis).orElse(0L));
        metadata.ifPresent(it ->
            pending
                .setTimeMillis(it.timeMillis())
                .setUser(it.user())
                .setCause(SegmentRecord.Revision.Cause.valueOf(it.cause().name())));
      } else if (pendingBytes >= MAX_RECORD_BYTES) {
        SegmentRecord.Revision.Builder rest = pending.clone().clearEvents();
        pending.setMore(true);
        flush();
        pending = rest;
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Event event =
        Event.newBuilder()
            .setType(
                change.kind() == Change.Kind.PUT ? Event.EventType.PUT : Event.EventType.DELETE)
            .setKv(RangeConverter.toProto(change.keyValue()))
            .build();
    pending.addEvents(event);
    pendingBytes += event.getSerializedSize();
    return true;
  }

  private void flush() throws IOException {
    if (pending.getEventsCount() > 0) {
      write(SegmentRecord.newBuilder().setRevision(pending));
      segmentBytes += pendingBytes;
    }
    pending = SegmentRecord.Revision.newBuilder();
    pendingBytes = 0;
  }

  /// Writes the state record. Call it only if the segment has reached the current revision.
  ///
  /// @param previous the result of the previous segment's call, or empty to write all leases and
  ///   users instead of the differences
  Metadata writeState(Optional<Metadata> previous) throws IOException {
    SegmentRecord.State.Builder state =
        SegmentRecord.State.newBuilder()
            .setAppliedIndex(txn.appliedIndex())
            .setCompactRevision(Math.min(txn.compactedRevision(), txn.currentRevision()))
            .setLiveHash(txn.liveHash());
    Metadata current =
        previous
            .filter(it -> it.hash() == txn.metadataHash())
            .orElseGet(() -> addChanges(previous, state));
    write(SegmentRecord.newBuilder().setState(state));
    return current;
  }

  private Metadata addChanges(Optional<Metadata> previous, SegmentRecord.State.Builder state) {
    SortedMap<Long, Long> before = previous.map(Metadata::leases).orElseGet(TreeMap::new);
    SortedMap<Long, Long> leases = new TreeMap<>();
    for (LeaseRecord lease : txn.leases()) {
      leases.put(lease.id(), lease.generation());
      if (!Objects.equals(before.get(lease.id()), lease.generation())) {
        state.addGrantedBuilder().setId(lease.id()).setTtlSeconds(lease.ttlSeconds());
      }
    }
    before.keySet().stream().filter(id -> !leases.containsKey(id)).forEach(state::addRevoked);
    state.setHasAllLeases(previous.isEmpty());

    NavigableMap<ByteString, ByteString> auth = txn.authRecords();
    if (previous.isEmpty() || !previous.get().auth().equals(auth)) {
      state.setHasAuth(true);
      auth.forEach((key, value) -> state.addAuthRowsBuilder().setKey(key).setValue(value));
    }
    return new Metadata(txn.metadataHash(), leases, auth);
  }

  /// Returns whether any lease, user, or role differs from `previous`. A different hash is not
  /// enough to tell, because the hash also covers the leases' remaining TTLs. Those are not
  /// archived, and even an idle cluster keeps checkpointing them.
  static boolean hasChanged(ReadTxn txn, Metadata previous) {
    if (previous.hash() == txn.metadataHash()) {
      return false;
    }
    List<LeaseRecord> leases = txn.leases();
    return leases.size() != previous.leases().size()
        || leases.stream()
            .anyMatch(
                lease -> !Objects.equals(previous.leases().get(lease.id()), lease.generation()))
        || !previous.auth().equals(txn.authRecords());
  }

  private void write(SegmentRecord.Builder record) throws IOException {
    record.build().writeDelimitedTo(out);
  }
}
