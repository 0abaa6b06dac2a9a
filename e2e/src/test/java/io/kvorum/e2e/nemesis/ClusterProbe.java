package io.kvorum.e2e.nemesis;

import static io.kvorum.e2e.Polling.await;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.StatusResponse;
import io.kvorum.proto.mvcc.KeyValue;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;
import org.awaitility.core.ConditionFactory;

/// Observes a cluster under load, through a client for each member. Calls that fail throw
/// [CompletionException].
final class ClusterProbe implements AutoCloseable {
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  private final Map<ClusterMember, RpcClient> clients = new LinkedHashMap<>();
  private final RpcClient anyMember;

  ClusterProbe(Cluster cluster, ClusterConnector connector) {
    anyMember = connector.client(connector.endpoints(), CALL_TIMEOUT);
    for (ClusterMember member : cluster.members()) {
      clients.put(member, connector.client(List.of(member.endpoint()), CALL_TIMEOUT));
    }
  }

  /// Polls for a condition, and treats a failed call as "not yet".
  static ConditionFactory eventually(String condition) {
    return await(condition)
        .pollInterval(POLL_INTERVAL)
        .ignoreExceptionsMatching(failure -> failure.getCause() instanceof RpcException);
  }

  RpcClient client(ClusterMember member) {
    return Objects.requireNonNull(clients.get(member));
  }

  StatusResponse status(ClusterMember member) {
    return eventually("the status of " + member.name())
        .until(() -> client(member).maintenance().status().join(), Objects::nonNull);
  }

  boolean isLeader(ClusterMember member) {
    StatusResponse status = status(member);
    return status.getLeader() == status.getHeader().getMemberId();
  }

  /// Waits for a leader among `candidates`.
  ClusterMember leader(List<ClusterMember> candidates) {
    return eventually("a leader")
        .until(() -> candidates.stream().filter(this::isLeader).findAny(), Optional::isPresent)
        .orElseThrow();
  }

  /// Returns the ID under which the cluster lists the member's peer URL.
  long id(ClusterMember member) {
    return eventually("the ID of " + member.name())
        .until(
            () ->
                anyMember.members().list().join().getMembersList().stream()
                    .filter(listed -> listed.getPeerURLsList().contains(member.peerUrl()))
                    .findAny(),
            Optional::isPresent)
        .orElseThrow()
        .getID();
  }

  List<AlarmMember> alarms() {
    return anyMember.maintenance().alarms().join().getAlarmsList();
  }

  /// Returns the canary's value in the member's own store.
  Optional<ByteString> canary(ClusterMember member) {
    return client(member).kv().get(Get.of(Canary.KEY).serializable()).join().getKvsList().stream()
        .map(KeyValue::getValue)
        .findAny();
  }

  /// Returns why the cluster is not whole. It is whole if every member is a voter and is ready, no
  /// alarm is active, and all members have the same hash at a revision that is current.
  Optional<String> defect() throws InterruptedException {
    String subject = "the cluster";
    try {
      List<Member> members = anyMember.members().list().join().getMembersList();
      if (members.size() != clients.size() || members.stream().anyMatch(Member::getIsLearner)) {
        return Optional.of("the members are " + members);
      }
      List<AlarmMember> alarms = alarms();
      if (!alarms.isEmpty()) {
        return Optional.of("the alarms are " + alarms);
      }
      long revision = 0;
      Map<String, Integer> hashes = new HashMap<>();
      for (ClusterMember member : clients.keySet()) {
        subject = member.name();
        String readiness = member.process().get("/readyz");
        if (!readiness.equals("ok\n")) {
          return Optional.of(subject + " is not ready: " + readiness);
        }
      }
      for (ClusterMember member : clients.keySet()) {
        subject = member.name();
        Get linearizable = Get.of(Canary.KEY).countOnly();
        long current = client(member).kv().get(linearizable).join().getHeader().getRevision();
        revision = revision == 0 ? current : revision;
        hashes.put(subject, client(member).maintenance().hashKv(revision).join().getHash());
      }
      return Set.copyOf(hashes.values()).size() == 1
          ? Optional.empty()
          : Optional.of("the hashes at revision " + revision + " are " + hashes);
    } catch (CompletionException | IOException e) {
      return Optional.of(subject + " does not respond: " + e);
    }
  }

  @Override
  public void close() {
    anyMember.close();
    clients.values().forEach(RpcClient::close);
  }
}
