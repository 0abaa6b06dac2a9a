package io.kvorum.e2e.cluster;

import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.TestCertificateAuthority;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/// Configures a [Cluster]. The default is three Kvorum members with default flags that connect to
/// each other directly, without TLS. Each builder creates one cluster.
public final class ClusterBuilder {
  /// How members reach each other.
  enum Transport {
    DIRECT,
    PROXIED,
    UNIX_SOCKETS
  }

  private static final String LOOPBACK = "127.0.0.1";

  final Path directory;
  final List<String> flags = new ArrayList<>();
  int size = 3;
  Transport transport = Transport.DIRECT;
  String peerListenHost = LOOPBACK;
  String peerAdvertiseHost = LOOPBACK;
  boolean usesDiscovery;
  boolean usesTls;
  boolean hasExtraTlsPort;
  Optional<TestCertificateAuthority> ca = Optional.empty();
  OptionalInt diskMebibytes = OptionalInt.empty();
  Optional<Path> compiler = Optional.empty();
  private Optional<List<String>> command = Optional.empty();

  ClusterBuilder(Path directory) {
    this.directory = directory;
  }

  public ClusterBuilder size(int size) {
    this.size = size;
    return this;
  }

  public ClusterBuilder server(ServerKind kind) throws IOException {
    return command(kind.command());
  }

  /// Runs the members with any command that accepts etcd's flags.
  public ClusterBuilder command(List<String> command) {
    this.command = Optional.of(List.copyOf(command));
    return this;
  }

  /// Adds flags for all members. If a flag is repeated, the last value wins.
  public ClusterBuilder flags(List<String> flags) {
    this.flags.addAll(flags);
    return this;
  }

  /// See [#flags(List)].
  public ClusterBuilder flags(String... flags) {
    return flags(List.of(flags));
  }

  /// Raises the election timeout to 5 s, so that the leader does not change on a slow machine. With
  /// the default, a one-second fsync or pause causes a leader change (raft-H3) or aborts a
  /// transfer. The first election, and an election after the leader exits, do not wait for this
  /// timeout (decision 6).
  public ClusterBuilder stableLeader() {
    return flags("--election-timeout=5000");
  }

  /// Routes peer traffic through a [PeerNetwork], which can inject faults. Only members can connect
  /// through it.
  public ClusterBuilder proxied() {
    transport = Transport.PROXIED;
    return this;
  }

  /// Makes the members listen for peers on one IP address, and advertise another that leads to it.
  public ClusterBuilder peerHosts(String listen, String advertise) {
    peerListenHost = listen;
    peerAdvertiseHost = advertise;
    return this;
  }

  /// Connects the members through Unix domain sockets.
  public ClusterBuilder unixSockets() {
    transport = Transport.UNIX_SOCKETS;
    return this;
  }

  /// Omits `--initial-cluster`, so that the members have to discover each other.
  public ClusterBuilder discovery() {
    usesDiscovery = true;
    return this;
  }

  /// Uses `https` client and peer URLs. The caller supplies the certificate flags.
  public ClusterBuilder tls() {
    usesTls = true;
    return this;
  }

  /// Requires mutual TLS from clients and peers, with certificates issued by `ca`.
  public ClusterBuilder tls(TestCertificateAuthority ca) {
    this.ca = Optional.of(ca);
    return tls();
  }

  /// Also serves clients over TLS, on [ClusterMember#tlsPort()]. The caller supplies the
  /// certificate flags.
  public ClusterBuilder extraTlsPort() {
    hasExtraTlsPort = true;
    return this;
  }

  /// Puts each member's data on a tmpfs of the given size. Requires permission to mount.
  public ClusterBuilder diskMebibytes(int mebibytes) {
    diskMebibytes = OptionalInt.of(mebibytes);
    return this;
  }

  /// Enables [ProcessFaults], whose libraries are built with the given C compiler.
  public ClusterBuilder processFaults(Path compiler) {
    this.compiler = Optional.of(compiler);
    return this;
  }

  /// Creates the cluster without starting it, so that members can be configured individually.
  public Cluster build() throws IOException {
    return new Cluster(this);
  }

  /// Creates and starts the cluster, and waits until all members are healthy.
  public Cluster start() throws IOException {
    return build().start();
  }

  List<String> serverCommand() throws IOException {
    return command.isPresent() ? command.get() : ServerKind.KVORUM.command();
  }

  String url(int port) {
    return url(LOOPBACK, port);
  }

  String url(String host, int port) {
    return (usesTls ? "https" : "http") + "://" + host + ":" + port;
  }
}
