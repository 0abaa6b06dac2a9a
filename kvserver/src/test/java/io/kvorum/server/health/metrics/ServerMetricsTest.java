package io.kvorum.server.health.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.lease.TimeToLiveResult;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.raft.Input.SnapshotSent.Delivery;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.PeerListener;
import io.kvorum.raft.peer.PeerListener.Direction;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.Principal;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.lease.LeaseFailure;
import io.kvorum.replica.lease.Lessor;
import io.kvorum.replica.maintenance.AutomaticActions;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.ExpiredLease;
import io.kvorum.replica.proto.command.LeaseExpiry;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.ReadFailure;
import io.kvorum.server.lifecycle.ServerState;
import io.kvorum.server.pipeline.CallRecorder;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/// Tests what each metric records. Names and types follow spec/operations.md §3.
class ServerMetricsTest {
  private static final ApplyResult.Applied APPLIED =
      new ApplyResult.Applied(PutResponse.getDefaultInstance(), 7);
  private static final ApplyResult.Rejected REJECTED =
      new ApplyResult.Rejected(new Rejection.NoSpace());

  private final AtomicLong clock = new AtomicLong();
  private final ServerMetrics metrics =
      new ServerMetrics(
          TestObservability.BASIC,
          ServerState.Serving::new,
          new AutomaticActions(clock::get),
          clock::get);

  private static LogCommand put(String key, String value) {
    return LogCommand.newBuilder().setPut(putRequest(key, value)).build();
  }

