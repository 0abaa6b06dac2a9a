package io.kvorum.benchmarks.kubernetes;

import io.kvorum.benchmarks.load.BenchmarkKeys;
import java.util.EnumSet;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The size of a Kubernetes cluster, and the rate of each of its requests.
///
/// Kubernetes' default intervals give the rate of the guarded updates. The others keep their
/// proportions to those in the recording.
///
/// @param podUpdatesPerNode per second
/// @param hasPeriodicCalls whether the API servers also make the [PeriodicCalls]
public record Shape(int nodes, int pods, double podUpdatesPerNode, boolean hasPeriodicCalls) {
  private static final double LEASE_UPDATES = 0.1;
  private static final double NODE_UPDATES = 0.0033;
  private static final double POD_UPDATES = 0.03;

  /// The rate, per node and second, of a call that the recording has once.
  private static final double PER_RECORDED_CALL =
      (LEASE_UPDATES + NODE_UPDATES + POD_UPDATES) / 9_939;

  /// The resources that are only listed and watched. With the four others, there are 54.
  static final List<BenchmarkKeys> QUIET_RESOURCES =
      IntStream.range(0, 50).mapToObj(i -> keys("quiet-" + i, 20)).toList();

  static final BenchmarkKeys EVENTS = keys("events", Integer.MAX_VALUE);

  /// A request that falls due at random. The writes come first.
  enum Request {
    UPDATE_LEASE,
    UPDATE_NODE,
    UPDATE_POD,
    CREATE_OR_DELETE_POD,
    CREATE_EVENT,
    GET,
    GET_REVISION,
    REQUEST_PROGRESS
  }

  /// A cluster with one pod per node.
  public static Shape small(int nodes) {
    return new Shape(nodes, nodes, POD_UPDATES, true);
  }

  /// A cluster with ten pods per node.
  public static Shape large(int nodes) {
    return small(nodes).withPods(10 * nodes);
  }

  /// A cluster of 1,000 nodes whose pods change so often that it writes 4 MB/s. In Kubernetes'
  /// usual mix, that would take 1,400 writes per second, which leave three members on two cores no
  /// time for other work.
  public static Shape writingFourMegabytes(int pods) {
    return new Shape(1_000, pods, 0.387, false);
  }

  /// Returns a cluster with that many times the objects and requests.
  public Shape times(double factor) {
    return new Shape(
        (int) (factor * nodes), (int) (factor * pods), podUpdatesPerNode, hasPeriodicCalls);
  }

  public Shape withPods(int count) {
    return new Shape(nodes, count, podUpdatesPerNode, hasPeriodicCalls);
  }

  public Shape withoutPeriodicCalls() {
    return new Shape(nodes, pods, podUpdatesPerNode, false);
  }

  public double requestsPerSecond() {
    return nodes * requestsPerNode();
  }

  public double writesPerSecond() {
    return nodes
        * EnumSet.range(Request.UPDATE_LEASE, Request.CREATE_EVENT).stream()
            .mapToDouble(this::ratePerNode)
            .sum();
  }

  private double requestsPerNode() {
    return Stream.of(Request.values()).mapToDouble(this::ratePerNode).sum();
  }

  private double ratePerNode(Request request) {
    return switch (request) {
      case UPDATE_LEASE -> LEASE_UPDATES;
      case UPDATE_NODE -> NODE_UPDATES;
      case UPDATE_POD -> podUpdatesPerNode;
      case CREATE_OR_DELETE_POD -> (216 + 267) * PER_RECORDED_CALL;
      case CREATE_EVENT -> 1_438 * PER_RECORDED_CALL;
      case GET -> 1_154 * PER_RECORDED_CALL;
      case GET_REVISION -> 977 * PER_RECORDED_CALL;
      case REQUEST_PROGRESS -> 1_079 * PER_RECORDED_CALL;
    };
  }

  Request nextRequest(RandomGenerator random) {
    double choice = random.nextDouble(requestsPerNode());
    for (Request request : Request.values()) {
      choice -= ratePerNode(request);
      if (choice < 0) {
        return request;
      }
    }
    return Request.UPDATE_LEASE; // only by rounding
  }

  BenchmarkKeys leaseKeys() {
    return keys("leases", nodes);
  }

  BenchmarkKeys nodeKeys() {
    return keys("minions", nodes);
  }

  BenchmarkKeys podKeys() {
    return keys("pods", pods);
  }

  /// Returns the key ranges of all resources. That of the pods includes the short-lived ones, whose
  /// numbers follow those of [#podKeys].
  List<BenchmarkKeys> resources() {
    return Stream.concat(
            Stream.of(leaseKeys(), nodeKeys(), keys("pods", Integer.MAX_VALUE), EVENTS),
            QUIET_RESOURCES.stream())
        .toList();
  }

  private static BenchmarkKeys keys(String resource, int count) {
    return new BenchmarkKeys("/registry/" + resource + "/", count);
  }
}
