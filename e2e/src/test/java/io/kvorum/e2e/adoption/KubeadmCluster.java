package io.kvorum.e2e.adoption;

import static io.kvorum.common.PortReservations.loopbackPort;
import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.kvorum.e2e.CertificateFiles;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.Polling;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.TestCertificateAuthority;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.MemberAddRequest;
import io.kvorum.proto.etcd.MemberPromoteRequest;
import io.kvorum.proto.etcd.SnapshotRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// An etcd cluster that is set up as kubeadm does it, apart from its paths and ports: with the same
/// flags, mutual TLS, and members that join as learners. Either server can run on each member's
/// directory, with the same flags.
final class KubeadmCluster implements AutoCloseable {
  private final TestCertificateAuthority authority = new TestCertificateAuthority("etcd-ca");
  private final List<Node> nodes = new ArrayList<>();
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final Path directory;
  private final CertificateFiles serverFiles;
  private final CertificateFiles rootFiles;
  private final CertificateFiles guestFiles;
  private final List<String> extraFlags;
  private final boolean hasFeatureGates;

  /// A machine with one member.
  final class Node {
    private final String name = "n" + (nodes.size() + 1);
    private final int clientPort;
    private final String peerUrl;
    private final List<String> flags = new ArrayList<>();
    private @Nullable ServerProcess process;

    private Node() throws IOException {
      clientPort = loopbackPort();
      peerUrl = "https://127.0.0.1:" + loopbackPort();
    }

    Path data() {
      return directory.resolve(name).resolve("data");
    }

    ServerProcess process() {
      return requireNonNull(process);
    }

    void start(ServerKind kind, String... moreFlags) throws IOException {
      List<String> allFlags = new ArrayList<>(flags);
      allFlags.addAll(List.of(moreFlags));
      Path home = Files.createDirectories(directory.resolve(name));
      process = ServerProcess.spawn(kind, home, Map.of(), clientPort, allFlags);
    }

    /// Returns a channel for the user `root`, which the cluster closes.
    ManagedChannel connect() {
      return connect(rootFiles);
    }

    ManagedChannel connectAsGuest() {
      return connect(guestFiles);
    }

    private ManagedChannel connect(CertificateFiles files) {
      channels.add(
          Grpc.newChannelBuilder("127.0.0.1:" + clientPort, files.credentials())
              .maxInboundMessageSize(Integer.MAX_VALUE)
              .build());
      return channels.getLast();
    }

    /// Runs a subcommand of `kvorum snapshot` on the data directory.
    String snapshot(String... arguments) throws IOException {
      List<String> command = ServerKind.snapshotCommand();
      command.addAll(List.of(arguments));
      command.add("--data-dir=" + data());
      return Processes.run(command);
    }
  }

  KubeadmCluster(Path directory, String... extraFlags) throws IOException {
    String etcd = OptionalProgram.ETCD.require().toString();
    this.hasFeatureGates = !Processes.run(etcd, "--version").startsWith("etcd Version: 3.5.");
    this.directory = directory;
    this.extraFlags = List.of(extraFlags);
    serverFiles = authority.issueTo(directory.resolve("server"), "server", "127.0.0.1");
    rootFiles = authority.issueTo(directory.resolve("root"), "root");
    guestFiles = authority.issueTo(directory.resolve("guest"), "guest");
  }

  /// Starts etcd on this many members.
  void form(int size) throws IOException {
    while (nodes.size() < size) {
      Node node = new Node();
      nodes.add(node);
      addFlags(node);
      if (nodes.size() == 1) {
        node.start(ServerKind.ETCD);
      } else {
        join(node);
      }
      node.process().awaitHealthy();
    }
  }

  /// Starts etcd on this many initial members. Unlike those that join, they would derive the same
  /// IDs again on empty volumes.
  void bootstrap(int size) throws IOException {
    while (nodes.size() < size) {
      nodes.add(new Node());
    }
    for (Node node : nodes) {
      addFlags(node);
    }
    restartEtcd();
    awaitHealthy();
  }

