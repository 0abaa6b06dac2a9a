package io.kvorum.embedding;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.ServerAdmin;
import io.kvorum.server.member.StartupException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServerAdminIT {
  @TempDir private Path directory;

  private KvorumServer start() throws StartupException {
    return KvorumServer.builder().dataDir(directory).ephemeralPorts().start();
  }

  private static LogCommand.Builder put() {
    return LogCommand.newBuilder()
        .setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")));
  }

  @Test
  void appliedPut_memberCrashes_isNotFlushedAndIsRecoveredFromLog() throws Exception {
    try (KvorumServer server = start()) {
      ServerAdmin admin = server.admin();
      admin.propose(put()).join();
      long appliedIndex = admin.store().appliedIndex();

      admin.crash();

      assertThat(admin.store().durableIndex()).isLessThan(appliedIndex);
    }
    try (KvorumServer server = start()) {
      assertThat(server.admin().store().liveKeyCount()).isOne();
    }
  }

  @Test
  void connectedClient_memberCrashes_isResetAndRequestsFail() throws Exception {
    try (KvorumServer server = start();
        Socket socket = new Socket(server.endpoint().getHost(), server.endpoint().getPort())) {
      socket
          .getOutputStream()
          .write("GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(US_ASCII));
      assertThat(socket.getInputStream().read()).isEqualTo('H');

      server.admin().crash();

      assertThatThrownBy(socket.getInputStream()::readAllBytes).isInstanceOf(SocketException.class);
      assertThatThrownBy(server.admin().propose(put())::join)
          .hasCauseInstanceOf(ServerAdmin.UnavailableException.class);
      assertThatThrownBy(server.admin().readBarrier()::join)
          .hasCauseInstanceOf(ServerAdmin.UnavailableException.class);
    }
  }
}
