package io.kvorum.embedded.runtime;

import static java.util.function.Predicate.not;
import static java.util.stream.Collectors.toSet;

import com.google.protobuf.ByteString;
import io.kvorum.embedded.EmbeddedException;
import io.kvorum.embedded.Fault;
import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestMember;
import io.kvorum.embedded.runtime.MemberSupervisor.Membership;
import io.kvorum.embedded.runtime.fault.FaultInjector;
import io.kvorum.server.ServerAdmin;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// The operations that rely on all members of a cluster being in this JVM and on their data being
/// disposable.
///
/// The caller must serialize [#restart], [#restore], and [#reset] with everything else that starts
/// or stops a member. The other methods are thread-safe.
final class TemporaryCluster {
  private final ClusterAdmin admin;
  private final List<MemberSupervisor> members;
  private final FaultInjector faults;
  private final TemporaryBackups backups;
  private final Optional<ByteString> rootPasswordHash;

  /// The [FaultInjector] does not track these, because ending one requires a quorum.
  private final Set<Fault> noSpaceFaults = ConcurrentHashMap.newKeySet();

  /// Whether the cluster has started over, and has not had a quorum since.
  private boolean isBootstrapping;

  TemporaryCluster(
      ClusterAdmin admin,
      Path directory,
      FaultInjector faults,
      Optional<ByteString> rootPasswordHash) {
    this.backups = new TemporaryBackups(admin, directory);
    this.admin = admin;
    this.members = admin.members();
    this.faults = faults;
    this.rootPasswordHash = rootPasswordHash;
  }

  FaultInjector faults() {
    return faults;
  }

  /// See [TestCluster#expireLease].
  void expireLease(long leaseId) {
    String goal = "lease " + leaseId + " to expire";
    if (StorePlans.revokeLease(admin.awaitCaughtUp(WaitDeadline.start(goal)), leaseId).isEmpty()) {
      throw new IllegalArgumentException("lease " + leaseId + " does not exist");
    }
    admin.update(goal, server -> StorePlans.revokeLease(server, leaseId));
  }

  /// See [TestCluster#invalidateTokens].
  void invalidateTokens() {
    admin.update("the tokens to be invalidated", AuthPlans::invalidateTokens);
  }

  /// See [TestCluster#compact].
  long compact() {
    return admin.update("the compaction", StorePlans::compact).store().compactedRevision();
  }

  /// See [TestCluster#raiseNoSpace].
  Fault raiseNoSpace() {
    admin.update("the NOSPACE alarm to be raised", StorePlans::raiseNoSpace);
    Fault fault =
        new Fault() {
          @Override
          public void close() {
            if (noSpaceFaults.remove(this) && noSpaceFaults.isEmpty() && admin.isOpen()) {
              admin.update("the NOSPACE alarm to be cleared", StorePlans::clearNoSpace);
            }
          }
        };
    noSpaceFaults.add(fault);
    return fault;
  }

  /// See [TestMember#restart].
  void restart(MemberSupervisor member) {
    if (members.stream().allMatch(MemberSupervisor::isWiped)) {
      startOver();
    }
    if (member.isWiped()) {
      rejoin(member);
      return;
    }
    member.start();
    if (canReachQuorum(member)) {
      awaitServing(List.of(member));
    } else {
      member.runner().ifPresent(ServerRunner::reportStartFailure);
    }
  }

  /// Restarts the running members, one at a time.
  void restartRunning() {
    select(MemberSupervisor::isRunning).forEach(this::restart);
  }

  /// See [TestCluster#backup].
  Path backup() {
    return backups.save();
  }

  /// See [TestCluster#restore].
  void restore(Path backup) {
    backups.restore(backup);
    noSpaceFaults.clear();
    members.forEach(MemberSupervisor::start);
    // A restored cluster forms without its isolated members, if the others are a quorum.
    if (isQuorum(MemberSupervisor::isReachable)) {
      awaitServing(select(MemberSupervisor::isReachable));
    }
  }

