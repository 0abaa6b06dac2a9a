package io.kvorum.e2e.guides;

import static io.kvorum.common.PortReservations.loopbackPort;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.KvorumClient;
import io.kvorum.embedded.Kvorum;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EmbeddingGuideIT {
  private final List<Throwable> failures = new CopyOnWriteArrayList<>();
  private final Consumer<Throwable> alert = failures::add;

  @Test
  void secondMember_joinsTheFirst_servesItsData(@TempDir Path a, @TempDir Path b)
      throws IOException {
    try (Kvorum first = start(a, freeUrl(), Map.of("a", freeUrl()))) {
      URI endpoint = first.endpoints().getFirst();
      try (KvorumClient client = connect(first)) {
        client.put("greeting", "hello");
      }

      try (Kvorum second = join(b, freeUrl(), freeUrl(), endpoint);
          KvorumClient client = connect(second)) {
        assertThat(client.get("greeting")).isPresent();
      }
    }
    assertThat(failures).isEmpty();
  }

  private Kvorum start(Path directory, URI clientUrl, Map<String, URI> peerUrls) {
    Kvorum kvorum =
        Kvorum.builder()
            .name("a")
            .dataDirectory(directory)
            .clientUrl(clientUrl) // such as http://10.0.0.1:2379
            .initialMembers(peerUrls) // by name, such as "a" to http://10.0.0.1:2380
            .historyRetention(Duration.ofHours(8))
            .onFailure(alert)
            .start();
    return kvorum;
  }

  private Kvorum join(Path directory, URI clientUrl, URI peerUrl, URI existingMember) {
    Kvorum kvorum =
        Kvorum.builder()
            .name("d")
            .dataDirectory(directory)
            .clientUrl(clientUrl)
            .peerUrl(peerUrl)
            .join(existingMember) // its client URL
            .historyRetention(Duration.ofHours(8))
            .onFailure(alert)
            .start();
    return kvorum;
  }

  private static KvorumClient connect(Kvorum kvorum) {
    return KvorumClient.builder(kvorum.endpoints()).timeout(Duration.ofMinutes(1)).build();
  }

  private static URI freeUrl() throws IOException {
    return URI.create("http://127.0.0.1:" + loopbackPort());
  }
}
