package io.kvorum.embedded.runtime;

import static java.util.Comparator.comparing;

import io.kvorum.embedded.Fault;
import io.kvorum.embedded.TestCertificate;
import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestMember;
import io.kvorum.embedded.TestUser;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;

/// Implements [TestCluster]. It rejects calls on a closed cluster.
final class EmbeddedCluster implements TestCluster {
  private final ClusterAdmin admin;
  private final TemporaryCluster temporary;
  private final Optional<TemporaryCa> ca;
  private final ClusterResources resources;
  private final List<TestMember> members;

  /// Held while members are started or stopped. The members' own threads never take it.
  private final Object lifecycleLock = new Object();

  EmbeddedCluster(
      ClusterAdmin admin,
      TemporaryCluster temporary,
      Optional<TemporaryCa> ca,
      ClusterResources resources) {
    this.admin = admin;
    this.temporary = temporary;
    this.ca = ca;
    this.resources = resources;
    this.members =
        admin.members().stream()
            .<TestMember>map(member -> new EmbeddedMember(this, member))
            .toList();
  }

  @Override
  public List<URI> endpoints() {
    return members().stream().map(TestMember::endpoint).toList();
  }

  @Override
  public List<TestMember> members() {
    admin.checkOpen();
    return members;
  }

  @Override
  public TestMember leader() {
    return admin()
        .leader()
        .map(this::toMember)
        .orElseThrow(() ->
            new IllegalStateException("no member in this JVM is the leader; see awaitLeader()"));
  }

  @Override
  public TestMember follower() {
    Optional<MemberSupervisor> leader = admin().leader();
    return admin.members().stream()
        .filter(member -> member.isRunning() && !leader.equals(Optional.of(member)))
        .min(comparing(MemberSupervisor::isIsolated))
        .map(this::toMember)
        .orElseThrow(() ->
            new IllegalStateException("no follower is running in this JVM; see members(int)"));
  }

  @Override
  public TestMember awaitLeader() {
    return toMember(admin.awaitLeader());
  }

  private TestMember toMember(MemberSupervisor member) {
    return members.get(admin.members().indexOf(member));
  }

  @Override
  public Path caCertificate() {
    return ca().certificate();
  }

  @Override
  public SSLContext sslContext() {
    return ca().newClientContext();
  }

  @Override
  public TestCertificate clientCertificate(String commonName) {
    MemberSettings.checkArgument(!commonName.isEmpty(), "the common name must not be empty");
    return ca().certificateFor(commonName);
  }

  @Override
  public void rotateCa() {
    exclusively(cluster -> {
      ca().rotate();
      cluster.restartRunning();
    });
  }

  private TemporaryCa ca() {
    admin.checkOpen();
    return ca.orElseThrow(
        () -> new IllegalStateException("the cluster has no generated certificate; see tls()"));
  }

  @Override
  public TestUser addUser(String name, String password) {
    return EmbeddedUser.add(admin(), name, password);
  }

  @Override
  public Path backup() {
    return temporary().backup();
  }

  @Override
  public void restore(Path backup) {
    exclusively(cluster -> cluster.restore(backup));
  }

  @Override
  public void reset() {
    exclusively(TemporaryCluster::reset);
  }

  @Override
  public Fault loseNextResponse() {
    return temporary().faults().loseNextResponse();
  }

  @Override
  public void expireLease(long leaseId) {
    temporary().expireLease(leaseId);
  }

  @Override
  public long compact() {
    return temporary().compact();
  }

  @Override
  public void invalidateTokens() {
    temporary().invalidateTokens();
  }

  @Override
  public Fault raiseNoSpace() {
    return temporary().raiseNoSpace();
  }

  @Override
  public void close() {
    admin.markClosed();
    synchronized (lifecycleLock) {
      resources.close();
    }
  }

  @Override
  public String toString() {
    return "TestCluster" + members;
  }

  /// @throws IllegalStateException if the cluster is closed
  ClusterAdmin admin() {
    admin.checkOpen();
    return admin;
  }

  /// Runs an action that starts or stops members.
  ///
  /// @throws IllegalStateException if the cluster is closed
  void exclusively(Consumer<TemporaryCluster> action) {
    synchronized (lifecycleLock) {
      action.accept(temporary());
    }
  }

  /// @throws IllegalStateException if the cluster is closed
  void checkOpen() {
    admin.checkOpen();
  }

  private TemporaryCluster temporary() {
    admin.checkOpen();
    return temporary;
  }
}
