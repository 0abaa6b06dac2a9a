package io.kvorum.e2e.hostile;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.CertificateFiles;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.TestCertificateAuthority;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.StatusRequest;
import io.kvorum.proto.etcd.StatusResponse;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/// A cluster with authentication enabled, whose members are sized for a container memory limit.
///
/// Members are started by the distribution's launcher, so they run with the production JVM options.
/// No cgroup enforces the limit: the heap size and off-heap budgets are set to the values that the
/// launcher and the server's `MemoryDefaults` would derive, and [Member#peakResidentBytes] shows
/// whether the member would have been OOM-killed.
final class Testbed implements AutoCloseable {
  /// The default allows for slow test machines. The server default is 1000.
  private static final int ELECTION_TIMEOUT_MILLIS =
      Integer.getInteger("kvorum.hostile.electionTimeout", 3_000);

  private final Cluster cluster;
  private final List<Member> members = new ArrayList<>();
  private final Map<User, String> tokens = new EnumMap<>(User.class);

  /// The identity of a client.
  enum User {
    /// Has no credentials.
    ANONYMOUS,
    /// Has a token, but no permissions.
    NO_ROLES,
    /// Can read and write `hostile/` and `shared/`.
    PERMITTED,
    /// Can read and write `good/` and `shared/`.
    WELL_BEHAVED,
    /// Only authenticates, so that a flood of new tokens does not evict any that a test uses.
    AUTH_FLOODER,
    ROOT;

    String userName() {
      return name().toLowerCase(Locale.ROOT);
    }

    AuthenticateRequest authenticateRequest() {
      return AuthenticateRequest.newBuilder().setName(userName()).setPassword("secret").build();
    }
  }

  /// @param tlsPort a second client port, with TLS
  record Member(ServerProcess process, int tlsPort, int peerPort, long clusterId) {
    int clientPort() {
      return process.clientPort();
    }

    long peakResidentBytes() throws IOException {
      return process.peakResidentBytes();
    }
  }

  /// Startup options for the members.
  ///
  /// @param memoryMib the memory limit of each member, at most 1024
  record Options(int size, int memoryMib, String jvmOptions, int bcryptCost) {
    /// In a short test, the C2 compiler costs more CPU time than it saves.
    static final String WITHOUT_C2 = "-XX:TieredStopAtLevel=1";

    static Options of(int size, int memoryMib) {
      return new Options(size, memoryMib, WITHOUT_C2, 4);
    }
  }

  private Testbed(Cluster cluster) {
    this.cluster = cluster;
  }

  static Testbed start(Path directory, Options options, Dataset... datasets) throws IOException {
    CertificateFiles tls =
        new TestCertificateAuthority("ca").issueTo(directory.resolve("tls"), "server", "127.0.0.1");

    long memoryBytes = (long) options.memoryMib() << 20;
    Cluster cluster =
        Cluster.builder(directory)
            .command(launcher(options))
            .size(options.size())
            .extraTlsPort()
            .flags(
                "--cert-file=" + tls.certificate(),
                "--key-file=" + tls.key(),
                "--election-timeout=" + ELECTION_TIMEOUT_MILLIS,
                "--bcrypt-cost=" + options.bcryptCost(),
                "--auth-token-ttl=86400",
                "--auto-compaction-retention=1m",
                "--kvorum-storage-memory-bytes=" + memoryBytes / 8,
                "--kvorum-read-memory-bytes=" + memoryBytes / 8,
                "--kvorum-network-memory-bytes=" + memoryBytes / 16)
            .start();
    Testbed testbed = new Testbed(cluster);
    try {
      testbed.setUp(datasets);
      return testbed;
    } catch (RuntimeException e) {
      testbed.close();
      throw e;
    }
  }

  private static List<String> launcher(Options options) {
    Path root = Path.of(System.getProperty("kvorum.root", ".")).toAbsolutePath();
    return List.of(
        "env",
        "KVORUM_HOME=" + root.resolve("cli/target/dist"),
        "KVORUM_JAVA_HOME=" + System.getProperty("java.home"),
        "KVORUM_JAVA_OPTS=-XX:+UseSerialGC -Xmx%dm %s"
            .formatted(options.memoryMib() / 4, options.jvmOptions()),
        root.resolve("deploy/distribution/kvorum").toString(),
        "server");
  }

  private void setUp(Dataset... datasets) {
    int port = cluster.member(0).clientPort();
    try (Session session = new Session(port, Optional.empty())) {
      long clusterId = status(session).getHeader().getClusterId();
      for (ClusterMember member : cluster.members()) {

        int peerPort = URI.create(member.peerUrl()).getPort();
        members.add(new Member(member.process(), member.tlsPort(), peerPort, clusterId));
      }
      for (Dataset dataset : datasets) {
        dataset.load(session);
      }
      enableAuth(session);
    }
  }

  private void enableAuth(Session session) {
    List<User> users = List.of(User.values()).subList(1, User.values().length);
    for (User user : users) {
      session
          .auth()
          .userAdd(
              AuthUserAddRequest.newBuilder()
                  .setName(user.userName())
                  .setPassword(user.authenticateRequest().getPassword())
                  .build());
    }
    grant(session, User.ROOT);
    grant(session, User.PERMITTED, "hostile", "shared");
    grant(session, User.WELL_BEHAVED, "good", "shared");
    session.auth().authEnable(AuthEnableRequest.getDefaultInstance());
    for (User user : users) {
      tokens.put(user, session.auth().authenticate(user.authenticateRequest()).getToken());
    }
  }

  /// Grants the user a role of the same name, with access to the keys under these prefixes.
  private static void grant(Session session, User user, String... directories) {
    String name = user.userName();
    session.auth().roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
    for (String directory : directories) {
      Permission.Builder permission =
          Permission.newBuilder()
              .setPermType(Permission.Type.READWRITE)
              .setKey(copyFromUtf8(directory + "/"))
              .setRangeEnd(copyFromUtf8(directory + "0"));
      session
          .auth()
          .roleGrantPermission(
              AuthRoleGrantPermissionRequest.newBuilder()
                  .setName(name)
                  .setPerm(permission)
                  .build());
    }
    session
        .auth()
        .userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
  }

  List<Member> members() {
    return List.copyOf(members);
  }

  Member leader() {
    for (Member member : members) {
      StatusResponse status = status(member);
      if (status.getLeader() == status.getHeader().getMemberId()) {
        return member;
      }
    }
    throw new AssertionError("there is no leader");
  }

  /// Returns the Raft term of each member. Fails if a member has exited or does not respond.
  List<Long> terms() {
    return members.stream().map(member -> status(member).getRaftTerm()).toList();
  }

  private StatusResponse status(Member member) {
    assertThat(member.process().isAlive()).as("n%d is alive", members.indexOf(member) + 1).isTrue();
    try (Session root = connect(member, User.ROOT)) {
      return status(root);
    }
  }

  private static StatusResponse status(Session session) {
    return session.maintenance().status(StatusRequest.getDefaultInstance());
  }

  Session connect(Member member, User user) {
    return new Session(member.clientPort(), Optional.ofNullable(tokens.get(user)));
  }

  /// Starts an attack, which runs until the returned attacker is closed.
  Attacker attack(Member target, User user, Attack attack) throws IOException {
    Attacker attacker = new Attacker(target, Optional.ofNullable(tokens.get(user)));
    attack.launch(attacker);
    return attacker;
  }

  @Override
  public void close() {
    cluster.close();
  }
}
