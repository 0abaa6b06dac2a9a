package io.kvorum.client;

import static io.kvorum.client.RecordingListener.eventually;
import static java.time.Duration.ZERO;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.proxy.TcpProxy;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/// The cluster is restored to a point at which a client's lease existed, but its key did not.
@Tag("slow")
class RestoreContractIT {
  private static final Duration TTL = Duration.ofHours(1);

  private URI restored;
  private TcpProxy proxy;
  private KvorumClient client;
  private KvorumClient restoredClient;

  @BeforeEach
  void connect(TestNamespace namespace) throws IOException {
    restored = namespace.startServer(0);
    proxy = namespace.startProxy(namespace.startServer(0));
    client = namespace.connect(proxy.url(), builder -> builder.sessionTtl(TTL));
    restoredClient = namespace.connect(restored, builder -> builder.sessionTtl(TTL));
  }

  private void restoreWithLease(long leaseId) throws IOException {
    try (RpcClient admin = RpcClient.of(List.of(restored))) {
      var unused = admin.lease().grant(leaseId, TTL).join();
    }
    proxy.redirect(restored);
  }

  @ContractTest
  void heldLock_rivalGetsTheSameToken_isLost() throws IOException {
    Permit held = client.tryLock("lock", ZERO).orElseThrow();
    client.watchKey("opens the stream", new RecordingListener<>());
    Permit rival = restoredClient.tryLock("lock", ZERO).orElseThrow();
    assertThat(rival.fencingToken()).isEqualTo(held.fencingToken());

    restoreWithLease(held.leaseId().orElseThrow());

    eventually().until(() -> !held.isHeld());
    assertThat(held.lost().toCompletableFuture().join().reason()).isEqualTo(Reason.PERMIT_LOST);
    restoredClient.fencedBy(rival).put("k", "v");
  }

  @ContractTest
  void registration_keyIsGone_createsItAgain() throws IOException {
    client.register("service", "address", TTL);

    restoreWithLease(client.get("service").orElseThrow().leaseId().orElseThrow());

    eventually().until(() -> restoredClient.get("service").isPresent());
  }
}
