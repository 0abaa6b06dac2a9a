package io.kvorum.benchmarks.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/// Simulates a Kubernetes API server. Each worker owns one resource kind under its own prefix. It
/// creates, updates and deletes objects with compare-and-swap, reads them, and lists them with
/// pagination at a fixed revision. One object in ten has a lease, like Kubernetes events. From its
/// first operation, each worker also watches its prefix with previous values.
///
/// @param objects the maximum number of objects per worker
/// @param pageSize the page size for lists
public record KubernetesWorkload(ValueGenerator valueGenerator, int objects, int pageSize)
    implements Workload {
  private static final MethodDescriptor<TxnRequest, byte[]> TXN =
      RawResponses.of(KVGrpc.getTxnMethod());
  private static final MethodDescriptor<RangeRequest, byte[]> RANGE =
      RawResponses.of(KVGrpc.getRangeMethod());
  private static final MethodDescriptor<WatchRequest, byte[]> WATCH =
      RawResponses.of(WatchGrpc.getWatchMethod());
  private static final MethodDescriptor<LeaseGrantRequest, byte[]> GRANT =
      RawResponses.of(LeaseGrpc.getLeaseGrantMethod());
  private static final long LEASE_TTL_SECONDS = 3600;

  /// The operation mix in percent. The remainder are updates.
  private static final int GET_PERCENT = 30;

  private static final int LIST_PERCENT = 2;
  private static final int CREATE_OR_DELETE_PERCENT = 18;

  private static final int ABSENT = 0;
  private static final ByteString NUL = ByteString.copyFrom(new byte[1]);

  public KubernetesWorkload {
    if (objects < 1 || pageSize < 1) {
      throw new IllegalArgumentException("objects and page size must be positive");
    }
  }

  @Override
  public LoadWorker newWorker(Connection connection, int index, SplittableRandom random) {
    return new Controller(
        connection, new BenchmarkKeys("/registry/kind-%04d/".formatted(index), objects), random);
  }

  private static RangeResponse parse(byte[] response) {
    try {
      return RangeResponse.parseFrom(response);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("malformed response", e);
    }
  }

  private final class Controller implements LoadWorker {
    private final Connection connection;
    private final BenchmarkKeys benchmarkKeys;
    private final SplittableRandom random;
    private final long[] revisions = new long[objects]; // mod revision of each object
    private long lease; // 0 until granted
    private @Nullable Status watchFailure;

    Controller(Connection connection, BenchmarkKeys benchmarkKeys, SplittableRandom random) {
      this.connection = connection;
      this.benchmarkKeys = benchmarkKeys;
      this.random = random;
    }

    @Override
    public void startOperation(OperationCallback callback) {
      if (watchFailure != null) {
        callback.onFailure(watchFailure);
      } else if (lease == 0) {
        watch();
        connection.call(
            GRANT,
            LeaseGrantRequest.newBuilder().setTTL(LEASE_TTL_SECONDS).build(),
            callback::onFailure,
            response -> {
              lease = RawResponses.readVarint(response, LeaseGrantResponse.ID_FIELD_NUMBER);
              callback.onSuccess("grant", 0);
            });
      } else {
        runOperation(random.nextInt(100), random.nextInt(objects), callback);
      }
    }

    private void runOperation(int roll, int object, OperationCallback callback) {
      if (roll < LIST_PERCENT) {
        list(benchmarkKeys.first(), 0, callback);
      } else if (revisions[object] == ABSENT) {
        write("create", object, callback);
      } else if (roll < LIST_PERCENT + GET_PERCENT) {
        get(object, callback);
      } else if (roll < LIST_PERCENT + GET_PERCENT + CREATE_OR_DELETE_PERCENT) {
        sendTxn(
            "delete",
            CasTxns.delete(benchmarkKeys.key(object), revisions[object]),
            object,
            callback);
      } else {
        write("update", object, callback);
      }
    }

    private void write(String kind, int object, OperationCallback callback) {
      ByteString value = valueGenerator.next(random);
      long leaseId = object % 10 == 0 ? lease : 0;
      sendTxn(
          kind,
          CasTxns.put(benchmarkKeys.key(object), value, revisions[object], leaseId),
          object,
          callback);
    }

    private void sendTxn(String kind, TxnRequest txn, int object, OperationCallback callback) {
      connection.call(
          TXN,
          txn,
          callback::onFailure,
          response -> {
            boolean succeeded =
                RawResponses.readVarint(response, TxnResponse.SUCCEEDED_FIELD_NUMBER) == 1;
            if (!succeeded) {
              revisions[object] =
                  CasTxns.currentModRevision(response); // left over from an earlier run
              callback.onSuccess("conflict", 0);
              return;
            }
            revisions[object] = kind.equals("delete") ? ABSENT : RawResponses.revision(response);
            callback.onSuccess(kind, 0);
          });
    }

    private void get(int object, OperationCallback callback) {
      connection.call(
          RANGE,
          RangeRequest.newBuilder().setKey(benchmarkKeys.key(object)).build(),
          callback::onFailure,
          _ -> callback.onSuccess("get", 1));
    }

    /// All pages of a list count as one operation.
    private void list(ByteString from, long revision, OperationCallback callback) {
      connection.call(
          RANGE,
          RangeRequest.newBuilder()
              .setKey(from)
              .setRangeEnd(benchmarkKeys.end())
              .setLimit(pageSize)
              .setRevision(revision)
              .build(),
          callback::onFailure,
          response -> onPage(parse(response), revision, callback));
    }

    private void onPage(RangeResponse response, long revision, OperationCallback callback) {
      if (response.getMore()) {
        ByteString last = response.getKvs(response.getKvsCount() - 1).getKey();
        long listRevision = revision == 0 ? response.getHeader().getRevision() : revision;
        list(last.concat(NUL), listRevision, callback);
      } else {
        callback.onSuccess("list", 0);
      }
    }

    /// Watches the prefix. The events received are counted as this workload's units.
    private void watch() {
      var _ =
          connection.open(
              WATCH,
              WatchRequest.newBuilder()
                  .setCreateRequest(
                      WatchCreateRequest.newBuilder()
                          .setKey(benchmarkKeys.first())
                          .setRangeEnd(benchmarkKeys.end())
                          .setPrevKv(true))
                  .build(),
              new ClientCall.Listener<>() {
                @Override
                public void onMessage(byte[] response) {
                  connection
                      .recorder()
                      .addUnits(RawResponses.count(response, WatchResponse.EVENTS_FIELD_NUMBER));
                }

                @Override
                public void onClose(Status status, Metadata trailers) {
                  watchFailure = status;
                }
              });
    }
  }
}
