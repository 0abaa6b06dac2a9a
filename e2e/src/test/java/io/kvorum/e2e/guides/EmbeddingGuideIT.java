package io.kvorum.e2e.guides;

import static io.kvorum.common.PortReservations.loopbackPort;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.KvorumClient;
import io.kvorum.embedded.DurableMember;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class EmbeddingGuideIT {
  private final List<Throwable> failures = new CopyOnWriteArrayList<>();
  private final Consumer<Throwable> alert = failures::add;

  @Test
  void secondMember_joinsTheFirst_servesItsData(@TempDir Path a, @TempDir Path b)
      throws IOException {
    try (DurableMember first = start(a, freeUrl(), Map.of("a", freeUrl()))) {
      URI endpoint = first.endpoint();
      try (KvorumClient client = connect(first)) {
        client.put("greeting", "hello");
      }

      try (DurableMember second = join(b, freeUrl(), freeUrl(), endpoint);
          KvorumClient client = connect(second)) {
        assertThat(client.get("greeting")).isPresent();
      }
    }
    assertThat(failures).isEmpty();
  }

  @Test
  void listenAddresses_differFromTheUrls_servesClients(@TempDir Path directory) throws IOException {
    URI clientUrl = freeUrl();
    URI peerUrl = freeUrl();
    int clientPort = clientUrl.getPort();
    int peerPort = peerUrl.getPort();
    DurableMember.Builder builder =
        DurableMember.builder().dataDirectory(directory).initialMembers(Map.of("kvorum", peerUrl));
    builder.set("auto-replace", "false"); // or it would first wait for peers to connect

    builder
        .clientUrl(clientUrl) // such as https://a.example.com:2379
        .clientListenAddress(new InetSocketAddress(clientPort))
        .peerListenAddress(new InetSocketAddress(peerPort));

    try (DurableMember member = builder.allowInsecure().start();
        KvorumClient client = connect(member)) {
      assertThat(client.get("greeting")).isEmpty();
    }
  }

  private DurableMember start(Path directory, URI clientUrl, Map<String, URI> peerUrls) {
    DurableMember member =
        DurableMember.builder()
            .name("a")
            .dataDirectory(directory)
            .clientUrl(clientUrl) // such as http://localhost:2379
            .initialMembers(peerUrls) // by name, such as "a" to http://localhost:2380
            .onFailure(alert)
            .start();
    return member;
  }

  private DurableMember join(Path directory, URI clientUrl, URI peerUrl, URI existingMember) {
    DurableMember member =
        DurableMember.builder()
            .name("d")
            .dataDirectory(directory)
            .clientUrl(clientUrl)
            .peerUrl(peerUrl)
            .join(existingMember) // its client URL
            .onFailure(alert)
            .start();
    return member;
  }

  private static KvorumClient connect(DurableMember member) {
    return KvorumClient.builder(List.of(member.endpoint())).timeout(Duration.ofMinutes(1)).build();
  }

  private static URI freeUrl() throws IOException {
    return URI.create("http://127.0.0.1:" + loopbackPort());
  }
}
