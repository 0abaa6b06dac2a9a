package io.kvorum.server.service.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.kvorum.lease.LeaseId;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.proto.etcd.LeaseLeasesResponse;
import io.kvorum.proto.etcd.LeaseStatus;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.auth.RequiredAccess.AccessType;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.response.Encoder;
import io.kvorum.server.response.Piece;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.function.Supplier;

/// Lists all leases for `LeaseLeases`, and the keys of one for `LeaseTimeToLive`. There can be
/// millions, so each listing is treated like a range read: authorized, scheduled by cost, and sent
/// piece by piece. Thread-safe.
public final class StoredLeases {
  /// The most bytes that a lease takes in a response.
  private static final int LEASE_BYTES = 13;

  /// The heap that a lease takes while the response is being built.
  private static final int LEASE_HEAP_BYTES = 96;

  private static final Comparator<LeaseRecord> IN_GRANT_ORDER =
      Comparator.comparingLong(LeaseRecord::generation).thenComparingLong(LeaseRecord::id);

  /// The tag and length of a key in the response.
  private static final int FRAMING_BYTES = 4;

  private final ServiceContext context;

  public StoredLeases(ServiceContext context) {
    this.context = context;
  }

  /// Sends the IDs of all leases, oldest first, provided that the caller can read all their keys.
  public void sendAll(Reply<LeaseLeasesResponse> reply) {
    reply.send(read(this::listAll), LeaseLeasesResponse.getDefaultInstance());
  }

  private Listing listAll(ReadTxn txn, Runnable checkOpen) {
    long count =
        txn.forEachLease(lease -> {
          checkOpen.run();
          authorize(txn, lease.id());
        });
    return new Listing(
        count * (LEASE_BYTES + LEASE_HEAP_BYTES),
        () -> {
          var response =
              LeaseLeasesResponse.newBuilder()
                  .setHeader(context.headers().at(txn.currentRevision()));
          txn.leases().stream()
              .sorted(IN_GRANT_ORDER)
              .forEach(lease -> response.addLeases(LeaseStatus.newBuilder().setID(lease.id())));
          return response.build().toByteString();
        });
  }

  /// Adds the lease's keys to `response` and sends it, provided that the caller can read all of
  /// them. If the lease has since been revoked, the response reports that instead.
  public void sendWithKeys(LeaseTimeToLiveResponse response, Reply<LeaseTimeToLiveResponse> reply) {
    reply.send(read((txn, checkOpen) -> listKeys(txn, response)), response);
  }

  private Listing listKeys(ReadTxn txn, LeaseTimeToLiveResponse response) {
    long id = response.getID();
    authorize(txn, id);
    if (!txn.hasLease(id)) {
      return new Listing(
          0, () -> response.toBuilder().setTTL(-1).clearGrantedTTL().build().toByteString());
    }
    LongSummaryStatistics keys = new LongSummaryStatistics();
    txn.forEachAttachedKey(id, key -> keys.accept(key.size()));
    return new Listing(
        3 * (keys.getSum() + keys.getCount() * FRAMING_BYTES) / 2, // the buffer grows by half
        () -> encodeWithKeys(txn, response));
  }

  /// The keys are the last field, so they can be appended without ever being objects together.
  private static ByteString encodeWithKeys(ReadTxn txn, LeaseTimeToLiveResponse response) {
    ByteString.Output bytes = ByteString.newOutput();
    CodedOutputStream fields = CodedOutputStream.newInstance(bytes);
    write(response::writeTo, fields);
    txn.forEachAttachedKey(
        response.getID(),
        key ->
            write(out -> out.writeBytes(LeaseTimeToLiveResponse.KEYS_FIELD_NUMBER, key), fields));
    write(CodedOutputStream::flush, fields);
    return bytes.toByteString();
  }

  private static void write(Encoder encoder, CodedOutputStream out) {
    try {
      encoder.writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private PinnedRead read(PinnedRead.Planner planner) {
    return PinnedRead.start(context, context.access()::pinUnchecked, planner);
  }

  /// A response that is encoded whole, on the heap.
  private record Listing(long heapBytes, Supplier<ByteString> encoder) implements PinnedRead.Plan {
    @Override
    public long heapBytes(long limitBytes) {
      return heapBytes;
    }

    @Override
    public SegmentedMessage measure(Piece first) {
      return new SegmentedMessage(List.of(new Segment.Fixed(encoder.get())), 0);
    }
  }

  private void authorize(ReadTxn txn, long leaseId) {
    var required = new RequiredAccess.Leases(AccessType.READ, List.of(new LeaseId(leaseId)));
    var rejection = context.access().authorize(txn, required);
    if (rejection.isPresent()) {
      throw GrpcErrors.toStatus(rejection.get()).asRuntimeException();
    }
  }
}
