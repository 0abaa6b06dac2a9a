package io.kvorum.server;

import io.kvorum.server.config.MemberConfig;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;

/// The name, data directory, and ports of a member that runs in the test's JVM.
///
/// @param exitCodes receives 1 when the member fails, and 0 when it is removed from its cluster
public record EmbeddedMember(
    String name, Path data, int clientPort, int peerPort, List<Integer> exitCodes) {
  public static EmbeddedMember in(Path directory, String name) throws IOException {
    return new EmbeddedMember(
        name, directory.resolve(name), Ports.free(), Ports.free(), new CopyOnWriteArrayList<>());
  }

  /// Returns the internal configuration with which the builder would start a server.
  public static MemberConfig resolve(KvorumServerBuilder builder) {
    return new ConfigResolver(builder).resolve(UnaryOperator.identity());
  }

  /// Returns a builder for this member, with short timeouts and without `fsync`.
  public KvorumServerBuilder builder(List<EmbeddedMember> initialMembers) {
    Map<String, List<URI>> cluster = new TreeMap<>();
    initialMembers.forEach(member -> cluster.put(member.name, List.of(url(member.peerPort))));
    return KvorumServer.builder()
        .name(name)
        .dataDir(data)
        .listenClientUrls(url(clientPort))
        .listenPeerUrls(url(peerPort))
        .initialCluster(cluster)
        .heartbeatInterval(Duration.ofMillis(20))
        .electionTimeout(Duration.ofMillis(200))
        .unsafeNoFsync(true)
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
