package io.kvorum.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.HashKVRequest;
import io.kvorum.proto.etcd.HashRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the metrics that a member exposes at `/metrics` under client traffic.
class MemberMetricsIT {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  /// Counters that need not change here: the member is healthy and standalone, never fsyncs, and is
  /// not defragmented or backed up.
  private static final Set<String> IDLE_COUNTERS =
      Set.of(
          "etcd_debugging_server_lease_expired_total",
          "etcd_disk_backend_defrag_duration_seconds_count",
          "etcd_disk_backend_snapshot_duration_seconds_count",
          "etcd_disk_wal_fsync_duration_seconds_count",
          "etcd_server_health_failures",
          "etcd_server_heartbeat_send_failures_total",
          "etcd_server_leader_changes_seen_total",
          "etcd_server_proposals_failed_total",
          "etcd_server_read_indexes_failed_total",
          "etcd_server_slow_apply_total",
          "etcd_server_slow_read_indexes_total",
          "etcd_snap_db_save_total_duration_seconds_count",
          "kvorum_automatic_actions_total",
          "kvorum_client_refusals_total");

  /// Metrics that are monotonic but typed as gauges, as in etcd.
  private static final Set<String> MONOTONIC_GAUGES =
      Set.of(
          "etcd_debugging_mvcc_compact_revision",
          "etcd_debugging_mvcc_current_revision",
          "etcd_debugging_mvcc_total_put_size_in_bytes",
          "etcd_disk_wal_write_bytes_total",
          "etcd_server_proposals_applied_total",
          "etcd_server_proposals_committed_total");

  @TempDir private Path directory;
  private RunningMember runningMember;
  private ManagedChannel channel;

  @BeforeEach
  void start() throws Exception {
    // A write that outlasts the election timeout would fail the health checks.
    runningMember =
        new RunningMember(
            directory,
            builder -> builder.set("metrics", "extensive").set("election-timeout", "10000"));
    channel = runningMember.channel();
  }

  @AfterEach
  void stop() {
    runningMember.close();
  }

  @Test
  void activeMember_scraped_exposesAllSpecifiedMetrics() throws Exception {
    sendAllRequestTypes();
    List<String> lines = runningMember.get("/metrics").lines().toList();
    Map<String, String> types = new TreeMap<>();
    for (String line : lines) {
      if (line.startsWith("# TYPE ")) {
        String[] tokens = line.split(" ", -1);
        types.put(tokens[2], tokens[3]);
      }
    }

    Map<String, String> specifiedMetrics = specifiedMetrics();

    assertThat(specifiedMetrics).hasSizeGreaterThan(60);
    assertThat(types).containsAllEntriesOf(specifiedMetrics);
    assertThat(lines)
        .contains(
            "etcd_cluster_version{cluster_version=\"3.7\"} 1",
            "etcd_server_feature_enabled{name=\"InitialCorruptCheck\",stage=\"ALPHA\"} 0",
            "etcd_server_feature_enabled{name=\"FastLeaseKeepAlive\",stage=\"BETA\"} 1");
  }

  /// Returns the types of the metrics in spec/operations.md §3.1 and §3.2, except peer metrics,
  /// because this member has no peers.
  private static Map<String, String> specifiedMetrics() throws IOException {
    String page = Files.readString(Path.of("..", "docs", "spec", "operations.md"));
    Map<String, String> types = new TreeMap<>();
    String tables = page.substring(page.indexOf("### 3.1"), page.indexOf("### 3.3"));
    for (String row : tables.lines().toList()) {
      String[] cells = row.split(" *\\| *", -1);
      if (cells.length < 4
          || !cells[1].startsWith("`")
          || cells[3].matches(".*`(To|From|Remote)`.*")) {
        continue;
      }
      String type =
          switch (cells[2].charAt(0)) {
            case 'C' -> "counter";
            case 'G' -> "gauge";
            default -> "histogram";
          };
      for (String name : cells[1].split(", ", -1)) {
        types.put(name.replace("`", ""), type);
      }
    }
    return types;
  }

  @Test
  void activeMember_gcBetweenScrapes_allCountersStillIncrease() throws Exception {
    sendAllRequestTypes();
    await("the first poll and disk sample")
        .until(() -> !scrape().samples().containsValue(Double.NaN));
    Scrape before = scrape();

    collectGarbage();
    sendAllRequestTypes();
    Scrape after = scrape();

    assertThat(after.samples().keySet()).containsAll(before.samples().keySet());
    assertThat(after.samples()).doesNotContainValue(Double.NaN);
    Set<String> unchanged = new TreeSet<>(before.counters());
    unchanged.removeIf(counter -> after.total(counter) > before.total(counter));
    assertThat(unchanged).isSubsetOf(IDLE_COUNTERS);
  }

