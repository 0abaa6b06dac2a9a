package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.cluster.Cluster.initialClusterFlag;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.LogAssertions;
import io.kvorum.proto.etcd.StatusResponse;
import io.kvorum.raft.proto.Handshake;
import io.kvorum.raft.proto.HandshakeReply;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Makes connections to a running cluster's peer ports that must be rejected. The reason must be
/// logged, and the leader and term must not change.
@Tag("full")
class BadPeersIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int HUGE_BYTES = 100 << 20;
  private static final String UNKNOWN_PROTOCOL = "unrecognized protocol";

  @TempDir private static Path directory;
  private static Cluster cluster;

  private List<StatusResponse> before;

  @BeforeAll
  static void start() throws IOException {
    cluster = Cluster.start(directory, "--strict-reconfig-check=false");
  }

  @AfterAll
  static void stop() throws IOException {
    cluster.close();
    for (ClusterMember member : cluster.members()) {
      LogAssertions.assertNoJavaInternals(member.logFile());
    }
  }

  @BeforeEach
  void recordLeaders() {
    before = cluster.members().stream().map(ClusterMember::status).toList();
  }

  @AfterEach
  void assertLeadersUnchanged() {
    for (int i = 0; i < before.size(); i++) {
      ClusterMember member = cluster.member(i);
      try (RpcClient client = RpcClient.of(member.endpoint())) {
        client.kv().put("key", "at " + i).join();
        assertThat(client.kv().get("key").join().getKvs(0).getValue().toStringUtf8())
            .isEqualTo("at " + i);
      }
      StatusResponse after = member.status();
      assertThat(after.getRaftTerm()).isEqualTo(before.get(i).getRaftTerm());
      assertThat(after.getLeader()).isEqualTo(before.get(i).getLeader());
    }
  }

  @Test
  void memberOfAnotherCluster_isRejectedAndNeverReady() throws Exception {
    LogTail ours = LogTail.of(cluster.member(0));

    try (ClusterMember foreignMember = cluster.newMember("stranger")) {
      foreignMember.start(
          initialClusterFlag(List.of(foreignMember, cluster.member(0))),
          "--initial-cluster-token=another",
          "--bootstrap-with-quorum");
      ours.await("rejected peer connection", "wrong cluster");
      LogTail.of(foreignMember)
          .fromStart()
          .await("cannot connect to peer", "the peer belongs to cluster");
      assertThat(foreignMember.isRunning()).isTrue();
      assertThat(foreignMember.process().metric("kvorum_server_state{state=\"serving\"}")).isZero();
    }
  }

  @Test
  void emptyMemberWithAnotherToken_started_waitsAndNamesTheCause() throws Exception {
    try (ClusterMember foreignMember = cluster.newMember("mistyped")) {
      foreignMember.start(
          initialClusterFlag(List.of(foreignMember, cluster.member(0))),
          "--initial-cluster-token=another");

      LogTail.of(foreignMember).fromStart().await("startup is waiting", "--initial-cluster-token");
    }
  }

  @Test
  void unknownProtocolVersion_isRejectedWithReason() throws Exception {
    LogTail logTail = LogTail.of(cluster.member(0));
    try (RawPeer peer = RawPeer.dial(cluster.member(0))) {
      HandshakeReply reply = peer.greet(handshake().setProtocolVersion(0).build());

      assertThat(reply.getResult()).isEqualTo(HandshakeReply.Result.UNSUPPORTED_VERSION);
      peer.awaitClosed();
    }
    logTail.await("rejected peer connection", "unsupported version");
  }

  @Test
  void existingMemberIdWithDifferentStore_isRejectedWithReason() throws Exception {
    LogTail logTail = LogTail.of(cluster.member(0));
    long known = cluster.member(1).id();
    try (RawPeer peer = RawPeer.dial(cluster.member(0))) {
      HandshakeReply reply = peer.greet(handshake().setMemberId(known).build());

      assertThat(reply.getResult()).isEqualTo(HandshakeReply.Result.STORE_REPLACED);
      peer.awaitClosed();
    }
    logTail.await("rejected peer connection", "store replaced");
  }

  @Test
  void garbage_isRejected() throws Exception {
    byte[] noise = new byte[4096];
    new SplittableRandom(17).nextBytes(noise);
    noise[0] = 'X';

    assertRejected(UNKNOWN_PROTOCOL, peer -> peer.write(noise));
    assertRejected(
        UNKNOWN_PROTOCOL, peer -> peer.write("SSH-2.0-x\r\n".getBytes(StandardCharsets.UTF_8)));
    assertRejected("invalid handshake", peer -> peer.frame(noise, 512));
    assertRejected("invalid handshake", peer -> peer.frame(new byte[1], 1));
  }

  @Test
  void hundredMegabyteFrame_isRejectedBeforeItIsRead() throws Exception {
    String tooLong = "a frame of " + HUGE_BYTES + " bytes";

    assertRejected(UNKNOWN_PROTOCOL, peer -> peer.length(HUGE_BYTES));
    assertRejected(
        tooLong,
        peer -> {
          assertThat(peer.greet(handshake().build()).getResult())
              .isEqualTo(HandshakeReply.Result.ACCEPTED);
          peer.length(HUGE_BYTES);
        });
  }

  @Test
  void copyOfARunningMembersData_doesNotStart() throws Exception {
    for (ClusterMember original : List.of(cluster.leader(), cluster.followers().getFirst())) {
      ClusterMember copy = cluster.newMember("copy-of-" + original.name());
      Directories.copy(original.dataDirectory(), copy.dataDirectory());

      copy.start(initialClusterFlag(cluster.members()));

      assertStartFails(copy, "is already running at " + original.peerUrl());
    }
  }

  @Test
  void wipedMember_cannotReuseItsIdentity() throws Exception {
    ClusterMember member = cluster.followers().getFirst();
    member.kill();
    try {
      for (String state : List.of("new", "existing")) {
        ClusterMember wiped = cluster.newMember("wiped-" + state);
        wiped.start(
            "--name=" + member.name(),
            "--listen-peer-urls=" + member.peerUrl(),
            "--initial-advertise-peer-urls=" + member.peerUrl(),
            initialClusterFlag(cluster.members()),
            "--initial-cluster-state=" + state);
        assertStartFails(wiped, "has already been bootstrapped");
      }
    } finally {
      member.restart();
    }
  }

  @Test
  void removedMember_restarted_isNotifiedAndExits() throws Exception {
    ClusterMember leader = cluster.leader();
    try (ClusterMember learner = cluster.addLearner("n9")) {
      learner.start();
      learner.awaitHealthy();
      learner.kill();
      cluster.removeMember(learner);
      LogTail ours = LogTail.of(leader);

      learner.start();

      assertThat(learner.process().awaitExit(TIMEOUT)).isZero();
      LogTail.of(learner)
          .fromStart()
          .await("the member has been permanently removed from the cluster");
      ours.await("rejected peer connection", "removed");
    }
  }

  @Test
  void memberOfAnOlderVersion_doesNotJoin() throws Exception {
    ClusterMember older = cluster.addLearner("older");
    try {
      older.start("--kvorum-etcd-version=3.6.9");
      assertStartFails(older, "incompatible with current running cluster");
    } finally {
      cluster.removeMember(older);
    }
  }

  @Test
  void mismatchedInitialCluster_failsAtStartup() throws Exception {
    ClusterMember unnamed = cluster.newMember("x");
    ClusterMember mismatched = cluster.newMember("y");
    ClusterMember notAdded = cluster.newMember("z");
    ClusterMember isolated = cluster.newMember("w");
    List<ClusterMember> withNotAdded = new ArrayList<>(cluster.members());
    withNotAdded.add(notAdded);

    unnamed.start(initialClusterFlag(List.of(mismatched)));
    mismatched.start(
        initialClusterFlag(List.of(mismatched)),
        "--initial-advertise-peer-urls=" + unnamed.peerUrl());
    notAdded.start(initialClusterFlag(withNotAdded), "--initial-cluster-state=existing");
    isolated.start(
        initialClusterFlag(List.of(isolated, mismatched)), "--initial-cluster-state=existing");

    assertStartFails(
        unnamed, "couldn't find local name \\\"x\\\" in the initial cluster configuration");
    assertStartFails(
        mismatched,
        "--initial-cluster has y=%s but missing from --initial-advertise-peer-urls=%s"
            .formatted(mismatched.peerUrl(), unnamed.peerUrl()));
    assertStartFails(notAdded, "error validating peerURLs", "member count is unequal");
    assertStartFails(
        isolated,
        "cannot fetch cluster info from peer urls: could not retrieve cluster information from"
            + " the given URLs");
  }

  private static void assertStartFails(ClusterMember member, String... fragments) throws Exception {
    try (member) {
      assertThat(member.process().awaitExit(TIMEOUT)).isEqualTo(1);
      List<String> all = new ArrayList<>(List.of("failed to start"));
      all.addAll(List.of(fragments));
      LogTail.of(member).fromStart().await(all.toArray(String[]::new));
    }
  }

  private interface PeerScript {
    void run(RawPeer peer) throws IOException;
  }

  /// Runs the script against every member. Each must close the connection and log the reason.
  private static void assertRejected(String reason, PeerScript peerScript) throws Exception {
    for (ClusterMember member : cluster.members()) {
      LogTail logTail = LogTail.of(member);
      try (RawPeer peer = RawPeer.dial(member)) {
        peerScript.run(peer);
        peer.awaitClosed();
      }
      logTail.await("rejected peer connection", reason);
    }
  }

  /// Returns an acceptable handshake: the correct cluster ID and a member that is not yet known.
  private static Handshake.Builder handshake() {
    return Handshake.newBuilder()
        .setProtocolVersion(5)
        .setClusterId(cluster.member(0).status().getHeader().getClusterId())
        .setMemberId(0xbad)
        .setStoreUuid(ByteString.copyFromUtf8("16 bytes of uuid"))
        .setBootEpoch(1);
  }

  /// A connection to a peer port.
  private record RawPeer(Socket socket, DataOutputStream out, DataInputStream in)
      implements AutoCloseable {
    static RawPeer dial(ClusterMember member) throws IOException {
      int port = URI.create(member.peerUrl()).getPort();
      Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      return new RawPeer(
          socket,
          new DataOutputStream(socket.getOutputStream()),
          new DataInputStream(socket.getInputStream()));
    }

    void write(byte[] bytes) throws IOException {
      out.write(bytes);
    }

    void length(int bytes) throws IOException {
      out.writeInt(bytes);
    }

    void frame(byte[] bytes, int length) throws IOException {
      out.writeInt(length);
      out.write(bytes, 0, length);
    }

    HandshakeReply greet(Handshake handshake) throws IOException {
      byte[] bytes = handshake.toByteArray();
      frame(bytes, bytes.length);
      return HandshakeReply.parseFrom(in.readNBytes(in.readInt()));
    }

    /// Waits for the member to close the connection.
    void awaitClosed() throws IOException {
      try {
        assertThat(in.read()).isEqualTo(-1);
      } catch (java.net.SocketException _) {
        // the member closed the connection before reading everything
      }
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }
}
