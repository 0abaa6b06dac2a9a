package io.kvorum.embedded.runtime;

import io.kvorum.embedded.DurableMember;
import java.net.URI;
import java.util.List;

/// Implements [DurableMember].
final class RunningDurableMember implements DurableMember {
  private final ClusterAdmin admin;
  private final MemberSupervisor supervisor;
  private final ClusterResources resources;

  RunningDurableMember(
      ClusterAdmin admin, MemberSupervisor supervisor, ClusterResources resources) {
    this.admin = admin;
    this.supervisor = supervisor;
    this.resources = resources;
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
    admin.transferLeadership(supervisor);
  }

  @Override
  public synchronized void close() {
    admin.markClosed();
    resources.close();
  }

  @Override
  public String toString() {
    return name() + " at " + endpoint();
  }
}
