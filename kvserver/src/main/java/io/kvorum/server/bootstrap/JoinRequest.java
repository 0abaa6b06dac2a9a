package io.kvorum.server.bootstrap;

import io.grpc.Status;
import io.kvorum.client.Client;
import io.kvorum.client.ClientException;
import io.kvorum.proto.etcd.MemberListResponse;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.membership.MemberIds;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.server.config.MemberConfig.Discovery;
import io.kvorum.server.config.MemberConfig.Identity;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.logging.StartupWait;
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
final class JoinRequest {
  private static final Logger log = LoggerFactory.getLogger(JoinRequest.class);
  private static final Duration PAUSE = Duration.ofSeconds(1);

  private final List<String> ownUrls;
  private final TlsConfig tls;
  private final Client client;

  private JoinRequest(List<String> ownUrls, TlsConfig tls, Client client) {
    this.ownUrls = ownUrls;
    this.tls = tls;
    this.client = client;
  }

  /// The cluster after this member has been added.
  public record Admitted(long clusterId, MemberId self, List<Member> members) {
    public Admitted {
      members = List.copyOf(members);
    }
  }

  /// Blocks until this member is in the cluster's member list.
  ///
  /// @param tls the peer TLS settings
  /// @throws DiscoveryFailure if the cluster rejects the member with a non-retryable error
  public static Admitted seek(Identity identity, Discovery.Join join, TlsConfig tls)
      throws DiscoveryFailure {
    StartupWait wait = StartupWait.begin("the cluster to add this member");
    try (wait;
        Client client = ClusterClient.of(join.cluster())) {
      return new JoinRequest(MemberIds.texts(identity.advertised().peerUrls()), tls, client).seek();
    }
  }

  private Admitted seek() throws DiscoveryFailure {
    String last = "";
    while (true) {
      try {
        Optional<Admitted> admitted = admitted(client.members().list().join());
        if (admitted.isPresent()) {
          return admitted.get();
        }
        client.members().addLearner(ownUrls).join();
      } catch (CompletionException e) {
        if (!(e.getCause() instanceof ClientException failure)) {
          throw e;
        }
        if (isFinal(failure)) {
          throw new DiscoveryFailure("cannot join the cluster: " + explained(failure), failure);
        }
        String reason = String.valueOf(failure.getMessage());
        if (!reason.equals(last)) {
          log.atWarn().addKeyValue("reason", reason).log("waiting to join the cluster");
          last = reason;
        }
        pause();
      }
    }
  }

  private Optional<Admitted> admitted(MemberListResponse cluster) {
    List<Member> members = cluster.getMembersList().stream().map(JoinRequest::stored).toList();
    Optional<Member> self =
        members.stream()
            .filter(member -> member.getPeerUrlsList().stream().sorted().toList().equals(ownUrls))
            .findFirst();
    if (self.isEmpty()) {
      return Optional.empty();
    }
    MemberId id = new MemberId(self.get().getId());
    long clusterId = cluster.getHeader().getClusterId();
    if (self.get().getLearner()
        && !self.get().getName().isEmpty()
        && RemoteCluster.twinOf(id, clusterId, ownUrls, tls).isEmpty()) {
      log.atInfo()
          .addKeyValue("member-id", id)
          .log("this member has lost its data and is rejoining as a new learner");
      client.members().remove(id.value()).join();
      return Optional.empty();
    }
    return Optional.of(new Admitted(clusterId, id, members));
  }

  private static Member stored(io.kvorum.proto.etcd.Member member) {
    return Member.newBuilder()
        .setId(member.getID())
        .setName(member.getName())
        .addAllPeerUrls(member.getPeerURLsList())
        .addAllClientUrls(member.getClientURLsList())
        .setLearner(member.getIsLearner())
        .build();
  }

  private static String explained(ClientException failure) {
    String reason = String.valueOf(failure.getMessage());
    return reason.equals("etcdserver: user name is empty")
        ? "authentication is enabled; set --join-user and --join-password"
        : reason;
  }

  /// Returns whether the error is non-retryable. Other errors, such as too many learners or too few
  /// healthy members, can be transient.
  private static boolean isFinal(ClientException failure) {
    Status.Code code = failure.code();
    return code == Status.Code.INVALID_ARGUMENT
        || code == Status.Code.PERMISSION_DENIED
        || code == Status.Code.UNAUTHENTICATED
        || code == Status.Code.UNIMPLEMENTED;
  }

  private static void pause() throws DiscoveryFailure {
    try {
      Thread.sleep(PAUSE);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new DiscoveryFailure("interrupted while joining the cluster", e);
    }
  }
}