  /// See [TestCluster#reset].
  void reset() {
    boolean isRecoverable = isQuorum(not(MemberSupervisor::isWiped)) && isMembershipUnchanged();
    noSpaceFaults.clear();
    faults.endAll();
    if (!isRecoverable) {
      startOver();
    }
    List<MemberSupervisor> stopped = select(member -> !member.isRunning() && !member.isWiped());
    stopped.forEach(MemberSupervisor::start);
    awaitServing(stopped);
    select(MemberSupervisor::isWiped).forEach(this::rejoin);

    admin.update(
        "the store to be emptied",
        server ->
            Stream.concat(
                    StorePlans.emptyStore(server).stream(),
                    AuthPlans.reset(server, rootPasswordHash).stream())
                .toList());
    admin.update("the compaction", StorePlans::compact);
    rootPasswordHash.ifPresent(admin::enableAuth);
    members.forEach(member -> member.logs().clear());
  }

  /// Discards all data, so that the members bootstrap a new cluster when they start.
  private void startOver() {
    members.forEach(MemberSupervisor::wipe);
    members.forEach(member -> member.setMembership(Membership.INITIAL));
    noSpaceFaults.clear();
    isBootstrapping = true;
  }

  /// Replaces a member that has lost its data, as an operator would: removes it, adds it with a new
  /// ID, and starts it.
  private void rejoin(MemberSupervisor member) {
    String name = member.spec().name();
    if (!canReachQuorum(member)) {
      throw new IllegalStateException(
          name
              + " has been wiped, and cannot rejoin unless it can reach a quorum of the other"
              + " members; restart them and end any isolation first, or call reset()");
    }
    awaitServing(List.of());
    URI peerUrl = member.spec().peerUrl();
    admin.update(name + " to be removed", server -> StorePlans.removeMember(server, peerUrl));
    admin.update(name + " to be added", server -> StorePlans.addVoter(server, peerUrl));
    member.setMembership(Membership.ADDED);
    member.start();
    try {
      awaitServing(List.of(member));
    } catch (EmbeddedException e) {
      member.wipe(); // so that the next attempt starts from a known state
      throw e;
    }
  }

  private void awaitServing(List<MemberSupervisor> started) {
    admin.awaitServing(started, WaitDeadline.start("the members to start"));
    if (isBootstrapping) {
      rootPasswordHash.ifPresent(admin::enableAuth);
      isBootstrapping = false;
    }
  }

  private boolean canReachQuorum(MemberSupervisor member) {
    return !member.isIsolated()
        && isQuorum(other -> other.isReachable() || (other.equals(member) && !member.isWiped()));
  }

  private boolean isQuorum(Predicate<MemberSupervisor> condition) {
    return select(condition).size() > members.size() / 2;
  }

  /// Returns false if a client has added, removed, or updated a member, which may have cost the
  /// cluster its quorum. A wiped member may be missing, because it has to be added again anyway.
  private boolean isMembershipUnchanged() {
    Set<String> allowed = peerUrls(members);
    Set<String> required = peerUrls(select(not(MemberSupervisor::isWiped)));
    return members.stream()
        .flatMap(member -> member.runner().flatMap(ServerRunner::server).stream())
        .map(TemporaryCluster::appliedPeerUrls)
        .allMatch(urls -> allowed.containsAll(urls) && urls.containsAll(required));
  }

  private static Set<String> peerUrls(List<MemberSupervisor> members) {
    return members.stream().map(member -> member.spec().peerUrl().toString()).collect(toSet());
  }

  private static Set<String> appliedPeerUrls(ServerAdmin server) {
    return server.clusterState().membership().getMembersList().stream()
        .flatMap(member -> member.getPeerUrlsList().stream())
        .collect(toSet());
  }

  private List<MemberSupervisor> select(Predicate<MemberSupervisor> condition) {
    return members.stream().filter(condition).toList();
  }
}
