package io.kvorum.benchmarks.load;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.TxnRequest;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;

/// Simulates the API servers of a Kubernetes cluster with 1,000 nodes and 10,000 pods.
///
/// | Resource | Writes | Size |
/// |---|---|---|
/// | Node leases, which are ordinary keys | 87% | 0.9 KB |
/// | Nodes | 8% | 10 to 55 KB |
/// | Pods | 3% | 10 KB |
/// | Events, which are new keys with an etcd lease | 2% | 0.7 KB |
///
/// Three API servers watch each resource and serve reads from their caches. The only large read is
/// one paginated list of all pods, as when an API server starts.
final class KubernetesWorkload implements Workload {
  private static final MethodDescriptor<TxnRequest, byte[]> TXN =
      RawResponses.of(KVGrpc.getTxnMethod());
  private static final MethodDescriptor<RangeRequest, byte[]> RANGE =
      RawResponses.of(KVGrpc.getRangeMethod());
  private static final MethodDescriptor<LeaseGrantRequest, byte[]> GRANT =
      RawResponses.of(LeaseGrpc.getLeaseGrantMethod());
  private static final int API_SERVERS = 3;
  private static final long EVENT_TTL_SECONDS = 3600;
  private static final int PAGE_SIZE = 500;

  /// Just after the first compaction, which leaves the list the most time to finish.
  private static final long LIST_DELAY_SECONDS = 3;

  private static final Resource LEASES = new Resource("leases", 1_000, 900, 900);
  private static final Resource NODES = new Resource("minions", 1_000, 10_000, 55_000);
  private static final Resource PODS = new Resource("pods", 10_000, 10_000, 10_000);
  private static final Resource EVENTS = new Resource("events", Integer.MAX_VALUE, 700, 700);

  private final int workers;

  private record Resource(BenchmarkKeys keys, ValueGenerator values) {
    Resource(String name, int count, int minSize, int maxSize) {
      this(
          new BenchmarkKeys("/registry/" + name + "/", count),
          new ObjectGenerator(minSize, maxSize));
    }
  }

  KubernetesWorkload(int workers) {
    this.workers = workers;
  }

  static void preload(String endpoint) throws IOException, InterruptedException {
    for (Resource resource : List.of(LEASES, NODES, PODS)) {
      new BulkWriter("fill", endpoint, resource.values()).fill(resource.keys());
    }
  }

  @Override
  public LoadWorker newWorker(Connection connection, int index, SplittableRandom random) {
    if (index < API_SERVERS) {
      for (Resource resource : List.of(LEASES, NODES, PODS, EVENTS)) {
        connection.loop().execute(() -> PrefixWatcher.start(connection, resource.keys()));
      }
    }
    if (index == 0) {
      var _ =
          connection
              .loop()
              .schedule(
                  () -> listPods(connection, 0, 0, System.nanoTime()),
                  LIST_DELAY_SECONDS,
                  TimeUnit.SECONDS);
    }
    CasWriter leases = new CasWriter(connection, LEASES.keys(), index, workers);
    CasWriter nodes = new CasWriter(connection, NODES.keys(), index, workers);
    CasWriter pods = new CasWriter(connection, PODS.keys(), index, workers);
    EventWriter events = new EventWriter(connection, random);
    return callback -> {
      int percent = random.nextInt(100);
      if (percent < 87) {
        leases.update("lease", LEASES.values(), random, callback);
      } else if (percent < 95) {
        nodes.update("node", NODES.values(), random, callback);
      } else if (percent < 98) {
        pods.update("pod", PODS.values(), random, callback);
      } else {
        events.startOperation(callback);
      }
    };
  }

  /// Reads the pages from the key number `first` on. All pages together count as one operation.
  private static void listPods(Connection connection, int first, long revision, long startNanos) {
    connection.call(
        RANGE,
        RangeRequest.newBuilder()
            .setKey(PODS.keys().key(first))
            .setRangeEnd(PODS.keys().end())
            .setLimit(PAGE_SIZE)
            .setRevision(revision)
            .build(),
        connection.recorder()::recordFailure,
        page -> {
          if (RawResponses.readVarint(page, RangeResponse.MORE_FIELD_NUMBER) == 1) {
            long listRevision = revision == 0 ? RawResponses.revision(page) : revision;
            listPods(connection, first + PAGE_SIZE, listRevision, startNanos);
          } else {
            connection.recorder().recordSuccess("list", System.nanoTime() - startNanos, 0);
          }
        });
  }

  /// Creates events. They share a lease, which the first operation grants.
  private static final class EventWriter implements LoadWorker {
    private final Connection connection;
    private final SplittableRandom random;
    private long lease; // 0 until granted

    EventWriter(Connection connection, SplittableRandom random) {
      this.connection = connection;
      this.random = random;
    }

    @Override
    public void startOperation(OperationCallback callback) {
      if (lease == 0) {
        connection.call(
            GRANT,
            LeaseGrantRequest.newBuilder().setTTL(EVENT_TTL_SECONDS).build(),
            callback::onFailure,
            response -> {
              lease = RawResponses.readVarint(response, LeaseGrantResponse.ID_FIELD_NUMBER);
              callback.onSuccess("grant", 0);
            });
        return;
      }
      ByteString key = EVENTS.keys().key(random.nextInt(EVENTS.keys().count()));
      connection.call(
          TXN,
          CasWriter.txn(key, EVENTS.values().next(random), 0, lease),
          callback::onFailure,
          _ -> callback.onSuccess("event", 0));
    }
  }
}
