package io.kvorum.client;

import static io.kvorum.client.RecordingListener.TIMEOUT;
import static io.kvorum.client.RecordingListener.eventually;

import io.kvorum.e2e.proxy.TcpProxy;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// A host name that resolves to several members. The client runs in a JVM of its own, because the
/// hosts file can be chosen only at startup.
@Tag("full")
@EnabledOnOs(value = OS.LINUX, disabledReason = "requires several loopback addresses")
@SuppressWarnings("try") // a proxy works without being referenced
class HostNameContractIT {
  private static final List<String> ADDRESSES = List.of("127.0.0.1", "127.0.0.2", "127.0.0.3");

  @ContractTest
  void threeAddresses_firstMemberFreezes_holderWritesThroughAnother(
      TestNamespace namespace, @TempDir Path directory) throws Exception {
    Path hosts =
        Files.write(
            directory.resolve("hosts"), ADDRESSES.stream().map(ip -> ip + " members").toList());

    ChildJvm.run(getClass(), "-Djdk.net.hosts.file=" + hosts, namespace, directory);
  }

  /// The arguments are the server's URL and a namespace.
  public static void main(String[] args) throws IOException {
    URI url = URI.create(args[0]);
    var server = new InetSocketAddress(url.getHost(), url.getPort());
    TcpProxy first = TcpProxy.start(new InetSocketAddress(ADDRESSES.get(0), 0), server);
    int port = first.port();
    try (first;
        TcpProxy second = TcpProxy.start(new InetSocketAddress(ADDRESSES.get(1), port), server);
        TcpProxy third = TcpProxy.start(new InetSocketAddress(ADDRESSES.get(2), port), server);
        KvorumClient client =
            KvorumClient.builder("members:" + port)
                .namespace(args[1])
                .timeout(Duration.ofSeconds(2))
                .sessionTtl(Duration.ofSeconds(30))
                .build()) {
      Permit lock =
          eventually()
              .ignoreExceptions()
              .until(() -> client.tryLock("lock", TIMEOUT).orElseThrow(), Permit::isHeld);

      first.freeze();

      eventually().ignoreExceptions().untilAsserted(() -> client.fencedBy(lock).put("k", "v"));
      first.reset(); // so that closing does not wait for it
      first.heal();
    }
  }
}
