package io.kvorum.admin.doctor;

import static io.kvorum.common.PortReservations.loopbackPort;
import static io.kvorum.proto.health.Finding.Severity.CRITICAL;
import static io.kvorum.proto.health.Finding.Severity.INFO;
import static io.kvorum.proto.health.Finding.Severity.OK;
import static io.kvorum.proto.health.Finding.Severity.WARNING;
import static io.kvorum.server.pipeline.Calls.failureOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.kvorum.admin.AdminFeature;
import io.kvorum.archive.ArchiveFeature;
import io.kvorum.archive.ArchiveProvider;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.proto.etcd.AuthEnableRequest;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.SnapshotRequest;
import io.kvorum.proto.health.Finding;
import io.kvorum.proto.health.Finding.Severity;
import io.kvorum.proto.health.MemberHealth;
import io.kvorum.proto.health.MemberHealth.Role;
import io.kvorum.server.ApiProtocol;
import io.kvorum.server.EmbeddedMember;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.RunningMember;
import io.kvorum.server.TlsFlags;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.feature.Feature;
import io.kvorum.server.member.StartupException;
import io.kvorum.server.pipeline.Calls;
import io.kvorum.server.transport.tls.TestCa;
import io.netty.pkitesting.CertificateBuilder;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks that real members report what the diagnosis needs. Disk faults and lag need separate
/// processes, and are covered by `DoctorFaultsIT`.
class DoctorIT {
  private static final List<Feature> FEATURES =
      List.of(new ArchiveFeature(ArchiveProvider.BUILT_IN), new AdminFeature());
  private static final DoctorRequest ANONYMOUS = DoctorRequest.getDefaultInstance();

