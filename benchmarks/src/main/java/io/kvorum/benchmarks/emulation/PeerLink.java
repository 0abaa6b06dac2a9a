package io.kvorum.benchmarks.emulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.e2e.Processes;
import io.kvorum.e2e.cluster.ClusterBuilder;
import java.io.IOException;
import java.io.Writer;
import java.time.Duration;

/// A link with an adjustable delay between all members. It carries IP packets, so the kernel's TCP
/// runs end to end. Clients do not cross it. See `e2e/links/mirror.go`.
///
/// The link exists until the JVM exits. Not thread-safe.
public final class PeerLink {
  private static final String NEAR_ADDRESS = "198.18.0.1";
  private static final String FAR_ADDRESS = "198.18.0.2";

  private final Process mirror;

  /// Creates a link without delay.
  ///
  /// @throws IOException without root, Go or iproute2, or if another process has such a link
  public PeerLink() throws IOException {
    mirror =
        Processes.start(
            new ProcessBuilder(LinksProgram.build(), "--mirror").redirectErrorStream(true));
    setRoundTrip(Duration.ZERO);
  }

  /// Makes the members of a cluster reach each other through this link.
  public ClusterBuilder connect(ClusterBuilder builder) {
    return builder.peerHosts(NEAR_ADDRESS, FAR_ADDRESS);
  }

  /// Sets the round-trip time, in whole milliseconds.
  public void setRoundTrip(Duration roundTrip) throws IOException {
    String request = roundTrip.toMillis() + "ms";
    Writer input = mirror.outputWriter(UTF_8);
    input.write(request + "\n");
    input.flush();
    String response = mirror.inputReader(UTF_8).readLine();
    if (!request.equals(response)) {
      throw new IOException("cannot emulate the link: " + response);
    }
  }
}
