package io.kvorum.server;

import static io.kvorum.common.PortReservations.loopbackPort;

import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.member.StartupException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/// The name, data directory, and ports of a member that runs in the test's JVM.
///
/// @param exitCodes receives 1 when the member fails, and 0 when it is removed from its cluster
public record EmbeddedMember(
    String name, Path data, int clientPort, int peerPort, List<Integer> exitCodes) {
  public static EmbeddedMember in(Path directory, String name) throws IOException {
    return new EmbeddedMember(
        name,
        directory.resolve(name),
        loopbackPort(),
        loopbackPort(),
        new CopyOnWriteArrayList<>());
  }

  /// Formats the value of `--initial-cluster`.
  public static String initialCluster(Map<String, List<URI>> peerUrls) {
    return peerUrls.entrySet().stream()
        .flatMap(member -> member.getValue().stream().map(url -> member.getKey() + "=" + url))
        .collect(Collectors.joining(","));
  }

  /// Returns the internal configuration with which the builder would start a server.
  public static MemberConfig resolve(KvorumServer.Builder builder) {
    return MemberConfig.of(builder.settings, UnaryOperator.identity());
  }

  /// Returns a builder for this member, with short timeouts and without `fsync`.
  public KvorumServer.Builder builder(List<EmbeddedMember> initialMembers) {
    Map<String, List<URI>> cluster = new TreeMap<>();
    initialMembers.forEach(member -> cluster.put(member.name, List.of(url(member.peerPort))));
    return KvorumServer.builder()
        .set("name", name)
        .dataDir(data)
        .set("listen-client-urls", url(clientPort).toString())
        .set("listen-peer-urls", url(peerPort).toString())
        .set("initial-cluster", initialCluster(cluster))
        .set("heartbeat-interval", "20")
        .set("election-timeout", "200")
        .set("unsafe-no-fsync", "true")
        .onFailure(_ -> exitCodes.add(1))
        .onRemoval(() -> exitCodes.add(0));
  }

  public KvorumServer start(List<EmbeddedMember> initialMembers) throws StartupException {
    return builder(initialMembers).start();
  }

  public MemberConfig config(List<EmbeddedMember> initialMembers) {
    return resolve(builder(initialMembers));
  }

  public String peerUrl() {
    return url(peerPort).toString();
  }

  private static URI url(int port) {
    return URI.create("http://127.0.0.1:" + port);
  }
}
