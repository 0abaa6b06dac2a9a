package io.kvorum.e2e.cluster;

import static io.kvorum.common.PortReservations.loopbackPort;
import static io.kvorum.e2e.Polling.await;
import static java.util.stream.Collectors.joining;

import io.grpc.StatusRuntimeException;
import io.kvorum.e2e.cluster.ClusterBuilder.Transport;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.MemberAddRequest;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.MemberRemoveRequest;
import io.kvorum.proto.etcd.MoveLeaderRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/// A cluster of Kvorum or etcd processes on the loopback interface.
///
/// ```java
/// try (Cluster cluster = Cluster.start(directory)) {
///   ClusterMember leader = cluster.leader();
///   leader.kill();
///   cluster.leader().kv().put(request);
///   leader.restart();
/// }
/// ```
///
/// Use [#builder] for anything other than three plain Kvorum members. All members are killed when
/// the cluster is closed, when it fails to start, and when the JVM exits.
public final class Cluster implements AutoCloseable {
  private final ClusterBuilder config;
  private final List<ClusterMember> members = new CopyOnWriteArrayList<>();

  /// Every member ever created, including those that are not part of the cluster membership.
  private final List<ClusterMember> allMembers = new CopyOnWriteArrayList<>();

  private final Thread shutdownHook = new Thread(this::destroy, "close-cluster");
  private @Nullable PeerNetwork network;

