package io.kvorum.e2e.differential;

import static io.kvorum.common.PortReservations.loopbackPort;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Starts etcd and Kvorum from the same generated configuration file. The file sets the quota and
/// the metrics level several times, in different notations, and both servers must pick the same
/// values.
@Tag("full")
class ConfigFileParityIT {
  private static final List<String> OTHER_LINES =
      List.of(
          "pre-vote: yes",
          "strict-reconfig-check: Off",
          "debug: maybe",
          "config: /some/path",
          "discovery: https://discovery.example/1",
          "raft-read-timeout: 5s",
          "experimental-watch-progress-notify-interval: 5s",
          "initial-cluster-state: ''",
          "listen-metrics-urls: ''",
          "wal-dir: ~",
          "grpc-keepalive-timeout: 2.0e+10",
          "max-request-bytes: 104857600",
          "unheard-of: {a: [1, 2]}");

  @TempDir Path directory;

  private record Observed(double quotaBytes, boolean hasExtensiveMetrics) {}

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6})
  void generatedFile_started_meansWhatItMeansToEtcd(long seed) throws Exception {
    String settings = generate(new Random(seed));

    Observed expected = observe(ServerKind.ETCD, settings);

    assertThat(observe(ServerKind.KVORUM, settings)).as(settings).isEqualTo(expected);
  }

  private static String generate(Random random) {
    List<String> lines = new ArrayList<>(OTHER_LINES);
    for (int i = 1; i <= 4; i++) {
      long quota = (long) i << 30;
      String number =
          pick(
              random,
              Long.toString(quota),
              "0x" + Long.toHexString(quota),
              "0" + Long.toOctalString(quota),
              String.format(Locale.ROOT, "%.9e", (double) quota),
              String.format(Locale.ROOT, "%,d", quota).replace(',', '_'));
      lines.add(entry(random, "quota-backend-bytes", number));
      lines.add(entry(random, "metrics", pick(random, "basic", "'extensive'", "null")));
    }
    Collections.shuffle(lines, random);
    return String.join("\n", lines) + "\n";
  }

  private static String entry(Random random, String key, String value) {
    String entry =
        pick(random, key, key, "\"" + key + "\"", key.toUpperCase(Locale.ROOT)) + ": " + value;
    return pick(
        random,
        entry,
        "<<: {" + entry + "}",
        "<<: [{" + entry + "}, {" + key + ": ~}]",
        "shared: &anchor {" + entry + "}\n<<: *anchor");
  }

  private static String pick(Random random, String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private Observed observe(ServerKind kind, String settings) throws Exception {
    Path home = Files.createDirectory(directory.resolve(kind.name()));
    int clientPort = loopbackPort();
    String member =
        """
        name: n1
        data-dir: %1$s
        listen-client-urls: http://127.0.0.1:%2$d
        listen-peer-urls: &peer http://127.0.0.1:%3$d
        initial-advertise-peer-urls: *peer
        """
            .formatted(home.resolve("data"), clientPort, loopbackPort());
    Path file = Files.writeString(home.resolve("member.yaml"), member + settings);
    try (ServerProcess server =
        ServerProcess.spawn(kind, home, Map.of(), clientPort, List.of("--config-file=" + file))) {
      server.awaitHealthy();
      return new Observed(
          server.metric("etcd_server_quota_backend_bytes"),
          server.get("/metrics").contains("grpc_server_handling_seconds"));
    }
  }
}