  @TempDir private Path directory;
  private final List<KvorumServer> servers = new ArrayList<>();
  private final List<ManagedChannel> channels = new ArrayList<>();

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    servers.forEach(KvorumServer::close);
  }

  private Channel connect(EmbeddedMember member) {
    channels.add(
        Grpc.newChannelBuilderForAddress(
                "127.0.0.1", member.clientPort(), InsecureChannelCredentials.create())
            .build());
    return channels.getLast();
  }

  private static DoctorResponse doctor(Channel channel, DoctorRequest request) {
    return AdminGrpc.newBlockingStub(channel).doctor(request);
  }

  private static DoctorResponse awaitDiagnosis(
      Channel channel, DoctorRequest request, Predicate<DoctorResponse> condition) {
    return await()
        .atMost(Duration.ofMinutes(1))
        .pollDelay(Duration.ZERO)
        .dontCatchUncaughtExceptions()
        .until(() -> doctor(channel, request), condition);
  }

  private static List<String> messages(DoctorResponse response, String check, Severity severity) {
    return response.getFindingsList().stream()
        .filter(finding -> finding.getCheck().equals(check) && finding.getSeverity() == severity)
        .map(Finding::getMessage)
        .toList();
  }

  private static String message(DoctorResponse response, String check, Severity severity) {
    assertThat(messages(response, check, severity)).as("%s", response).hasSize(1);
    return messages(response, check, severity).getFirst();
  }

  private static long put(Channel channel, int valueBytes) {
    return KVGrpc.newBlockingStub(channel)
        .put(
            PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setValue(ByteString.copyFrom(new byte[valueBytes]))
                .build())
        .getHeader()
        .getRevision();
  }

  private static DoctorRequest password(String name, String password) {
    return DoctorRequest.newBuilder().setName(name).setPassword(password).build();
  }

  private static Channel withToken(Channel channel, String token) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  /// Enables auth, and returns a token for alice, who has no roles.
  private static String enableAuth(Channel channel) {
    var auth = AuthGrpc.newBlockingStub(channel);
    for (String name : List.of("root", "alice")) {
      var _ = auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword("pw").build());
    }
    var _ =
        auth.userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    var _ = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    return auth.authenticate(
            AuthenticateRequest.newBuilder().setName("alice").setPassword("pw").build())
        .getToken();
  }

  private static KvorumServer start(KvorumServer.Builder builder) {
    try {
      return builder.set("election-timeout", "1000").set("bcrypt-cost", "4").start();
    } catch (StartupException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void threeMembers_failOneAfterAnother_toleranceFallsAndThePasswordStillWorks() throws Exception {
    List<EmbeddedMember> members = new ArrayList<>();
    for (String name : List.of("n1", "n2", "n3")) {
      members.add(EmbeddedMember.in(directory, name));
    }
    List<Future<KvorumServer>> starting =
        members.stream()
            .map(member -> Calls.start(() -> start(member.builder(members).features(FEATURES))))
            .toList();
    for (Future<KvorumServer> server : starting) {
      servers.add(server.get());
    }
    Channel first = connect(members.getFirst());
    put(first, 1);

    DoctorResponse fresh =
        awaitDiagnosis(
            first,
            password("ignored", "while auth is off"),
            it -> it.getSeverity() == INFO && !messages(it, "leader", OK).isEmpty());
    assertFresh(fresh, members.getFirst());

    String token = enableAuth(first);
    DoctorRequest alice = password("alice", "pw");
    servers.get(2).close();
    DoctorResponse degraded = awaitDiagnosis(first, alice, it -> it.getFailureTolerance() == 0);
    assertThat(message(degraded, "members", WARNING))
        .startsWith("Member n3 does not respond to n1");
    assertThat(message(degraded, "auth", OK)).isNotEmpty();

    servers.get(1).admin().crash();
    DoctorResponse lost =
        awaitDiagnosis(
            first,
            alice,
            it -> it.getFailureTolerance() < 0 && !it.getLeaderChanges(0).hasLeader());
    assertThat(lost.getSeverity()).isEqualTo(CRITICAL);
    assertThat(lost.getVerdict()).startsWith("n1 cannot reach a quorum");
    assertCredentialsAreCheckedLocally(first, token);
  }

  private static void assertFresh(DoctorResponse response, EmbeddedMember first) {
    assertThat(response.getVerdict()).startsWith("The cluster is healthy.");
    assertThat(response.getFailureTolerance()).isEqualTo(1);
    assertThat(response.getFindingsList())
        .filteredOn(finding -> finding.getSeverity() == INFO)
        .map(Finding::getCheck)
        .containsExactly("disk", "compaction", "backup", "tls", "auth");
    assertThat(response.getMembersList())
        .map(MemberHealth::getRole)
        .containsExactlyInAnyOrder(Role.LEADER, Role.FOLLOWER, Role.FOLLOWER);
    assertThat(response.getLeaderChanges(0).getLeader().getName()).startsWith("n");
    assertThat(response.getLeaderChanges(0).getTimeMillis())
        .isBetween(1L, response.getTimeMillis());
    assertThat(response.getMembersList())
        .filteredOn(member -> member.getMember().getId() == response.getHeader().getMemberId())
        .singleElement()
        .satisfies(member -> {
          assertThat(member.getMember().getName()).isEqualTo("n1");
          assertThat(member.getClientUrls(0)).endsWith(":" + first.clientPort());
          assertThat(member.getRequests()).isEqualTo(1);
          assertThat(member.getRequestMicros()).isPositive();
          assertThat(member.getUptimeMillis()).isPositive();
          assertThat(member.getSizeBytes()).isGreaterThan(1);
          assertThat(member.getQuotaBytes()).isEqualTo(2L << 30);
        });
  }

  private static void assertCredentialsAreCheckedLocally(Channel channel, String token) {
    assertThat(doctor(withToken(channel, token), ANONYMOUS).getSeverity()).isEqualTo(CRITICAL);
    assertThat(failureOf(() -> doctor(channel, ANONYMOUS)).getDescription())
        .isEqualTo("etcdserver: user name is empty");
    Channel notYetApplied = withToken(channel, token + "000");
    assertThat(failureOf(() -> doctor(notYetApplied, ANONYMOUS)).getDescription())
        .isEqualTo("etcdserver: invalid auth token");
    for (DoctorRequest wrong :
        List.of(
            password("alice", "wrong"),
            password("alice", "x".repeat(100)),
            password("nobody", "pw"))) {
      assertThat(failureOf(() -> doctor(withToken(channel, token), wrong)).getDescription())
          .isEqualTo("etcdserver: authentication failed, invalid user ID or password");
    }
  }

  @Test
  void smallQuota_filledWithHistory_reportsCompactionThenQuotaThenTheAlarm() throws Exception {
    try (RunningMember member =
        new RunningMember(
            directory,
            builder ->
                builder
                    .features(FEATURES)
                    .set("quota-backend-bytes", "1000000")
                    .set("auto-disarm-nospace", "false"))) {
      Channel channel = member.channel(ApiProtocol.JSON);
      put(channel, 430_000);
      long revision = put(channel, 430_000);

      DoctorResponse filling = doctor(channel, ANONYMOUS);
      assertThat(message(filling, "compaction", WARNING))
          .contains("never been compacted", "420.0 KiB");
      assertThat(message(filling, "quota", WARNING)).contains("86%");

      var _ = failureOf(() -> put(channel, 430_000));
      var _ =
          KVGrpc.newBlockingStub(channel)
              .compact(CompactionRequest.newBuilder().setRevision(revision).build());
      MaintenanceGrpc.newBlockingStub(member.channel())
          .snapshot(SnapshotRequest.getDefaultInstance())
          .forEachRemaining(_ -> {});

      DoctorResponse full =
          awaitDiagnosis(channel, ANONYMOUS, it -> !messages(it, "backup", OK).isEmpty());
      assertThat(message(full, "alarms", CRITICAL)).contains("NOSPACE alarm is active for alone");
      assertThat(message(full, "compaction", OK)).endsWith("revision " + revision + ".");
      assertThat(message(full, "quota", OK)).contains("43%");
      assertThat(message(full, "backup", OK)).contains("downloaded from alone");
    }
  }

  @Test
  void connectionLimitExceeded_examined_namesTheClientOnlyToRoot() throws Exception {
    List<Socket> sockets = new ArrayList<>();
    try (RunningMember member =
        new RunningMember(
            directory, builder -> builder.features(FEATURES).set("kvorum-max-connections", "8"))) {
      Channel channel = withToken(member.channel(), enableAuth(member.channel()));
      assertThat(messages(doctor(channel, ANONYMOUS), "refusals", OK)).hasSize(1);

      for (int i = 0; i < 32; i++) {
        sockets.add(member.connect());
      }

      DoctorResponse forAlice =
          awaitDiagnosis(channel, ANONYMOUS, it -> messages(it, "refusals", OK).isEmpty());
      assertThat(message(forAlice, "refusals", WARNING))
          .contains("at its connection limit")
          .endsWith(" ago.");
      assertThat(message(doctor(channel, password("root", "pw")), "refusals", WARNING))
          .endsWith(" ago, to 127.0.0.1.");
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  @Test
  void neglectedMember_examined_reportsCertificatesBackupsTlsAndAuth() throws Exception {
    TestCa ca = new TestCa(directory.resolve("certificates"));
    Path backups = directory.resolve("backups");
    Path obstacle = Files.createFile(Files.createDirectories(backups).resolve("n1"));
    EmbeddedMember member = EmbeddedMember.in(directory, "n1");
    URI exposed = URI.create("http://0.0.0.0:" + member.clientPort());
    servers.add(
        start(
            member
                .builder(List.of(member))
                .features(FEATURES)
                .set("listen-client-urls", exposed + ",https://127.0.0.1:" + loopbackPort())
                .set("advertise-client-urls", "http://127.0.0.1:" + member.clientPort())
                .set("listen-peer-urls", member.peerUrl() + ",https://127.0.0.1:" + loopbackPort())
                .set("initial-advertise-peer-urls", member.peerUrl())
                .setAll(expiringIn(ca, "client", Duration.ofHours(84)).forClients())
                .setAll(expiringIn(ca, "peer", Duration.ofHours(-60)).forPeers())
                .set("auto-compaction-retention", "1h")
                .set("unsafe-no-fsync", "false")
                .set("archive", backups.toString())));

    DoctorResponse response =
        awaitDiagnosis(
            connect(member),
            ANONYMOUS,
            it -> messages(it, "backup", WARNING).toString().contains("cannot write"));

    assertThat(message(response, "backup", WARNING)).contains(obstacle.toString());
    assertThat(message(response, "certificates", WARNING))
        .isEqualTo("The client certificate of n1 expires in 3 days.");
    assertThat(message(response, "certificates", CRITICAL))
        .startsWith("The peer certificate of n1 expired 2 days ago");
    assertThat(message(response, "tls", WARNING)).endsWith("to n1 (" + exposed + ").");
    assertThat(message(response, "auth", WARNING)).contains("reach n1 (" + exposed + ") can");
    assertThat(message(response, "compaction", OK)).contains("automatically");
    assertThat(response.getMembers(0).getDiskLatencyMicros()).isPositive();
  }

  private static TlsFlags expiringIn(TestCa ca, String name, Duration remaining) throws Exception {
    Instant expiry = Instant.now().plus(remaining);
    TlsConfig.KeyPair files =
        ca.issue(
            name,
            new CertificateBuilder().notBefore(expiry.minus(Duration.ofDays(90))).notAfter(expiry));
    return TlsFlags.of(files.certificate(), files.key());
  }
}
