package io.kvorum.e2e.nemesis;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.client.core.ClientWatcher;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.WatchObserver;
import io.kvorum.client.core.WatchSpec;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.e2e.history.CommittedHistory;
import io.kvorum.e2e.history.WatchRecord;
import io.kvorum.proto.etcd.HashKVRequest;
import io.kvorum.proto.etcd.HashKVResponse;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.mvcc.Event;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/// Checks that the cluster converges once all faults are healed and writes have stopped: every
/// member becomes healthy, all leases expire, and all members have the same state and history.
final class ConvergenceCheck {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);
  private static final int PAUSE_MILLIS = 50;

  private final Cluster cluster;
  private final ClusterConnector clusterConnector;
  private final NemesisWorkload nemesisWorkload;
  private final List<String> violations = new ArrayList<>();
  private long revision;
  private long compactedRevision;

  ConvergenceCheck(
      Cluster cluster, ClusterConnector clusterConnector, NemesisWorkload nemesisWorkload) {
    this.cluster = cluster;
    this.clusterConnector = clusterConnector;
    this.nemesisWorkload = nemesisWorkload;
  }

  /// Waits for convergence. Any condition not met in time is a violation.
  void await() throws InterruptedException {
    if (!allHealthy()) {
      return;
    }
    awaitLeaseExpiry();
    if (awaitSameHash()) {
      if (!nemesisWorkload.archive().awaitRevision(revision, TIMEOUT.toNanos())) {
        fail(
            "the archive stays at revision %d of %d, %s",
            nemesisWorkload.archive().seenRevision(), revision, nemesisWorkload.archive().error());
      }
      nemesisWorkload.watchers().awaitRevision(revision, TIMEOUT.toNanos());
      CommittedHistory committed = nemesisWorkload.archive().committed();
      cluster.members().forEach(member -> compare(member, committed));
    }
  }

  @SuppressWarnings("AnnotateFormatMethod") // the annotation would need another dependency
  private void fail(String text, Object... details) {
    violations.add(text.formatted(details));
  }

  private boolean allHealthy() {
    for (ClusterMember member : cluster.members()) {
      try {
        member.awaitHealthy();
      } catch (IOException e) {
        fail("%s does not become healthy: %s", member.name(), firstLine(e));
      }
    }
    return violations.isEmpty();
  }

  private static String firstLine(Exception e) {
    return String.valueOf(e.getMessage()).lines().findFirst().orElse("");
  }

  private void awaitLeaseExpiry() throws InterruptedException {
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    try (RpcClient client = clusterConnector.client(clusterConnector.endpoints(), CALL_TIMEOUT)) {
      long remaining = leasedKeys(client);
      while (remaining > 0 && System.nanoTime() < deadlineNanos) {
        TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
        remaining = leasedKeys(client);
      }
      if (remaining > 0) {
        fail("%d keys of leases that nobody renews are still there after %s", remaining, TIMEOUT);
      }
    }
  }

  private static long leasedKeys(RpcClient client) {
    try {
      return client.kv().get(Get.prefix(LeaseHolder.PREFIX).countOnly()).join().getCount();
    } catch (CompletionException _) {
      return Long.MAX_VALUE; // unknown, so the caller retries
    }
  }

  /// Waits until all members have the same revision and hash.
  private boolean awaitSameHash() throws InterruptedException {
    List<ManagedChannel> members = clusterConnector.channels();
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    List<HashKVResponse> hashes = List.of();
    try {
      while (System.nanoTime() < deadlineNanos) {
        hashes = members.stream().flatMap(member -> hash(member).stream()).toList();
        if (hashes.size() == members.size() && hashes.stream().distinct().count() == 1) {
          HashKVResponse same = hashes.getFirst();
          revision = same.getHeader().getRevision();
          compactedRevision = same.getCompactRevision();
          return true;
        }
        TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
      }
    } finally {
      members.forEach(ManagedChannel::shutdownNow);
    }
    fail("the members do not become equal: %s", hashes.toString().replaceAll("\\s+", " "));
    return false;
  }

  /// Returns the hash and its revisions, without member-specific fields.
  private static Optional<HashKVResponse> hash(ManagedChannel member) {
    try {
      HashKVResponse hash =
          MaintenanceGrpc.newBlockingStub(member)
              .withDeadlineAfter(CALL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
              .hashKV(HashKVRequest.getDefaultInstance());
      HashKVResponse.Builder stripped = hash.toBuilder();
      stripped.getHeaderBuilder().clearMemberId().clearRaftTerm().clearClusterId();
      return Optional.of(stripped.build());
    } catch (StatusRuntimeException _) {
      return Optional.empty();
    }
  }

  /// Checks that a member has the final state and all uncompacted history.
  private void compare(ClusterMember member, CommittedHistory committed) {
    try (RpcClient client = clusterConnector.client(List.of(member.endpoint()), CALL_TIMEOUT)) {
      String name = "final " + member.name();
      var _ = KvWorker.readAll(nemesisWorkload.recorder(), name, client, true);
      var _ = KvWorker.readAll(nemesisWorkload.recorder(), name, client, false);
      HistoryCollector collector = new HistoryCollector(compactedRevision + 1);
      try (ClientWatcher _ = client.watch().watch(collector.spec(), collector)) {
        collector.complete.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
      } catch (CompletionException e) {
        fail("%s does not show its history up to %d: %s", member.name(), revision, firstLine(e));
      }
      collector
          .record
          .violations(committed, revision)
          .forEach(violation -> fail("%s: %s", name, violation));
    }
  }

  /// Returns the revision at which the members converged.
  long revision() {
    return revision;
  }

  List<String> violations() {
    return violations;
  }

  /// Collects a member's full history.
  private final class HistoryCollector implements WatchObserver {
    final CompletableFuture<Boolean> complete = new CompletableFuture<>();
    final WatchRecord record;
    private final long start;

    HistoryCollector(long start) {
      this.start = start;
      record = new WatchRecord("", "\uffff", start);
      if (start > revision) {
        complete.complete(true);
      }
    }

    WatchSpec spec() {
      return WatchSpec.of(RequestRange.all()).from(start);
    }

    @Override
    public void onEvents(List<Event> events) {
      record.events(events.stream().map(ChangeArchive::toRecordedEvent).toList());
      if (events.getLast().getKv().getModRevision() >= revision) {
        complete.complete(true);
      }
    }

    @Override
    public void onError(RpcException reason) {
      complete.completeExceptionally(reason);
    }
  }
}
