package io.kvorum.testcontainers;

import com.github.dockerjava.api.model.ExposedPort;
import com.github.dockerjava.api.model.Ports.Binding;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.utility.DockerImageName;

/// A Testcontainers container that runs one Kvorum member.
///
/// By default the member forms a single-member cluster, without TLS or authentication. [#start()]
/// returns once the cluster has a leader and can serve requests. Any etcd v3 client can connect to
/// [#endpoint()]:
///
/// ```java
/// try (KvorumContainer kvorum = new KvorumContainer()) {
///   kvorum.start();
///   try (KvorumClient client = KvorumClient.connect(kvorum.endpoint())) {
///     client.put("greeting", "hello");
///   }
/// }
/// ```
///
/// To test failover, use [#cluster(Network, List)].
public class KvorumContainer extends GenericContainer<KvorumContainer> {
  /// The default image, which `deploy/image/build` creates.
  public static final DockerImageName IMAGE = DockerImageName.parse("kvorum");

  private static final int CLIENT_PORT = 2379;
  private static final int PEER_PORT = 2380;

  /// Creates a single-member cluster from the default [#IMAGE].
  public KvorumContainer() {
    this(IMAGE);
  }

  /// Creates a single-member cluster from the given image.
  @SuppressWarnings("this-escape") // Testcontainers has containers configure themselves this way.
  public KvorumContainer(DockerImageName image) {
    super(image);
    addExposedPort(CLIENT_PORT);
    waitingFor(Wait.forHttp("/health").forPort(CLIENT_PORT));
  }

  /// Creates the containers of a new cluster from the default [#IMAGE], without starting them.
  ///
  /// Start them in parallel: a member is not healthy until a majority is running, so starting them
  /// one at a time times out.
  ///
  /// ```java
  /// List<KvorumContainer> members = KvorumContainer.cluster(network, List.of("a", "b", "c"));
  /// Startables.deepStart(members).join();
  /// ```
  ///
  /// @param network the network that connects the members
  /// @param names the member names, which are also their host names on `network`
  /// @return one container per name, in the same order; the caller must stop them
  public static List<KvorumContainer> cluster(Network network, List<String> names) {
    return cluster(IMAGE, network, names);
  }

  /// Like [#cluster(Network, List)], from the given image.
  public static List<KvorumContainer> cluster(
      DockerImageName image, Network network, List<String> names) {
    String initialCluster =
        names.stream()
            .map(name -> name + "=" + url(name, PEER_PORT))
            .collect(Collectors.joining(",", "--initial-cluster=", ""));
    return names.stream()
        .map(name -> new KvorumContainer(image).asMember(network, name, initialCluster))
        .toList();
  }

  /// Configures this container as a member of a multi-member cluster, replacing its command. Call
  /// it before [#start()].
  ///
  /// @param network the network that connects the members
  /// @param name the member name, which is also its host name on `network`
  /// @param flags additional server flags; include `--initial-cluster` to bootstrap a new cluster,
  ///   or `--join` with a [#clientUrl] to join a running one
  /// @return this container
  public KvorumContainer asMember(Network network, String name, String... flags) {
    List<String> command =
        new ArrayList<>(
            List.of(
                "server",
                "--name=" + name,
                "--listen-client-urls=" + url("0.0.0.0", CLIENT_PORT),
                "--advertise-client-urls=" + url(name, CLIENT_PORT),
                "--listen-peer-urls=" + url("0.0.0.0", PEER_PORT),
                "--initial-advertise-peer-urls=" + url(name, PEER_PORT)));
    command.addAll(List.of(flags));
    return withNetwork(network)
        .withNetworkAliases(name)
        .withCommand(command.toArray(String[]::new));
  }

  /// Returns the URL that other containers on the same network use to reach the named member.
  /// Clients in the test's own JVM use [#endpoint()] instead.
  public static String clientUrl(String name) {
    return url(name, CLIENT_PORT);
  }

  /// Returns the `host:port` address for clients in the test's own JVM. Docker assigns a new port
  /// whenever the container starts, so call this method again after a restart.
  ///
  /// @throws IllegalStateException if the container has no port mapping because it has stopped
  public String endpoint() {
    // getMappedPort caches the mapping, which goes stale when Docker restarts the container.
    Binding[] bindings =
        getCurrentContainerInfo()
            .getNetworkSettings()
            .getPorts()
            .getBindings()
            .get(ExposedPort.tcp(CLIENT_PORT));
    if (bindings == null || bindings.length == 0) {
      throw new IllegalStateException("the container is not running");
    }
    return getHost() + ":" + bindings[0].getHostPortSpec();
  }

  private static String url(String host, int port) {
    return "http://" + host + ":" + port;
  }
}