  private static PutRequest.Builder putRequest(String key, String value) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFromUtf8(value));
  }

  private void assertSample(String sample) {
    assertThat(metrics.scrape().lines()).contains(sample);
  }

  @Test
  void puts_appliedAndRejected_areTimedSeparatelyAndOnlyAppliedAreCounted() {
    metrics.applyMetrics().recordExecution(put("a", "four"), APPLIED, 150_000);
    metrics.applyMetrics().recordExecution(put("b", "x"), REJECTED, 90_000);

    assertSample("etcd_mvcc_put_total 1");
    assertSample("etcd_debugging_mvcc_total_put_size_in_bytes 5");
    assertSample(
        "etcd_server_apply_duration_seconds_count{op=\"Put\",success=\"true\",version=\"v3\"} 1");
    assertSample(
        "etcd_server_apply_duration_seconds_count{op=\"Put\",success=\"false\",version=\"v3\"} 1");
    assertSample(
        "etcd_server_apply_duration_seconds_bucket{op=\"Put\",success=\"false\",version=\"v3\",le=\"1.0E-4\"}"
            + " 1");
  }

  @Test
  void memberDelay_scraped_isInSeconds() {
    metrics.member().registerDelay(() -> TimeUnit.MILLISECONDS.toNanos(250));

    assertSample("kvorum_server_delay_seconds 0.25");
  }

  @Test
  void command_aboveWarningThreshold_countsAsSlow() {
    metrics
        .applyMetrics()
        .recordExecution(put("a", "b"), APPLIED, TimeUnit.MILLISECONDS.toNanos(100));
    metrics
        .applyMetrics()
        .recordExecution(put("a", "b"), APPLIED, TimeUnit.MILLISECONDS.toNanos(101));

    assertSample("etcd_server_slow_apply_total 1");
  }

  @Test
  void nestedTransaction_applied_countsTheOperationsOfTheBranchesTaken() {
    TxnRequest inner =
        TxnRequest.newBuilder()
            .addSuccess(RequestOp.newBuilder().setRequestPut(putRequest("not", "taken")))
            .addFailure(RequestOp.newBuilder().setRequestPut(putRequest("k", "v")))
            .addFailure(
                RequestOp.newBuilder()
                    .setRequestDeleteRange(DeleteRangeRequest.getDefaultInstance()))
            .build();
    TxnRequest outer =
        TxnRequest.newBuilder()
            .addSuccess(RequestOp.newBuilder().setRequestTxn(inner))
            .addSuccess(RequestOp.newBuilder().setRequestRange(RangeRequest.getDefaultInstance()))
            .build();
    TxnResponse response =
        TxnResponse.newBuilder()
            .setSucceeded(true)
            .addResponses(
                ResponseOp.newBuilder()
                    .setResponseTxn(TxnResponse.newBuilder().setSucceeded(false)))
            .build();

    metrics
        .applyMetrics()
        .recordExecution(
            LogCommand.newBuilder().setTxn(outer).build(),
            new ApplyResult.Applied(response, 8),
            1_000);

    assertSample("etcd_mvcc_txn_total 1");
    assertSample("etcd_mvcc_put_total 1");
    assertSample("etcd_mvcc_delete_total 1");
    assertSample("etcd_mvcc_range_total 1");
    assertSample("etcd_debugging_mvcc_total_put_size_in_bytes 2");
  }

  @Test
  void leases_grantedRenewedRevokedExpired_areCounted() {
    metrics
        .applyMetrics()
        .recordExecution(
            LogCommand.newBuilder()
                .setLeaseGrant(LeaseGrantRequest.newBuilder().setTTL(60))
                .build(),
            new ApplyResult.Applied(LeaseGrantResponse.getDefaultInstance(), 1),
            1);
    metrics
        .applyMetrics()
        .recordExecution(
            LogCommand.newBuilder().setLeaseRevoke(LeaseRevokeRequest.getDefaultInstance()).build(),
            new ApplyResult.Applied(APPLIED.response(), 1, List.of(), List.of(5)),
            1);
    metrics
        .applyMetrics()
        .recordExecution(
            LogCommand.newBuilder()
                .setLeaseExpiry(
                    LeaseExpiry.newBuilder()
                        .addLeases(ExpiredLease.newBuilder().setId(3))
                        .addLeases(ExpiredLease.newBuilder().setId(4)))
                .build(),
            new ApplyResult.Applied(APPLIED.response(), 1, List.of(), List.of(0, 1)),
            1);

    assertSample("etcd_debugging_lease_granted_total 1");
    assertSample("etcd_debugging_lease_revoked_total 3");
    assertSample("etcd_mvcc_delete_total 6");
    assertSample("etcd_debugging_server_lease_expired_total 2");
    assertSample("etcd_debugging_lease_ttl_total_bucket{le=\"32\"} 0");
    assertSample("etcd_debugging_lease_ttl_total_bucket{le=\"64\"} 1");
    assertSample("etcd_debugging_lease_ttl_total_sum 60");
  }

  @Test
  void keepAlive_ofLiveLease_countsAsRenewed() {
    Lessor lessor =
        metrics
            .requests()
            .instrument(
                new Lessor() {
                  @Override
                  public void keepAlive(
                      LeaseId lease, Executor loop, Callback<KeepAliveResult> callback) {
                    callback.onSuccess(
                        lease.value() == 1
                            ? new KeepAliveResult.Renewed(60)
                            : new KeepAliveResult.NotFound());
                  }

                  @Override
                  public void timeToLive(
                      LeaseId lease, Executor loop, Callback<TimeToLiveResult> callback) {}
                });

    lessor.keepAlive(new LeaseId(1), Runnable::run, new NoopCallback<>());
    lessor.keepAlive(new LeaseId(2), Runnable::run, new NoopCallback<>());

    assertSample("etcd_debugging_lease_renewed_total 1");
  }

  private record NoopCallback<T>() implements Lessor.Callback<T> {
    @Override
    public void onSuccess(T response) {}

    @Override
    public void onFailure(LeaseFailure failure) {}
  }

  @Test
  void proposals_completedAndFailed_areTimedAndFailuresAreCounted() {
    var submitter =
        metrics
            .requests()
            .instrument((_, command, _, callback) -> {
              clock.addAndGet(TimeUnit.MILLISECONDS.toNanos(3));
              if (command.hasPut()) {
                callback.onApplied(APPLIED);
              } else if (command.hasTxn()) {
                callback.onFailed(new ProposalFailure.NoLeader());
              } else {
                callback.onFailed(new ProposalFailure.TooManyRequests());
              }
            });
    ProposalTracker.Callback nobody =
        new ProposalTracker.Callback() {
          @Override
          public void onApplied(ApplyResult result) {}

          @Override
          public void onFailed(ProposalFailure failure) {}
        };

    submitter.submit(Principal.ANONYMOUS, put("a", "b").toBuilder(), Runnable::run, nobody);
    submitter.submit(
        Principal.ANONYMOUS,
        LogCommand.newBuilder().setTxn(TxnRequest.getDefaultInstance()),
        Runnable::run,
        nobody);
    submitter.submit(
        Principal.ANONYMOUS,
        LogCommand.newBuilder().setLeaseGrant(LeaseGrantRequest.getDefaultInstance()),
        Runnable::run,
        nobody);

    assertSample("etcd_server_proposals_failed_total 1");
    assertSample(
        "etcd_server_request_duration_seconds_bucket{success=\"true\",type=\"Put\",le=\"0.002\"}"
            + " 0");
    assertSample(
        "etcd_server_request_duration_seconds_bucket{success=\"true\",type=\"Put\",le=\"0.004\"}"
            + " 1");
    assertSample("etcd_server_request_duration_seconds_count{success=\"false\",type=\"Txn\"} 1");
  }

  @Test
  void readIndexes_slowOrFailed_areCounted() {
    var barrier =
        metrics
            .requests()
            .instrumentReads((_, _, callback) -> {
              clock.addAndGet(TimeUnit.MILLISECONDS.toNanos(501));
              callback.onReadReady();
              callback.onFailure(ReadFailure.STOPPED);
            });

    barrier.whenReady(
        Runnable::run,
        LinearizableReads.Requirement.APPLIED,
        new LinearizableReads.Callback() {
          @Override
          public void onReadReady() {}

          @Override
          public void onFailure(ReadFailure failure) {}
        });

    assertSample("etcd_server_slow_read_indexes_total 1");
    assertSample("etcd_server_read_indexes_failed_total 1");
  }

  @Test
  void disk_writesSyncsAndRewrites_areMeasured() {
    metrics.walListener().onWrite(4096, 2_000_000);
    metrics.walListener().onSync(900_000);
    metrics
        .instrumentDefragmentation(() -> {
          assertSample("etcd_disk_defrag_inflight 1");
          clock.addAndGet(TimeUnit.MILLISECONDS.toNanos(150));
        })
        .run();

    assertSample("etcd_disk_wal_write_bytes_total 4096");
    assertSample("etcd_disk_wal_write_duration_seconds_count 1");
    assertSample("etcd_disk_wal_fsync_duration_seconds_bucket{le=\"0.001\"} 1");
    assertSample("etcd_disk_backend_defrag_duration_seconds_bucket{le=\"0.1\"} 0");
    assertSample("etcd_disk_backend_defrag_duration_seconds_bucket{le=\"0.2\"} 1");
    assertSample("etcd_disk_defrag_inflight 0");
  }

  @Test
  void calls_extensiveMetrics_haveLatencyHistograms() {
    ServerMetrics extensive =
        new ServerMetrics(
            TestObservability.EXTENSIVE,
            ServerState.Serving::new,
            new AutomaticActions(clock::get),
            clock::get);
    for (ServerMetrics each : new ServerMetrics[] {metrics, extensive}) {
      CallRecorder.MethodRecorder range =
          each.calls().forMethod("unary", "etcdserverpb.KV", "Range");
      range.recordHandled("OK", 7_000_000);
      range.recordHandled("OutOfRange", 300_000);
    }

    assertThat(metrics.scrape()).doesNotContain("grpc_server_handling_seconds");
    assertThat(extensive.scrape().lines())
        .contains(
            "grpc_server_handling_seconds_bucket{grpc_method=\"Range\",grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\",le=\"0.005\"}"
                + " 1");
    assertSample("etcd_server_range_duration_seconds_count{success=\"true\"} 1");
    assertSample("etcd_server_range_duration_seconds_bucket{success=\"false\",le=\"4.0E-4\"} 1");
    assertSample("etcd_mvcc_hash_duration_seconds_count 0");
  }

  @Test
  void clientVersions_aboveCardinalityLimit_shareOneLabel() {
    metrics.calls().recordClientRequest("unary", "3.5");
    for (int i = 0; i < 100; i++) {
      metrics.calls().recordClientRequest("unary", "made-up-" + i);
    }

    assertSample("etcd_server_client_requests_total{client_api_version=\"3.5\",type=\"unary\"} 1");
    assertSample(
        "etcd_server_client_requests_total{client_api_version=\"other\",type=\"unary\"} 69");
  }

  @Test
  void peer_connectsSendsAndDisconnects_isCountedInBothDirections() {
    PeerListener peers = metrics.member().peerMetrics(new MemberId(0xa1));
    MemberId peer = new MemberId(0xb2);

    peers.onConnected(peer, Direction.OUTGOING);
    assertSample("etcd_network_active_peers{Local=\"a1\",Remote=\"b2\"} 0");
    peers.onConnected(peer, Direction.INCOMING);
    assertSample("etcd_network_active_peers{Local=\"a1\",Remote=\"b2\"} 1");
    peers.onBytesSent(peer, 100);
    peers.onBytesSent(peer, 20);
    peers.onBytesReceived(peer, 7);
    peers.onRoundTrip(peer, 150_000);
    peers.onOutgoingDropped(peer);
    peers.onIncomingDropped(peer);
    peers.onIncomingDropped(peer);
    peers.onDisconnected(peer, Direction.INCOMING);
    peers.onDisconnected(peer, Direction.OUTGOING);

    assertSample("etcd_network_peer_sent_bytes_total{To=\"b2\"} 120");
    assertSample("etcd_network_peer_received_bytes_total{From=\"b2\"} 7");
    assertSample("etcd_network_peer_round_trip_time_seconds_bucket{To=\"b2\",le=\"1.0E-4\"} 0");
    assertSample("etcd_network_peer_round_trip_time_seconds_bucket{To=\"b2\",le=\"2.0E-4\"} 1");
    assertSample("etcd_network_peer_round_trip_time_seconds_bucket{To=\"b2\",le=\"3.2768\"} 1");
    assertSample("etcd_network_peer_sent_failures_total{To=\"b2\"} 1");
    assertSample("etcd_network_peer_received_failures_total{From=\"b2\"} 2");
    assertSample("etcd_network_active_peers{Local=\"a1\",Remote=\"b2\"} 0");
    assertSample("etcd_network_disconnected_peers_total{Local=\"a1\",Remote=\"b2\"} 1");
  }

  @Test
  void tooManyPeers_sendMessagesAndSnapshots_shareOneLabel() {
    PeerListener peers = metrics.member().peerMetrics(new MemberId(0xffff));

    for (int id = 1; id <= PeerLabels.MAX_PEERS + 3; id++) {
      peers.onBytesReceived(new MemberId(id), 1);
      metrics.snapshots().onReceiveStarted(new MemberId(id));
    }
    peers.onBytesReceived(new MemberId(1), 1);

    assertSample("etcd_network_peer_received_bytes_total{From=\"1\"} 2");
    assertSample("etcd_network_peer_received_bytes_total{From=\"other\"} 3");
    assertSample("etcd_network_snapshot_receive_inflights_total{From=\"other\"} 3");
  }

  @Test
  void receivedSnapshot_isTimedUntilSaved_unlessItFails() {
    MemberId peer = new MemberId(0xb2);

    metrics.snapshots().onReceiveStarted(peer);
    metrics.snapshots().onReceiveFinished(peer, Delivery.FAILED, TimeUnit.SECONDS.toNanos(9));
    metrics.snapshots().onReceiveStarted(peer);
    metrics.snapshots().onReceiveFinished(peer, Delivery.DELIVERED, TimeUnit.SECONDS.toNanos(3));

    assertSample("etcd_snap_db_save_total_duration_seconds_count 1");
    assertSample("etcd_snap_db_save_total_duration_seconds_sum 3");
    assertSample("etcd_network_snapshot_receive_failures{From=\"b2\"} 1");
    assertSample("etcd_network_snapshot_receive_inflights_total{From=\"b2\"} 0");
  }

  @Test
  void removedMember_isNoLongerAKnownPeer_butKeepsItsSeries() {
    MemberId self = new MemberId(0xa1);
    MemberId peer = new MemberId(0xb2);
    PeerListener peers = metrics.member().peerMetrics(self);
    Consumer<Set<MemberId>> known = metrics.member().membershipListener(self);
    known.accept(Set.of(self, peer));
    peers.onBytesSent(peer, 100);
    assertSample("etcd_network_known_peers{Local=\"a1\",Remote=\"b2\"} 1");

    known.accept(Set.of(self));

    assertSample("etcd_network_known_peers{Local=\"a1\",Remote=\"b2\"} 0");
    assertSample("etcd_network_known_peers{Local=\"a1\",Remote=\"a1\"} 1");
    assertSample("etcd_network_peer_sent_bytes_total{To=\"b2\"} 100");
  }
}
