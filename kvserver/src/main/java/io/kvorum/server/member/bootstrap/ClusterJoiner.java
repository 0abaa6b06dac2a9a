package io.kvorum.server.member.bootstrap;

import io.grpc.Status;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.proto.etcd.MemberListResponse;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.data.BootstrapInfo;
import io.kvorum.replica.membership.MemberIds;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.server.config.MemberConfig.Discovery;
import io.kvorum.server.config.MemberConfig.Identity;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Implements `--join`: adds this member to a running cluster as a learner, unless it is already in
/// the member list. Transient errors are retried.
///
/// A learner that has lost its data is removed and re-added, which is safe because a learner has
/// never voted.
public final class ClusterJoiner {
  private static final Logger log = LoggerFactory.getLogger(ClusterJoiner.class);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  /// The error for a client certificate whose common name is not a user.
  private static final String UNKNOWN_USER = "etcdserver: user name not found";

  private final List<String> localUrls;
  private final TlsConfig tls;
  private final RpcClient client;

  private ClusterJoiner(List<String> localUrls, TlsConfig tls, RpcClient client) {
    this.localUrls = localUrls;
    this.tls = tls;
    this.client = client;
  }

  /// Blocks until this member is in the cluster's member list.
  ///
  /// @param tls the peer TLS settings
  /// @throws DiscoveryException if the cluster rejects the member with a non-retryable error
  static BootstrapInfo joinCluster(Identity identity, Discovery.Join join, TlsConfig tls)
      throws DiscoveryException {
    StartupProgressLogger wait = StartupProgressLogger.begin("the cluster to add this member");
    try (wait;
        RpcClient client = DiscoveryClientFactory.create(join.cluster(), builder -> {})) {
      return new ClusterJoiner(
              MemberIds.sortedUrls(identity.advertisedUrls().peerUrls()), tls, client)
          .joinCluster();
    }
  }

  private BootstrapInfo joinCluster() throws DiscoveryException {
    String lastReason = "";
    while (true) {
      try {
        Optional<BootstrapInfo> joined = findSelf(client.members().list().join());
        if (joined.isPresent()) {
          return joined.get();
        }
        client.members().addLearner(localUrls).join();
      } catch (CompletionException e) {
        if (!(e.getCause() instanceof RpcException failure)) {
          throw e;
        }
        checkRetryable(failure);
        String reason = String.valueOf(failure.getMessage());
        if (!reason.equals(lastReason)) {
          log.atWarn().addKeyValue("reason", reason).log("waiting to join the cluster");
          lastReason = reason;
        }
        sleep(RETRY_INTERVAL);
      }
    }
  }

  private Optional<BootstrapInfo> findSelf(MemberListResponse cluster) {
    List<Member> members =
        cluster.getMembersList().stream().map(ClusterJoiner::toStoredMember).toList();
    Optional<Member> self =
        members.stream()
            .filter(member -> member.getPeerUrlsList().stream().sorted().toList().equals(localUrls))
            .findFirst();
    if (self.isEmpty()) {
      return Optional.empty();
    }
    MemberId id = new MemberId(self.get().getId());
    long clusterId = cluster.getHeader().getClusterId();
    if (self.get().getLearner()
        && !self.get().getName().isEmpty()
        && RemoteClusterClient.findDuplicate(id, clusterId, localUrls, tls).isEmpty()) {
      log.atInfo()
          .addKeyValue("member-id", id)
          .log("this member has lost its data and is rejoining as a new learner");
      client.members().remove(id.value()).join();
      return Optional.empty();
    }
    return Optional.of(
        new BootstrapInfo(clusterId, id, members, BootstrapInfo.Kind.EXISTING_CLUSTER));
  }

  private static Member toStoredMember(io.kvorum.proto.etcd.Member member) {
    return Member.newBuilder()
        .setId(member.getID())
        .setName(member.getName())
        .addAllPeerUrls(member.getPeerURLsList())
        .addAllClientUrls(member.getClientURLsList())
        .setLearner(member.getIsLearner())
        .build();
  }

  /// Throws if `failure` means that the cluster will never let this member join.
  public static void checkRetryable(RpcException failure) throws DiscoveryException {
    if (isPermanent(failure)) {
      throw new DiscoveryException("cannot join the cluster: " + describe(failure), failure);
    }
  }

  private static String describe(RpcException failure) {
    String reason = String.valueOf(failure.getMessage());
    return reason.equals("etcdserver: user name is empty") || reason.equals(UNKNOWN_USER)
        ? "authentication is enabled; set --join-user and --join-password"
        : reason;
  }

  /// Returns whether the error is non-retryable. Other errors, such as too many learners or too few
  /// healthy members, can be transient.
  private static boolean isPermanent(RpcException failure) {
    Status.Code code = failure.code();
    return code == Status.Code.INVALID_ARGUMENT
        || code == Status.Code.PERMISSION_DENIED
        || code == Status.Code.UNAUTHENTICATED
        || code == Status.Code.UNIMPLEMENTED
        || UNKNOWN_USER.equals(failure.getMessage());
  }

  /// Waits between two attempts to find or join a cluster.
  static void sleep(Duration duration) throws DiscoveryException {
    try {
      Thread.sleep(duration);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new DiscoveryException("interrupted while joining the cluster", e);
    }
  }
}