  private void addFlags(Node node) throws IOException {
    String clientUrl = "https://127.0.0.1:" + node.clientPort;
    node.flags.addAll(serverFiles.flags());
    node.flags.addAll(
        List.of(
            "--name=" + node.name,
            "--data-dir=" + node.data(),
            "--advertise-client-urls=" + clientUrl,
            "--listen-client-urls=" + clientUrl,
            "--initial-advertise-peer-urls=" + node.peerUrl,
            "--listen-peer-urls=" + node.peerUrl,
            "--listen-metrics-urls=http://127.0.0.1:" + loopbackPort(),
            nodes.stream()
                .map(member -> member.name + "=" + member.peerUrl)
                .collect(Collectors.joining(",", "--initial-cluster=", "")),
            "--snapshot-count=10000",
            initialCheckFlag(true),
            (hasFeatureGates ? "--" : "--experimental-") + "watch-progress-notify-interval=5s"));
    node.flags.addAll(extraFlags);
  }

  private void join(Node node) throws IOException {
    var cluster = ClusterGrpc.newBlockingStub(nodes.getFirst().connect());
    var add = MemberAddRequest.newBuilder().addPeerURLs(node.peerUrl).setIsLearner(true).build();
    long id =
        Polling.await("etcd accepts a learner")
            .ignoreExceptions()
            .until(() -> cluster.memberAdd(add), Objects::nonNull)
            .getMember()
            .getID();
    node.flags.add("--initial-cluster-state=existing");
    node.start(ServerKind.ETCD);
    var promote = MemberPromoteRequest.newBuilder().setID(id).build();
    Polling.await("etcd promotes the learner")
        .ignoreExceptions()
        .until(() -> cluster.memberPromote(promote).hasHeader());
  }

  /// Returns the current contents of etcd's database.
  byte[] saveDatabase() {
    List<ByteString> chunks = new ArrayList<>();
    MaintenanceGrpc.newBlockingStub(nodes.getFirst().connect())
        .snapshot(SnapshotRequest.getDefaultInstance())
        .forEachRemaining(response -> chunks.add(response.getBlob()));
    chunks.removeLast(); // the digest
    return ByteString.copyFrom(chunks).toByteArray();
  }

  /// Gives the stopped members an earlier database, so that everything since is only in the WAL.
  /// etcd itself syncs its database after every revocation, compaction, and auth change.
  void rewindDatabases(byte[] database) throws IOException {
    for (Node node : nodes) {
      Files.write(node.data().resolve("member/snap/db"), database);
    }
  }

  List<Node> nodes() {
    return List.copyOf(nodes);
  }

  /// Restarts etcd without its initial corruption check, in which members that start together wait
  /// for each other's timeouts.
  void restartEtcd() throws IOException {
    for (Node node : nodes) {
      node.start(ServerKind.ETCD, initialCheckFlag(false));
    }
  }

  private String initialCheckFlag(boolean isEnabled) {
    return hasFeatureGates
        ? "--feature-gates=InitialCorruptCheck=" + isEnabled
        : "--experimental-initial-corrupt-check=" + isEnabled;
  }

  void startKvorum() throws IOException {
    for (Node node : nodes) {
      node.start(ServerKind.KVORUM);
    }
  }

  void awaitHealthy() throws IOException {
    for (Node node : nodes) {
      node.process().awaitHealthy();
    }
  }

  /// Kills all members at nearly the same time, and closes all channels.
  void killAll() {
    for (Node node : nodes) {
      if (node.process != null && node.process.isAlive()) {
        ProcessHandle.of(node.process.pid()).ifPresent(ProcessHandle::destroyForcibly);
      }
    }
    nodes.stream().filter(node -> node.process != null).forEach(node -> node.process().kill());
    channels.forEach(ManagedChannel::shutdownNow);
    channels.clear();
  }

  @Override
  public void close() {
    killAll();
  }
}
