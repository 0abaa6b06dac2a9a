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
/// @param page the page size for lists
public record KubernetesLoad(Values values, int objects, int page) implements Workload {
  private static final MethodDescriptor<TxnRequest, byte[]> TXN =
      RawAnswers.of(KVGrpc.getTxnMethod());
  private static final MethodDescriptor<RangeRequest, byte[]> RANGE =
      RawAnswers.of(KVGrpc.getRangeMethod());
  private static final MethodDescriptor<WatchRequest, byte[]> WATCH =
      RawAnswers.of(WatchGrpc.getWatchMethod());
  private static final MethodDescriptor<LeaseGrantRequest, byte[]> GRANT =
      RawAnswers.of(LeaseGrpc.getLeaseGrantMethod());
  private static final long LEASE_SECONDS = 3600;

  /// The operation mix in percent. The remainder are updates.
  private static final int GETS = 30;

  private static final int LISTS = 2;
  private static final int CREATES_OR_DELETES = 18;

  private static final int ABSENT = 0;
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  public KubernetesLoad {
    if (objects < 1 || page < 1) {
      throw new IllegalArgumentException("objects and page size must be positive");
    }
  }

  @Override
  public Caller caller(Connection connection, int index, SplittableRandom random) {
    return new Controller(
        connection, new Keys("/registry/kind-%04d/".formatted(index), objects), random);
  }

  private static RangeResponse parse(byte[] answer) {
    try {
      return RangeResponse.parseFrom(answer);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("malformed response", e);
    }
  }

  private final class Controller implements Caller {
    private final Connection connection;
    private final Keys keys;
    private final SplittableRandom random;
    private final long[] revisions = new long[objects]; // mod revision of each object
    private long lease; // 0 until granted
    private @Nullable Status watchEnded;

    Controller(Connection connection, Keys keys, SplittableRandom random) {
      this.connection = connection;
      this.keys = keys;
      this.random = random;
    }

    @Override
    public void begin(Completion done) {
      if (watchEnded != null) {
        done.failed(watchEnded);
      } else if (lease == 0) {
        watch();
        connection.call(
            GRANT,
            LeaseGrantRequest.newBuilder().setTTL(LEASE_SECONDS).build(),
            done::failed,
            answer -> {
              lease = RawAnswers.number(answer, LeaseGrantResponse.ID_FIELD_NUMBER);
              done.succeeded("grant", 0);
            });
      } else {
        act(random.nextInt(100), random.nextInt(objects), done);
      }
    }

    private void act(int dice, int object, Completion done) {
      if (dice < LISTS) {
        list(keys.first(), 0, done);
      } else if (revisions[object] == ABSENT) {
        write("create", object, done);
      } else if (dice < LISTS + GETS) {
        get(object, done);
      } else if (dice < LISTS + GETS + CREATES_OR_DELETES) {
        change("delete", Guarded.delete(keys.key(object), revisions[object]), object, done);
      } else {
        write("update", object, done);
      }
    }

    private void write(String kind, int object, Completion done) {
      ByteString value = values.next(random);
      long leaseOfIt = object % 10 == 0 ? lease : 0;
      change(
          kind, Guarded.put(keys.key(object), value, revisions[object], leaseOfIt), object, done);
    }

    private void change(String kind, TxnRequest txn, int object, Completion done) {
      connection.call(
          TXN,
          txn,
          done::failed,
          answer -> {
            boolean taken = RawAnswers.number(answer, TxnResponse.SUCCEEDED_FIELD_NUMBER) == 1;
            if (!taken) {
              revisions[object] = Guarded.found(answer); // left over from an earlier run
              done.succeeded("refused", 0);
              return;
            }
            revisions[object] = kind.equals("delete") ? ABSENT : RawAnswers.revision(answer);
            done.succeeded(kind, 0);
          });
    }

    private void get(int object, Completion done) {
      connection.call(
          RANGE,
          RangeRequest.newBuilder().setKey(keys.key(object)).build(),
          done::failed,
          _ -> done.succeeded("get", 1));
    }

    /// All pages of a list count as one operation.
    private void list(ByteString from, long revision, Completion done) {
      connection.call(
          RANGE,
          RangeRequest.newBuilder()
              .setKey(from)
              .setRangeEnd(keys.end())
              .setLimit(page)
              .setRevision(revision)
              .build(),
          done::failed,
          answer -> listed(parse(answer), revision, done));
    }

    private void listed(RangeResponse found, long revision, Completion done) {
      if (found.getMore()) {
        ByteString last = found.getKvs(found.getKvsCount() - 1).getKey();
        long same = revision == 0 ? found.getHeader().getRevision() : revision;
        list(last.concat(ZERO), same, done);
      } else {
        done.succeeded("list", 0);
      }
    }

    /// Watches the prefix. Its events are this workload's units.
    private void watch() {
      var _ =
          connection.open(
              WATCH,
              WatchRequest.newBuilder()
                  .setCreateRequest(
                      WatchCreateRequest.newBuilder()
                          .setKey(keys.first())
                          .setRangeEnd(keys.end())
                          .setPrevKv(true))
                  .build(),
              new ClientCall.Listener<>() {
                @Override
                public void onMessage(byte[] answer) {
                  connection
                      .meter()
                      .count(RawAnswers.count(answer, WatchResponse.EVENTS_FIELD_NUMBER));
                }

                @Override
                public void onClose(Status status, Metadata trailers) {
                  watchEnded = status;
                }
              });
    }
  }
}
