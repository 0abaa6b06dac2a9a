package io.kvorum.simulation;

import io.kvorum.mvcc.rocks.MemoryRows;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.MemberListRequest;
import io.kvorum.proto.etcd.MemberListResponse;
import io.kvorum.raft.RoleKind;
import io.kvorum.simulation.check.LeaseModel;
import io.kvorum.simulation.machine.Scheduler;
import io.kvorum.simulation.machine.SimulatedHost;
import io.kvorum.simulation.machine.SimulatedNetwork;
import io.kvorum.simulation.workload.Client;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// The nodes that are meant to be members, and the other hosts of their network.
final class SimulatedCluster {
  private final Scheduler scheduler = Scheduler.current();
  private final SimulatedNetwork network;
  private final String namePrefix;
  private final Supplier<Consumer<MemoryRows>> observers;
  private final TinyLimits limits = new TinyLimits();
  private final List<SimulatedHost> hosts = new ArrayList<>();
  private final List<Node> nodes = new ArrayList<>();
  private final boolean hasAuth = scheduler.chance(0.4);
  private final boolean hasAutoReplace = scheduler.chance(0.7);
  private final boolean hasPriorities = scheduler.chance(0.5);
  private List<SimulatedHost> memberHosts = List.of();
  private int lastNodeNumber;

  /// Creates three or five nodes that will form a cluster.
  SimulatedCluster(
      SimulatedNetwork network, String namePrefix, Supplier<Consumer<MemoryRows>> observers) {
    this(network, namePrefix, Scheduler.current().chance(0.75) ? 3 : 5, observers);
  }

  /// Creates `size` nodes that will form a cluster.
  SimulatedCluster(
      SimulatedNetwork network,
      String namePrefix,
      int size,
      Supplier<Consumer<MemoryRows>> observers) {
    this.network = network;
    this.namePrefix = namePrefix;
    this.observers = observers;
    while (nodes.size() < size) {
      add(newNode());
    }
    String initialCluster =
        nodes.stream().map(node -> node + "=" + node.peerUrl()).collect(Collectors.joining(","));
    nodes.forEach(node -> node.settings().put("initial-cluster", initialCluster));
  }

  /// Returns a node that is not yet part of the cluster.
  Node newNode() {
    Node node = new Node(addHost(namePrefix + ++lastNodeNumber), limits, observers);
    if (hasAutoReplace) {
      node.settings().put("auto-replace", "true");
    }
    if (hasPriorities) {
      node.settings().put("leader-priority", String.valueOf(scheduler.random().nextInt(3)));
    }
    if (hasAuth && hasAutoReplace) {
      node.settings().put("join-user", "root:" + Client.PASSWORD);
    }
    return node;
  }

  /// Makes `node` join through the other nodes if its disk is empty.
  void useJoin(Node node) {
    node.settings().remove("initial-cluster");
    node.settings()
        .put(
            "join",
            nodes.stream()
                .filter(other -> !other.equals(node))
                .map(Node::clientUrl)
                .collect(Collectors.joining(",")));
    if (hasAuth) {
      node.settings().put("join-user", "root:" + Client.PASSWORD);
    }
  }

  SimulatedHost addHost(String name) {
    double drift = scheduler.random().nextDouble(-1, 1) * LeaseModel.MAX_CLOCK_DRIFT;
    hosts.add(network.addHost(name, 1 + drift));
    return hosts.getLast();
  }

  void add(Node node) {
    nodes.add(node);
    memberHosts = nodes.stream().map(Node::host).toList();
  }

  void remove(Node node) {
    node.hold();
    nodes.remove(node);
    memberHosts = nodes.stream().map(Node::host).toList();
  }

  /// Restarts the nodes that exit, forever.
  void supervise() {
    while (true) {
      for (Node node : nodes()) {
        node.supervise();
        scheduler.sleepMillis(10, 400);
      }
    }
  }

  SimulatedNetwork network() {
    return network;
  }

  boolean hasUndoWindows() {
    return limits.hasUndoWindows();
  }

  boolean hasAuth() {
    return hasAuth;
  }

  boolean hasAutoReplace() {
    return hasAutoReplace;
  }

  List<Node> nodes() {
    return List.copyOf(nodes);
  }

  List<SimulatedHost> hosts() {
    return hosts;
  }

  List<SimulatedHost> memberHosts() {
    return memberHosts;
  }

  /// Returns a random node, which is a leader at least half of the time if there is one.
  Node victim() {
    return nodes.stream()
        .filter(node -> node.status().filter(it -> it.role() == RoleKind.LEADER).isPresent())
        .findFirst()
        .filter(_ -> scheduler.chance(0.4))
        .orElseGet(() -> nodes.get(scheduler.random().nextInt(nodes.size())));
  }

  /// Returns whether one of the nodes with the highest priority leads.
  boolean hasPreferredLeader() {
    int highest = nodes.stream().mapToInt(Node::leaderPriority).max().orElseThrow();
    return nodes().stream()
        .filter(node -> node.leaderPriority() == highest)
        .anyMatch(node -> node.status().filter(it -> it.role() == RoleKind.LEADER).isPresent());
  }

  /// Returns whether the nodes are exactly the voters, and each serves linearizable reads.
  boolean isWhole(Client client) {
    List<String> names = nodes.stream().map(Node::toString).sorted().toList();
    return nodes().stream()
        .allMatch(node ->
            node.status().isPresent()
                && listMembers(client, node.host())
                    .filter(members -> members.stream().noneMatch(Member::getIsLearner))
                    .map(members -> members.stream().map(Member::getName).sorted().toList())
                    .equals(Optional.of(names)));
  }

  static Optional<List<Member>> listMembers(Client client, SimulatedHost member) {
    return client
        .call(
            member,
            ClusterGrpc.getMemberListMethod(),
            MemberListRequest.newBuilder().setLinearizable(true).build())
        .response()
        .map(MemberListResponse::getMembersList);
  }
}
