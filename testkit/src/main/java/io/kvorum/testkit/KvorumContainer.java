package io.kvorum.testkit;

import com.github.dockerjava.api.model.ExposedPort;
import com.github.dockerjava.api.model.Ports.Binding;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.utility.DockerImageName;

/// One member of Kvorum in a container.
///
/// ```java
/// try (KvorumContainer kvorum = new KvorumContainer()) {
///   kvorum.start();
///   Client client = Client.of(kvorum.endpoint());
/// }
/// ```
public final class KvorumContainer extends GenericContainer<KvorumContainer> {
  /// The image that `deploy/image/build` creates.
  public static final DockerImageName IMAGE = DockerImageName.parse("kvorum");

  private static final int CLIENT_PORT = 2379;

  /// Creates the only member of a new cluster, from [#IMAGE].
  public KvorumContainer() {
    this(IMAGE);
  }

  /// Like [#KvorumContainer()], from an image with another name.
  public KvorumContainer(DockerImageName image) {
    super(image);
    addExposedPort(CLIENT_PORT);
    waitingFor(Wait.forHttp("/health").forPort(CLIENT_PORT));
  }

  /// Creates the members of a new cluster, one for each name. Containers of the network reach them
  /// by these names. Start them together with `Startables.deepStart`, because each of them waits
  /// for the others.
  public static List<KvorumContainer> cluster(Network network, List<String> names) {
    String founders =
        names.stream().map(name -> name + "=" + peerUrl(name)).collect(Collectors.joining(","));
    return names.stream()
        .map(name -> new KvorumContainer().asMember(network, name, "--initial-cluster=" + founders))
        .toList();
  }

  /// Makes this container a member that other containers reach by its name.
  ///
  /// @param flags further flags, among them `--initial-cluster` or `--join`, by which it finds the
  ///   other members
  public KvorumContainer asMember(Network network, String name, String... flags) {
    List<String> words =
        new ArrayList<>(
            List.of(
                "server",
                "--name=" + name,
                "--listen-client-urls=http://0.0.0.0:2379",
                "--advertise-client-urls=" + clientUrl(name),
                "--listen-peer-urls=http://0.0.0.0:2380",
                "--initial-advertise-peer-urls=" + peerUrl(name)));
    words.addAll(List.of(flags));
    return withNetwork(network).withNetworkAliases(name).withCommand(words.toArray(String[]::new));
  }

  /// The URL at which clients in other containers of the network reach the member `name`.
  public static String clientUrl(String name) {
    return "http://" + name + ":2379";
  }

  private static String peerUrl(String name) {
    return "http://" + name + ":2380";
  }

  /// The address `host:port` for clients in this process. The port changes with each start of the
  /// container.
  public String endpoint() {
    Binding[] bindings =
        getCurrentContainerInfo()
            .getNetworkSettings()
            .getPorts()
            .getBindings()
            .get(ExposedPort.tcp(CLIENT_PORT));
    if (bindings == null || bindings.length == 0) {
      throw new IllegalStateException("the container does not run");
    }
    return getHost() + ":" + bindings[0].getHostPortSpec();
  }
}
