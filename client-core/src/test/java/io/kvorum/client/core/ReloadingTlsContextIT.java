package io.kvorum.client.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsServerCredentials.ClientAuth;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.client.core.ClientTestCa.ServerTls;
import io.kvorum.client.core.tls.ReloadingTlsContext;
import io.kvorum.client.core.tls.TlsMismatchException;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests certificate reloading and the warnings it logs.
class ReloadingTlsContextIT {
  private static final Logger LOG = Logger.getLogger(ReloadingTlsContext.class.getName());

  @TempDir private Path directory;
  private final List<String> warnings = new CopyOnWriteArrayList<>();
  private final Handler handler =
      new Handler() {
        @Override
        public void publish(LogRecord line) {
          if (line.getLevel().equals(Level.WARNING)) {
            warnings.add(line.getMessage());
          }
        }

        @Override
        public void flush() {}

        @Override
        public void close() {}
      };

  private Path file;
  private ClientTestCa first;
  private ReloadingTlsContext reloadingTlsContext;

  @BeforeEach
  void start() throws Exception {
    LOG.addHandler(handler);
    LOG.setUseParentHandlers(false);
    file = directory.resolve("ca.crt");
    first = new ClientTestCa("first");
    first.writeTo(file);
    reloadingTlsContext =
        new ReloadingTlsContext(
            new ReloadingTlsContext.Options(
                Optional.of(file), Optional.empty(), Optional.empty(), Optional.empty(), false));
  }

  @AfterEach
  void stop() {
    LOG.removeHandler(handler);
    LOG.setUseParentHandlers(true);
  }

  /// Polls the files until the new ones take effect.
  private void reload() {
    reloadingTlsContext.reload();
    reloadingTlsContext.reload();
  }

  /// Returns whether a new connection trusts a server certificate issued by this CA.
  private boolean accepts(ClientTestCa ca) throws Exception {
    ServerTls serverTls = ServerTls.of(ca.issue(), ca);
    try (ScriptedServer server =
        new ScriptedServer(
            ScriptedServer.builderForPort(0, serverTls.credentials(ClientAuth.NONE)))) {
      ManagedChannel channel =
          NettyChannelBuilder.forTarget("dns:///" + server.endpoint())
              .sslContext(reloadingTlsContext.context())
              .build();
      try {
        KVGrpc.newBlockingStub(channel)
            .withDeadlineAfter(ScriptedServer.WAIT_SECONDS, TimeUnit.SECONDS)
            .put(PutRequest.getDefaultInstance());
        return true;
      } catch (StatusRuntimeException e) {
        assertThat(TlsMismatchException.fromStatus(e.getStatus())).isPresent();
        return false;
      } finally {
        channel.shutdownNow();
      }
    }
  }

  @Test
  void newCa_reloaded_replacesOldCa() throws Exception {
    ClientTestCa next = new ClientTestCa("next");
    next.writeTo(file);

    reload();

    assertThat(accepts(next)).isTrue();
    assertThat(accepts(first)).isFalse();
    assertThat(warnings).isEmpty();
  }

  @Test
  void invalidFile_reloadedRepeatedly_keepsOldCaAndWarnsOnce() throws Exception {
    Files.writeString(file, "broken");

    reload();
    reload();

    assertThat(warnings)
        .containsExactly(
            "failed to reload TLS certificates; keeping the previous ones: "
                + file
                + ": the file contains no certificate");
    assertThat(accepts(first)).isTrue();
  }

  @Test
  void invalidFile_fixedAndBrokenAgain_warnsAgain() throws IOException {
    Files.delete(file);
    reload();
    first.writeTo(file);
    reload();
    Files.delete(file);
    reload();

    assertThat(warnings).hasSize(2).allMatch(line -> line.contains("cannot read " + file));
  }

  /// Several files cannot be replaced atomically, so a reload can see a partial update.
  @Test
  void partiallyWrittenFile_read_isNotValidatedYet() throws IOException {
    Files.writeString(file, "broken");
    reloadingTlsContext.reload();
    first.writeTo(file);
    reload();

    assertThat(warnings).isEmpty();
  }
}
