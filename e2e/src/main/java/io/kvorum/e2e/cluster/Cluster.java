package io.kvorum.e2e.cluster;

import io.kvorum.e2e.Authority;
import io.kvorum.e2e.Ports;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.SmallDisk;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// A new cluster whose members run as processes on this machine. Members reach each other through a
/// [PeerNetwork]; clients reach them directly. Closing this object kills all members, and so does
/// the end of this process.
public final class Cluster implements AutoCloseable {
  private final Settings settings;
  private final List<Integer> peerPorts = new ArrayList<>();
  private final List<ClusterMember> members = new CopyOnWriteArrayList<>();
  private final PeerNetwork network;
  private final AtomicBoolean isEnded = new AtomicBoolean();
  private final Thread atExit = Thread.ofPlatform().name("cluster-exit").unstarted(this::end);

  private Cluster(Settings settings) throws IOException {
    this.settings = settings;
    List<InetSocketAddress> addresses = new ArrayList<>();
    for (int i = 0; i < settings.size(); i++) {
      int port = Ports.free();
      peerPorts.add(port);
      addresses.add(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    }
    network = new PeerNetwork(addresses, () -> members.stream().map(ClusterMember::pid).toList());
  }

  /// The settings of a cluster.
  ///
  /// @param size the number of members
  /// @param directory gets a directory for each member, named `n1` and so on; its own name becomes
  ///   the cluster token
  /// @param diskMebibytes if present, each member keeps its data on a disk in memory of this size,
  ///   which this process must have the right to mount
  /// @param authority if present, members and clients use TLS and need certificates of this
  ///   authority
  /// @param compiler if present, the C compiler that builds [ProcessFaults] for the members
  /// @param flags further flags for all members
  public record Settings(
      ServerKind kind,
      int size,
      Path directory,
      OptionalInt diskMebibytes,
      Optional<Path> compiler,
      Optional<Authority> authority,
      List<String> flags) {
    public Settings {
      flags = List.copyOf(flags);
    }

    public static Settings of(ServerKind kind, int size, Path directory) {
      return new Settings(
          kind,
          size,
          directory,
          OptionalInt.empty(),
          Optional.empty(),
          Optional.empty(),
          List.of());
    }

    public Settings withFlags(String... flags) {
      return new Settings(
          kind, size, directory, diskMebibytes, compiler, authority, List.of(flags));
    }
  }

  /// Starts all members, and returns when all of them are healthy.
  public static Cluster start(Settings settings) throws IOException {
    Cluster cluster = new Cluster(settings);
    Runtime.getRuntime().addShutdownHook(cluster.atExit);
    try {
      for (int i = 0; i < settings.size(); i++) {
        cluster.members.add(cluster.member(i));
      }
      for (ClusterMember member : cluster.members) {
        member.start();
      }
      for (ClusterMember member : cluster.members) {
        member.awaitHealthy();
      }
      return cluster;
    } catch (IOException e) {
      cluster.close();
      throw e;
    }
  }

  private ClusterMember member(int index) throws IOException {
    Path directory = Files.createDirectories(settings.directory().resolve(name(index)));
    Path disk = Files.createDirectories(directory.resolve("disk"));
    ClusterMember.Place place =
        new ClusterMember.Place(directory, mounted(disk), processFaults(directory, disk));
    int clientPort = Ports.free();
    String clientUrl = local(clientPort);
    List<String> flags = new ArrayList<>();
    flags.add("--name=" + name(index));
    flags.add("--data-dir=" + disk.resolve("data"));
    flags.add("--listen-client-urls=" + clientUrl);
    flags.add("--advertise-client-urls=" + clientUrl);
    flags.add("--listen-peer-urls=" + local(peerPorts.get(index)));
    flags.add("--initial-advertise-peer-urls=" + peerUrl(index));
    flags.add("--initial-cluster=" + founders());
    flags.add("--initial-cluster-token=" + settings.directory().getFileName());
    flags.add(ClusterMember.STATE_FLAG + "new");
    if (settings.authority().isPresent()) {
      Path certificates = directory.resolve("certificates");
      flags.addAll(
          settings.authority().get().issueTo(certificates, name(index), "127.0.0.1").flags());
      flags.add("--listen-metrics-urls=http://127.0.0.1:" + Ports.free());
    }
    flags.addAll(settings.flags());
    return new ClusterMember(index, settings.kind(), place, peerUrl(index), clientPort, flags);
  }

  private Optional<SmallDisk> mounted(Path directory) throws IOException {
    return settings.diskMebibytes().isPresent()
        ? Optional.of(SmallDisk.mount(directory, settings.diskMebibytes().getAsInt()))
        : Optional.empty();
  }

  private Optional<ProcessFaults> processFaults(Path directory, Path disk) throws IOException {
    return settings.compiler().isPresent()
        ? Optional.of(ProcessFaults.prepare(settings.compiler().get(), directory, disk))
        : Optional.empty();
  }

  private String founders() {
    return IntStream.range(0, settings.size())
        .mapToObj(i -> name(i) + "=" + peerUrl(i))
        .collect(Collectors.joining(","));
  }

  static String name(int member) {
    return "n" + (member + 1);
  }

  private String peerUrl(int member) {
    return local(network.port(member));
  }

  private String local(int port) {
    return (settings.authority().isPresent() ? "https" : "http") + "://127.0.0.1:" + port;
  }

  public List<ClusterMember> members() {
    return List.copyOf(members);
  }

  /// The client addresses of the members, in the order of the members.
  public List<String> endpoints() {
    return members.stream().map(ClusterMember::endpoint).toList();
  }

  public PeerNetwork network() {
    return network;
  }

  @Override
  public void close() {
    end();
    try {
      boolean _ = Runtime.getRuntime().removeShutdownHook(atExit);
    } catch (IllegalStateException _) {
      return; // this process is ending, and the hook closes the cluster
    }
  }

  private void end() {
    if (isEnded.compareAndSet(false, true)) {
      members.forEach(ClusterMember::kill);
      network.close();
      members.forEach(ClusterMember::close);
    }
  }
}
