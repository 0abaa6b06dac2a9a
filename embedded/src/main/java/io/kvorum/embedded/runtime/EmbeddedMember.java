package io.kvorum.embedded.runtime;

import io.kvorum.embedded.Fault;
import io.kvorum.embedded.TestMember;
import io.kvorum.embedded.runtime.fault.MemberFaults;
import java.net.URI;
import java.time.Duration;
import java.util.List;

/// Implements [TestMember]. It rejects the calls that are not allowed in the cluster's current
/// state.
final class EmbeddedMember implements TestMember {
  private final EmbeddedCluster cluster;
  private final MemberSupervisor supervisor;

  EmbeddedMember(EmbeddedCluster cluster, MemberSupervisor supervisor) {
    this.cluster = cluster;
    this.supervisor = supervisor;
  }

  @Override
  public String name() {
    return supervisor.spec().name();
  }

  @Override
  public URI endpoint() {
    return supervisor.spec().clientUrl();
  }

  @Override
  public boolean isRunning() {
    return supervisor.isRunning();
  }

  @Override
  public List<String> recentLogs() {
    return supervisor.logs().lines();
  }

  @Override
  public void becomeLeader() {
    cluster.admin().transferLeadership(supervisor);
  }

  @Override
  public void stop() {
    cluster.exclusively(temporary -> supervisor.stop());
  }

  @Override
  public void crash() {
    cluster.exclusively(temporary -> supervisor.crash());
  }

  @Override
  public void restart() {
    cluster.exclusively(temporary -> temporary.restart(supervisor));
  }

  @Override
  public void wipe() {
    cluster.exclusively(temporary -> supervisor.wipe());
  }

  @Override
  public Fault isolate() {
    MemberFaults faults = faults();
    if (cluster.members().size() == 1) {
      throw new IllegalStateException(
          "isolate() requires more than one member; start the cluster with members(3)");
    }
    return faults.isolate();
  }

  @Override
  public Fault blockClients() {
    return faults().blockClients();
  }

  @Override
  public Fault delayClients(Duration delay) {
    return faults().delayClients(delay);
  }

  @Override
  public void resetConnections() {
    faults().resetConnections();
  }

  private MemberFaults faults() {
    cluster.checkOpen();
    return supervisor.faults();
  }

  @Override
  public String toString() {
    return name() + " at " + endpoint();
  }
}