  @Test
  void throttleOff_burstOfWrites_stillReportsTheDelay(@TempDir Path other) throws Exception {
    try (var member = new RunningMember(other, it -> it.set("kvorum-write-throttle", "false"))) {
      var kv = KVGrpc.newBlockingStub(member.channel());
      PutRequest put = PutRequest.newBuilder().setKey(KEY).setValue(KEY).build();

      await("a scrape while writes are being applied")
          .atMost(Duration.ofMinutes(1))
          .until(() -> {
            var burst =
                Stream.generate(() ->
                        CompletableFuture.supplyAsync(
                            () -> kv.put(put), Thread::startVirtualThread))
                    .limit(500)
                    .toList();
            boolean isDelayed = false;
            while (!isDelayed && !burst.getLast().isDone()) {
              isDelayed = member.metric("kvorum_server_delay_seconds") > 0;
            }
            return isDelayed;
          });
    }
  }

  /// Blocks until all weakly reachable objects have been collected.
  private static void collectGarbage() {
    WeakReference<Object> garbage = new WeakReference<>(new Object());
    while (garbage.get() != null) {
      System.gc();
    }
  }

  /// Sends every kind of request, each with an effect.
  private void sendAllRequestTypes() throws Exception {
    MessageCollector<WatchResponse> watched = new MessageCollector<>();
    StreamObserver<WatchRequest> watch = WatchGrpc.newStub(channel).watch(watched);
    watch.onNext(
        WatchRequest.newBuilder()
            .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
            .build());
    assertThat(watched.next().getCreated()).isTrue();
    var kv = KVGrpc.newBlockingStub(channel);
    PutRequest put = PutRequest.newBuilder().setKey(KEY).setValue(KEY).build();
    RangeRequest range = RangeRequest.newBuilder().setKey(KEY).build();
    long revision = kv.put(put).getHeader().getRevision();
    assertThat(watched.next().getEventsCount()).isOne();
    watch.onCompleted();
    var _ = kv.range(range);
    var _ =
        kv.txn(
            TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestPut(put))
                .addSuccess(RequestOp.newBuilder().setRequestRange(range))
                .build());
    var _ = kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(KEY).build());
    var _ =
        kv.compact(CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
    sendLeaseRequests();
    var maintenance = MaintenanceGrpc.newBlockingStub(channel);
    var _ = maintenance.hash(HashRequest.getDefaultInstance());
    var _ = maintenance.hashKV(HashKVRequest.getDefaultInstance());
    var _ = runningMember.get("/health");
    var _ = runningMember.get("/readyz");
  }

  private void sendLeaseRequests() throws Exception {
    var leases = LeaseGrpc.newBlockingStub(channel);
    long lease = leases.leaseGrant(LeaseGrantRequest.newBuilder().setTTL(60).build()).getID();
    MessageCollector<LeaseKeepAliveResponse> renewed = new MessageCollector<>();
    StreamObserver<LeaseKeepAliveRequest> keepAlives =
        LeaseGrpc.newStub(channel).leaseKeepAlive(renewed);
    keepAlives.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
    assertThat(renewed.next().getTTL()).isPositive();
    keepAlives.onCompleted();
    var _ = leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease).build());
  }

  /// Collects the messages of one stream.
  private static final class MessageCollector<M> implements StreamObserver<M> {
    private final BlockingQueue<M> messages = new LinkedBlockingQueue<>();

    M next() throws InterruptedException {
      M message = messages.poll(60, TimeUnit.SECONDS);
      assertThat(message).isNotNull();
      return message;
    }

    @Override
    public void onNext(M message) {
      messages.add(message);
    }

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {}
  }

  /// @param samples values by name and labels
  /// @param counters the names of monotonic metrics, including histogram counts
  private record Scrape(Map<String, Double> samples, Set<String> counters) {
    double total(String counter) {
      return samples.entrySet().stream()
          .filter(sample -> sample.getKey().replaceFirst("\\{.*", "").equals(counter))
          .mapToDouble(Map.Entry::getValue)
          .sum();
    }
  }

  private Scrape scrape() throws Exception {
    Map<String, Double> samples = new TreeMap<>();
    Set<String> counters = new TreeSet<>(MONOTONIC_GAUGES);
    for (String line : runningMember.get("/metrics").lines().toList()) {
      String[] tokens = line.split(" ", -1);
      if (line.startsWith("# TYPE ") && tokens[3].equals("counter")) {
        counters.add(tokens[2]);
      } else if (line.startsWith("# TYPE ") && tokens[3].equals("histogram")) {
        counters.add(tokens[2] + "_count");
      } else if (!line.startsWith("#")) {
        int value = line.lastIndexOf(' ');
        samples.put(line.substring(0, value), Double.valueOf(line.substring(value + 1)));
      }
    }
    return new Scrape(samples, counters);
  }
}