  Cluster(ClusterBuilder config) throws IOException {
    this.config = config;
    Runtime.getRuntime().addShutdownHook(shutdownHook);
    try {
      if (config.transport == Transport.PROXIED) {
        createProxiedMembers();
      } else {
        for (int i = 0; i < config.size; i++) {
          members.add(newMember(name(i)));
        }
      }
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
    if (!config.usesDiscovery) {
      members.forEach(member -> member.addFlags(initialClusterFlag(members)));
    }
  }

  /// Returns a builder for a cluster that keeps its files under `directory`.
  public static ClusterBuilder builder(Path directory) {
    return new ClusterBuilder(directory);
  }

  /// Starts three Kvorum members with a [stable leader][ClusterBuilder#stableLeader], and waits
  /// until they are healthy.
  public static Cluster start(Path directory, String... flags) throws IOException {
    return builder(directory).stableLeader().flags(flags).start();
  }

  /// Starts every member that is not running, and waits until all are healthy. Closes the cluster
  /// if that fails.
  public Cluster start() throws IOException {
    try {
      for (ClusterMember member : members) {
        member.start();
      }
      for (ClusterMember member : members) {
        member.awaitHealthy();
      }
      return this;
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  /// Shuts down all members gracefully, keeping their data.
  public void stop() throws InterruptedException {
    for (ClusterMember member : members) {
      member.stop();
    }
  }

  private static String name(int index) {
    return "n" + (index + 1);
  }

  private void createProxiedMembers() throws IOException {
    List<InetSocketAddress> addresses = new ArrayList<>();
    for (int i = 0; i < config.size; i++) {
      addresses.add(new InetSocketAddress(InetAddress.getLoopbackAddress(), loopbackPort()));
    }
    network =
        new PeerNetwork(addresses, () -> members.stream().map(ClusterMember::livePid).toList());
    for (int i = 0; i < config.size; i++) {
      ClusterMember member = newMember(name(i), config.url(network().port(i)));
      member.addFlags("--listen-peer-urls=" + config.url(addresses.get(i).getPort()));
      members.add(member);
    }
  }

  /// Creates a member with this cluster's settings, but neither starts it nor adds it to the
  /// membership. It is closed with the cluster. Its peer traffic is never proxied.
  public ClusterMember newMember(String name) throws IOException {
    if (config.transport == Transport.UNIX_SOCKETS) {
      return newMember(name, "unix://" + config.directory.resolve(name).resolve("peer.sock"));
    }
    int port = loopbackPort();
    ClusterMember member = newMember(name, config.url(config.peerAdvertiseHost, port));
    if (!config.peerListenHost.equals(config.peerAdvertiseHost)) {
      member.addFlags("--listen-peer-urls=" + config.url(config.peerListenHost, port));
    }
    return member;
  }

  private ClusterMember newMember(String name, String peerUrl) throws IOException {
    ClusterMember member = new ClusterMember(config, name, peerUrl);
    allMembers.add(member);
    return member;
  }

  /// Returns the `--initial-cluster` flag that lists the given members.
  public static String initialClusterFlag(List<ClusterMember> members) {
    return members.stream()
        .map(member -> member.name() + "=" + member.peerUrl())
        .collect(joining(",", "--initial-cluster=", ""));
  }

  /// The current members: the initial ones, named `n1`, `n2` and so on, then any that were added.
  public List<ClusterMember> members() {
    return List.copyOf(members);
  }

  public ClusterMember member(int index) {
    return members.get(index);
  }

  /// The client addresses of [#members()], in the same order.
  public List<String> endpoints() {
    return members.stream().map(ClusterMember::endpoint).toList();
  }

  /// The network between the members of a [proxied][ClusterBuilder#proxied] cluster.
  public PeerNetwork network() {
    return Objects.requireNonNull(network, "the cluster is not proxied");
  }

  /// Waits until a member reports that it is the leader, and returns it.
  public ClusterMember leader() {
    return await("a leader").until(this::findLeader, Optional::isPresent).orElseThrow();
  }

  private Optional<ClusterMember> findLeader() {
    return members.stream().filter(ClusterMember::isResponsiveLeader).findFirst();
  }

  /// Waits for a leader, and returns all other members.
  public List<ClusterMember> followers() {
    ClusterMember leader = leader();
    return members.stream().filter(member -> !member.equals(leader)).toList();
  }

  /// Makes `target` the leader. Retries, because a leader aborts the transfer if the target needs
  /// more than an election timeout to catch up.
  public void transferLeadership(ClusterMember target) {
    MoveLeaderRequest request = MoveLeaderRequest.newBuilder().setTargetID(target.id()).build();
    await(target.name() + " to become the leader")
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .until(() -> {
          var _ = leader().maintenance().moveLeader(request);
          return target.isLeader();
        });
  }

  /// Adds a voting member and configures it to join, but does not start it.
  public ClusterMember addMember(String name) throws IOException {
    return add(newMember(name), MemberAddRequest.newBuilder());
  }

  /// Like [#addMember], for a learner.
  public ClusterMember addLearner(String name) throws IOException {
    return add(newMember(name), MemberAddRequest.newBuilder().setIsLearner(true));
  }

  private ClusterMember add(ClusterMember member, MemberAddRequest.Builder builder) {
    MemberAddRequest request = builder.addPeerURLs(member.peerUrl()).build();
    // The request is rejected until the members have been connected for a few seconds.
    List<String> peerUrls =
        await(member.name() + " to be added")
            .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
            .until(() -> leader().cluster().memberAdd(request), Objects::nonNull)
            .getMembersList()
            .stream()
            .flatMap(memberInfo -> memberInfo.getPeerURLsList().stream())
            .toList();
    members.add(member);
    members.removeIf(existing -> !peerUrls.contains(existing.peerUrl()));
    member.addFlags(initialClusterFlag(members), ClusterMember.JOIN_FLAG);
    return member;
  }

  /// Removes a member from the membership without stopping its process or deleting its data.
  public void removeMember(ClusterMember member) {
    // As with an addition, the members must have been connected for a few seconds.
    await(member.name() + " to be removed")
        .ignoreExceptionsMatching(e -> String.valueOf(e.getMessage()).endsWith("unhealthy cluster"))
        .untilAsserted(() -> removeIfListed(member));
    members.remove(member);
  }

  private void removeIfListed(ClusterMember member) {
    ClusterMember leader = leader();
    for (Member memberInfo :
        leader.cluster().memberList(MemberListRequest.getDefaultInstance()).getMembersList()) {
      if (memberInfo.getPeerURLsList().contains(member.peerUrl())) {
        MemberRemoveRequest request =
            MemberRemoveRequest.newBuilder().setID(memberInfo.getID()).build();
        var _ = leader.cluster().memberRemove(request);
      }
    }
  }

  @Override
  public void close() {
    try {
      Runtime.getRuntime().removeShutdownHook(shutdownHook);
    } catch (IllegalStateException _) {
      return; // The JVM is exiting, so the hook is already running.
    }
    destroy();
  }

  private void destroy() {
    try {
      allMembers.forEach(ClusterMember::close);
    } finally {
      if (network != null) {
        network.close();
      }
    }
  }
}
