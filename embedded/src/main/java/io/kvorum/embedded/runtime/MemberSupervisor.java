package io.kvorum.embedded.runtime;

import io.kvorum.common.FileOperations;
import io.kvorum.common.Threads;
import io.kvorum.embedded.EmbeddedException;
import io.kvorum.embedded.runtime.ServerRunner.Exit;
import io.kvorum.embedded.runtime.fault.MemberFaults;
import io.kvorum.embedded.runtime.logging.RecentLogs;
import io.kvorum.embedded.runtime.logging.RecentLogs.Warnings;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.ServerAdmin;
import java.io.Closeable;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;

/// Starts and stops one member, and holds what outlasts a restart: its settings, logs, and faults.
///
/// The queries are thread-safe. The caller must serialize the methods that change the member.
final class MemberSupervisor implements Closeable {
  private final MemberSpec spec;
  private final Consumer<KvorumServer.Builder> configuration;
  private final Optional<MemberFaults> faults;
  private final Consumer<Throwable> failureListener;
  private final ThreadGroup threads;
  private final RecentLogs logs;
  private volatile Optional<ServerRunner> runner = Optional.empty();
  private volatile Membership membership = Membership.INITIAL;

  /// How the member gets into its cluster if it is started with an empty data directory.
  enum Membership {
    /// It is one of the members that bootstrap the cluster.
    INITIAL,
    /// It cannot: it has lost its data, and with it the votes that it has cast (raft-M12).
    LOST,
    /// It has been added to the running cluster with a new ID.
    ADDED
  }

  /// @param faults empty for a durable member
  /// @param failureListener must not block
  MemberSupervisor(
      MemberSpec spec,
      Consumer<KvorumServer.Builder> configuration,
      Optional<MemberFaults> faults,
      Consumer<Throwable> failureListener) {
    this.spec = spec;
    this.configuration = configuration;
    this.faults = faults;
    this.failureListener = failureListener;
    this.threads = Threads.newGroup(spec.name());
    this.logs =
        RecentLogs.open(threads, faults.isPresent() ? Warnings.EXPECTED : Warnings.REPORTED);
  }

  MemberSpec spec() {
    return spec;
  }

  RecentLogs logs() {
    return logs;
  }

  /// Returns the faults of a member of a temporary cluster.
  MemberFaults faults() {
    return faults.orElseThrow();
  }

  /// Returns the current or last run, unless the member has been wiped since.
  Optional<ServerRunner> runner() {
    return runner;
  }

  /// Returns the server while it is serving clients.
  Optional<ServerAdmin> server() {
    return runner.filter(ServerRunner::isRunning).flatMap(ServerRunner::server);
  }

  boolean isRunning() {
    return runner.filter(ServerRunner::isRunning).isPresent();
  }

  boolean isIsolated() {
    return faults.filter(MemberFaults::isIsolated).isPresent();
  }

  /// Returns whether the member can take part in a quorum.
  boolean isReachable() {
    return isRunning() && !isIsolated();
  }

  boolean isWiped() {
    return membership == Membership.LOST;
  }

  void setMembership(Membership membership) {
    this.membership = membership;
  }

  /// Starts the member in the background, after stopping it if it is running.
  void start() {
    stop();
    boolean isAdded = membership == Membership.ADDED;
    ServerRunner next =
        new ServerRunner(
            spec,
            threads,
            configuration.andThen(server -> {
              if (isAdded) {
                server.set("initial-cluster-state", "existing");
              }
              faults.ifPresent(server::hooks);
            }),
            failureListener);
    next.start();
    runner = Optional.of(next);
  }

  void stop() {
    exit(new Exit.Shutdown());
  }

  void crash() {
    exit(new Exit.Crash());
  }

  void wipe() {
    crash();
    runner = Optional.empty();
    membership = Membership.LOST;
    try {
      FileOperations.deleteTree(spec.dataDirectory());
    } catch (IOException e) {
      throw new EmbeddedException("cannot delete the data of " + spec.name(), e);
    }
  }

  private void exit(Exit reason) {
    runner.ifPresent(current -> {
      current.requestExit(reason);
      current.awaitExit();
    });
  }

  /// Stops the member for good. A temporary member crashes, because its data is about to be deleted
  /// and its peers are stopping too, so there is no point in flushing or transferring leadership.
  @Override
  public void close() {
    exit(faults.isPresent() ? new Exit.Crash() : new Exit.Shutdown());
    logs.close();
  }
}
