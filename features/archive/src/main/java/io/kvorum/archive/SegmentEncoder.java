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

/// Encodes what has changed in a store since the previous segment (spec/archive.md §2). Not
/// thread-safe.
final class SegmentEncoder {
  static final int VERSION = 1;

  /// A segment ends with the first revision that takes it past this size.
  private static final long MAX_SEGMENT_BYTES = 32L << 20;

  private static final int MAX_RECORD_BYTES = 1 << 20;

  private final OutputStream out;
  private final ReadTxn txn;
  private SegmentRecord.Revision.Builder pending = SegmentRecord.Revision.newBuilder();
  private long pendingBytes;
  private long segmentBytes;
  private long revision;
  private long latestMillis;

  /// The leases and users as of the last state that was archived.
  ///
  /// @param hash changes with them
  /// @param leases each one's generation, by ID
  record Metadata(
      long hash, SortedMap<Long, Long> leases, NavigableMap<ByteString, ByteString> auth) {}

  SegmentEncoder(OutputStream out, ReadTxn txn) {
    this.out = out;
    this.txn = txn;
  }

  /// Writes the header and the revisions after `after`, and returns the last of them.
  ///
  /// @throws io.kvorum.mvcc.RevisionOutOfRangeException if they are no longer retained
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
        metadata.ifPresent(
            it ->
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

  /// Writes the state, which is valid only if the segment has reached the current revision.
  ///
  /// @param previous empty to write all leases and users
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

  /// Returns whether a state would have any lease or user that differs from `previous`. The hash
  /// also changes with the leases' checkpoints, which an idle cluster keeps writing.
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
