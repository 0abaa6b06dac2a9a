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

/// Brings a member that was started with `--join` into a running cluster. The member adds itself as
/// a learner, unless the cluster has it on its list already. If the cluster refuses for a reason
/// that may pass, the member tries again.
///
/// A learner that has lost its data is removed and added again. This is safe, because a learner has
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

  /// A cluster that has this member on its list.
  public record Admitted(long clusterId, MemberId self, List<Member> members) {
    public Admitted {
      members = List.copyOf(members);
    }
  }

  /// Returns once the cluster has this member on its list.
  ///
  /// @param tls the settings for connections between members
  /// @throws DiscoveryFailure if the cluster refuses it for good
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
          .log("this member has lost its data and joins again as a new learner");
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
        ? "it has users, so set --join-user and --join-password"
        : reason;
  }

  /// Whether the cluster would refuse every further attempt, too. Other reasons may pass, such as
  /// too many learners or too few healthy members.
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
