package io.kvorum.server.service.kv;

import io.kvorum.lease.LeaseId;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.sort.ExternalSorter;
import io.kvorum.proto.etcd.LeaseLeasesResponse;
import io.kvorum.proto.etcd.LeaseStatus;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.auth.RequiredAccess.AccessType;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.pipeline.SpillDirectory.SortedFile;
import io.kvorum.server.response.Piece;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Lists all leases for `LeaseLeases`, and the keys of one for `LeaseTimeToLive`. There can be
/// millions, so each listing is treated like a range read: authorized, scheduled by cost, and sent
/// piece by piece. Thread-safe.
public final class StoredLeases {
  /// The heap that a lease takes while the response is being built.
  private static final int LEASE_HEAP_BYTES = 110;

  private static final Comparator<LeaseRecord> IN_GRANT_ORDER =
      Comparator.comparingLong(LeaseRecord::generation).thenComparingLong(LeaseRecord::id);

  private final ServiceContext context;

  public StoredLeases(ServiceContext context) {
    this.context = context;
  }

  /// Sends the IDs of all leases, oldest first, provided that the caller can read all their keys.
  public void sendAll(Reply<LeaseLeasesResponse> reply) {
    reply.send(
        read((txn, scope) -> first -> listAll(txn, scope)),
        LeaseLeasesResponse.getDefaultInstance());
  }

  private SegmentedMessage listAll(ReadTxn txn, ReadScope scope) {
    long count =
        txn.forEachLease(lease -> {
          scope.checkOpen().run();
          authorize(txn, lease.id());
        });
    var response =
        LeaseLeasesResponse.newBuilder().setHeader(context.headers().at(txn.currentRevision()));
    if (scope.sortSpace().tryHold(count * LEASE_HEAP_BYTES)) {
      txn.leases().stream()
          .sorted(IN_GRANT_ORDER)
          .forEach(lease -> response.addLeases(statusOf(lease)));
      return new SegmentedMessage(List.of(Segment.Fixed.of(response.build())), 0);
    }
    SortedFile leases =
        scope.sortSpace().sort(sorter -> addLeases(txn, sorter), false, Long.MAX_VALUE);
    return new SegmentedMessage(
        List.of(Segment.Fixed.of(response.build()), new Segment.InFile(leases)), 0);
  }

  private static LeaseStatus statusOf(LeaseRecord lease) {
    return LeaseStatus.newBuilder().setID(lease.id()).build();
  }

  /// Adds rows that sort [#IN_GRANT_ORDER]. Responses with one lease each add up to one with all.
  private static void addLeases(ReadTxn txn, ExternalSorter sorter) throws IOException {
    try {
      var unused =
          txn.forEachLease(lease -> {
            ByteBuffer key = ByteBuffer.allocate(2 * Long.BYTES);
            key.putLong(lease.generation() ^ Long.MIN_VALUE).putLong(lease.id() ^ Long.MIN_VALUE);
            var field = LeaseLeasesResponse.newBuilder().addLeases(statusOf(lease)).build();
            try {
              sorter.add(key.array(), field.toByteArray());
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  /// Adds the lease's keys to `response` and sends it, provided that the caller can read all of
  /// them. If the lease has since been revoked, the response reports that instead.
  public void sendWithKeys(LeaseTimeToLiveResponse response, Reply<LeaseTimeToLiveResponse> reply) {
    reply.send(read((txn, scope) -> first -> listKeys(txn, response, first)), response);
  }

  /// The keys are the last field, so they can be appended without ever being objects together.
  private SegmentedMessage listKeys(ReadTxn txn, LeaseTimeToLiveResponse response, Piece first) {
    long id = response.getID();
    authorize(txn, id);
    List<Segment> segments = new ArrayList<>();
    if (txn.hasLease(id)) {
      segments.add(Segment.Fixed.of(response));
      segments.addAll(LeaseKeysSegment.measure(txn, id, first));
    } else {
      segments.add(Segment.Fixed.of(response.toBuilder().setTTL(-1).clearGrantedTTL().build()));
    }
    return new SegmentedMessage(segments, 0);
  }

  private PinnedRead read(PinnedRead.Planner planner) {
    return PinnedRead.start(context, context.access()::pinUnchecked, planner);
  }

  private void authorize(ReadTxn txn, long leaseId) {
    var required = new RequiredAccess.Leases(AccessType.READ, List.of(new LeaseId(leaseId)));
    var rejection = context.access().authorize(txn, required);
    if (rejection.isPresent()) {
      throw GrpcErrors.toStatus(rejection.get()).asRuntimeException();
    }
  }
}
