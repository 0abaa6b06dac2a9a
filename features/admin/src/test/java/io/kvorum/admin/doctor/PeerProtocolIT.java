package io.kvorum.admin.doctor;

import static io.kvorum.server.RunningMember.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.kvorum.admin.AdminFeature;
import io.kvorum.common.Threads;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.health.Finding;
import io.kvorum.raft.proto.Handshake;
import io.kvorum.raft.proto.HandshakeReply;
import io.kvorum.raft.proto.HandshakeReply.Result;
import io.kvorum.server.RunningMember;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Checks what `/readyz` and `doctor` on member a say when b and c run a build that shares no
/// version of the peer protocol with this one.
class PeerProtocolIT {
  private static final int OLDER = 4;
  private static final int NEWER = 99;
  private static final int MAX_HANDSHAKE_BYTES = 1 << 10;
  private static final ByteString STORE_UUID = ByteString.copyFrom(new byte[16]);

  private final List<ServerSocket> otherBuilds = new ArrayList<>();
  private List<RunningMember> members = List.of();
  private RunningMember observer;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    members = RunningMember.cluster(directory, 3, it -> it.features(List.of(new AdminFeature())));
    observer = members.getFirst();
  }

  @AfterEach
  void stop() throws IOException {
    members.forEach(RunningMember::close);
    stopOtherBuilds();
  }

  @Test
  void olderPeers_memberStarts_namesVersionsAndRemedyWhileTheyRun() throws Exception {
    // An older build accepts the handshake, and expects the dialer to speak its version.
    replacePeers(OLDER, Result.ACCEPTED);
    observer.stop();
    observer.launch();

    awaitMismatch(OLDER);

    stopOtherBuilds();
    eventually(() -> {
      assertThat(membersFindings()).hasSize(3).noneMatch(it -> it.contains("protocol"));
      assertThat(observer.get("/readyz")).contains("waiting for").doesNotContain("protocol");
    });
  }

  @Test
  void servingMember_peersAreUpgraded_namesVersionsAndRemedy() throws Exception {
    replacePeers(NEWER, Result.UNSUPPORTED_VERSION);

    awaitMismatch(NEWER);
  }

  @Test
  void strangerInTheNameOfAStoppedPeer_offersAnOlderVersion_isIgnored() throws Exception {
    ResponseHeader absent = members.getLast().status().getHeader();
    members.getLast().stop();

    try (Socket socket =
        new Socket(InetAddress.getLoopbackAddress(), observer.embedded().peerPort())) {
      write(
          socket,
          Handshake.newBuilder()
              .setProtocolVersion(OLDER)
              .setClusterId(absent.getClusterId())
              .setMemberId(absent.getMemberId())
              .setStoreUuid(STORE_UUID)
              .setBootEpoch(1)
              .build());
      assertThat(HandshakeReply.parseFrom(read(socket)).getResult())
          .isEqualTo(Result.UNSUPPORTED_VERSION);
    }

    eventually(() -> {
      assertThat(observer.get("/readyz")).isEqualTo("ok\n");
      assertThat(membersFindings()).singleElement().asString().contains("c does not respond");
    });
    assertThat(problems()).doesNotContainIgnoringCase("stop all members");
  }

  private void awaitMismatch(int version) {
    String theirs = "speaks version " + version + " of the peer protocol";
    eventually(() -> {
      assertThat(observer.getWithStatus("/readyz"))
          .contains("503", theirs, "this member speaks version 5", "stop all members once");
      assertThat(membersFindings())
          .contains(
              "Member b " + theirs + ", but a speaks version 5.",
              "Member c " + theirs + ", but a speaks version 5.");
      assertThat(problems())
          .contains("Stop all members once")
          .doesNotContain("network", "cut off", "force-new-cluster", "member remove");
    });
  }

  private DoctorResponse doctor() {
    return AdminGrpc.newBlockingStub(observer.channel()).doctor(DoctorRequest.getDefaultInstance());
  }

  /// Returns the verdict, and the findings that ask for an action.
  private String problems() {
    DoctorResponse response = doctor();
    return response.getVerdict()
        + response.getFindingsList().stream()
            .filter(finding -> finding.getSeverityValue() >= Finding.Severity.WARNING_VALUE)
            .toList();
  }

  private List<String> membersFindings() {
    return doctor().getFindingsList().stream()
        .filter(finding -> finding.getCheck().equals("members"))
        .map(Finding::getMessage)
        .toList();
  }

  /// Stops b and c, and replies to the handshakes at their peer URLs as another build would.
  private void replacePeers(int version, Result result) throws IOException {
    for (RunningMember peer : members.subList(1, 3)) {
      ResponseHeader header = peer.status().getHeader();
      HandshakeReply reply =
          HandshakeReply.newBuilder()
              .setProtocolVersion(version)
              .setResult(result)
              .setClusterId(header.getClusterId())
              .setMemberId(header.getMemberId())
              .setStoreUuid(STORE_UUID)
              .setBootEpoch(1)
              .build();
      peer.stop();
      var listener =
          new ServerSocket(peer.embedded().peerPort(), 0, InetAddress.getLoopbackAddress());
      otherBuilds.add(listener);
      Threads.start("other-build", () -> serve(listener, reply));
    }
  }

  private void stopOtherBuilds() throws IOException {
    for (ServerSocket listener : otherBuilds) {
      listener.close();
    }
  }

  private static void serve(ServerSocket listener, HandshakeReply reply) {
    while (!listener.isClosed()) {
      try (Socket socket = listener.accept()) {
        var _ = read(socket);
        write(socket, reply);
      } catch (IOException ignored) {
        // The listener was closed, or the connection carried an HTTP request.
      }
    }
  }

  private static byte[] read(Socket socket) throws IOException {
    var in = new DataInputStream(socket.getInputStream());
    int length = in.readInt();
    if (length > MAX_HANDSHAKE_BYTES) {
      throw new IOException("not a handshake");
    }
    return in.readNBytes(length);
  }

  private static void write(Socket socket, MessageLite message) throws IOException {
    byte[] bytes = message.toByteArray();
    var frame = ByteBuffer.allocate(Integer.BYTES + bytes.length).putInt(bytes.length).put(bytes);
    socket.getOutputStream().write(frame.array());
  }
}
