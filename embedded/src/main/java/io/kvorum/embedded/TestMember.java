package io.kvorum.embedded;

import java.net.URI;
import java.time.Duration;
import java.util.List;

/// A member of a temporary cluster. It keeps its name and endpoint across restarts.
///
/// The rules for faults and exceptions in [TestCluster] apply, except that [#name], [#endpoint],
/// [#isRunning], and [#recentLogs] also work after the cluster has been closed. Instances are
/// thread-safe.
public interface TestMember {
  /// Returns the name that appears in the cluster's member list.
  String name();

  /// Returns the client URL.
  URI endpoint();

  /// Returns whether the member has been started, and has not stopped or failed since.
  boolean isRunning();

  /// Returns the member's most recent log lines at `INFO` and above, oldest first, regardless of
  /// the logging configuration. [TestCluster#reset] clears them.
  List<String> recentLogs();

  /// Transfers leadership to this member, and returns once it is the leader.
  ///
  /// @throws IllegalStateException if it is not running, or is isolated
  void becomeLeader();

  /// Fault: shuts the member down gracefully, as `SIGTERM` would. A leader transfers its leadership
  /// first. Has no effect on a stopped member.
  void stop();

  /// Fault: stops the member abruptly, as `SIGKILL` would. In-flight requests get no response, and
  /// the next start recovers from the Raft log. Has no effect on a stopped member.
  void crash();

  /// Fault: starts the member on the same ports, after stopping it if it is running. Returns once
  /// it is serving clients. If it cannot reach a quorum, this method returns immediately, and the
  /// member rejects requests until it can.
  ///
  /// @throws IllegalStateException if the member has been [wiped][#wipe] and cannot reach a quorum
  ///   of the others, which it needs in order to rejoin
  void restart();

  /// Fault: stops the member and deletes its data, as if its disk had been lost. On [#restart], it
  /// rejoins with a new member ID. If every member has been wiped, the cluster starts over with an
  /// empty store instead.
  void wipe();

  /// Fault: cuts the member off from the other members. Clients can still connect to it. Peer
  /// traffic is silently lost in both directions, so the members notice only through timeouts.
  ///
  /// @throws IllegalStateException if the cluster has only one member
  Fault isolate();

  /// Fault: holds back all traffic between clients and the member without closing any connection,
  /// so that calls hang. The traffic is delivered when the fault is closed, whereas
  /// [TestCluster#reset] discards it and resets the connections. The member's own timeouts still
  /// apply: it closes a new connection if no request gets through within 10 seconds.
  Fault blockClients();

  /// Fault: delays all traffic from the member to its clients by `delay`, preserving its order. If
  /// delays overlap, the longest one applies.
  ///
  /// @throws IllegalArgumentException if `delay` is negative
  Fault delayClients(Duration delay);

  /// Fault: closes all open client connections with a TCP reset. Clients can reconnect immediately.
  void resetConnections();
}
