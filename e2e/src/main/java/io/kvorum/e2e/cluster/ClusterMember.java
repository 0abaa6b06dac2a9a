package io.kvorum.e2e.cluster;

import static io.kvorum.common.PortReservations.loopbackPort;

import io.grpc.Channel;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractStub;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.e2e.Tmpfs;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.StatusRequest;
import io.kvorum.proto.etcd.StatusResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One member of a [Cluster]. Its name, ports, data and log file are preserved across restarts.
///
/// Only one thread at a time may start, stop or reconfigure a member. It may be queried from any
/// thread.
public final class ClusterMember implements AutoCloseable {
  static final String JOIN_FLAG = "--initial-cluster-state=existing";

  private static final Duration RPC_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);

  private final String name;
  private final Path directory;
  private final String peerUrl;
  private final int clientPort = loopbackPort();
  private final int tlsPort = loopbackPort();
  private final String clientUrl;
  private final ManagedChannel channel;
  private final Optional<Tmpfs> disk;
  private final Optional<ProcessFaults> processFaults;
  private final List<String> flags = new ArrayList<>();

  private List<String> command;
  private volatile @Nullable ServerProcess process; // Null until the first start.
  private boolean isDecommissioned;
  private boolean isClosed;

  ClusterMember(ClusterBuilder config, String name, String peerUrl) throws IOException {
    this.name = name;
    this.peerUrl = peerUrl;
    directory = config.directory.resolve(name);
    clientUrl = config.url(clientPort);
    command = config.serverCommand();
    configure(config);

    Path diskRoot = Files.createDirectories(directory.resolve("disk"));
    processFaults =
        config.compiler.isPresent()
            ? Optional.of(ProcessFaults.prepare(config.compiler.get(), directory, diskRoot))
            : Optional.empty();
    disk =
        config.diskMebibytes.isPresent()
            ? Optional.of(Tmpfs.mount(diskRoot, config.diskMebibytes.getAsInt()))
            : Optional.empty();
    channel =
        Grpc.newChannelBuilder(endpoint(), InsecureChannelCredentials.create())
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
  }

  private void configure(ClusterBuilder config) throws IOException {
    String extraUrl = config.hasExtraTlsPort ? ",https://127.0.0.1:" + tlsPort : "";
    addFlags(
        "--name=" + name,
        "--data-dir=" + dataDirectory(),
        "--listen-client-urls=" + clientUrl + extraUrl,
        "--advertise-client-urls=" + clientUrl,
        "--listen-peer-urls=" + peerUrl,
        "--initial-advertise-peer-urls=" + peerUrl);
    if (config.usesTls) {
      addFlags("--listen-metrics-urls=http://127.0.0.1:" + loopbackPort());
    }
    if (config.ca.isPresent()) {
      Path certificates = directory.resolve("certificates");
      addFlags(config.ca.get().issueTo(certificates, name, "127.0.0.1").flags());
    }
    addFlags(config.flags);
  }

  public String name() {
    return name;
  }

  /// The directory that holds all of this member's files.
  public Path directory() {
    return directory;
  }

  public Path dataDirectory() {
    return directory.resolve("disk").resolve("data");
  }

  /// The combined output of all of this member's processes.
  public Path logFile() {
    return directory.resolve("server.log");
  }

  /// The advertised peer URL.
  public String peerUrl() {
    return peerUrl;
  }

  public String clientUrl() {
    return clientUrl;
  }

  public int clientPort() {
    return clientPort;
  }

  /// The port that [ClusterBuilder#extraTlsPort] enables.
  public int tlsPort() {
    return tlsPort;
  }

  /// The client address, as `127.0.0.1:port`.
  public String endpoint() {
    return "127.0.0.1:" + clientPort;
  }

  /// Present if the cluster was built with [ClusterBuilder#diskMebibytes].
  public Optional<Tmpfs> disk() {
    return disk;
  }

  /// Present if the cluster was built with [ClusterBuilder#processFaults].
  public Optional<ProcessFaults> processFaults() {
    return processFaults;
  }

  /// Adds flags for all future starts. If a flag is repeated, the last value wins.
  public void addFlags(List<String> extraFlags) {
    flags.addAll(extraFlags);
  }

  /// See [#addFlags(List)].
  public void addFlags(String... extraFlags) {
    addFlags(List.of(extraFlags));
  }

  /// Removes a flag that was given as `name=value`, for all future starts.
  public void removeFlag(String name) {
    flags.removeIf(flag -> flag.startsWith(name + "="));
  }

  /// Replaces the server command for all future starts, for example to upgrade the member.
  public void setCommand(List<String> command) {
    this.command = List.copyOf(command);
  }

  /// Starts the member without waiting until it is healthy. Does nothing if it is running,
  /// decommissioned or closed.
  ///
  /// @param extraFlags flags for this start only
  public synchronized void start(String... extraFlags) throws IOException {
    if (isRunning() || isDecommissioned || isClosed) {
      return;
    }
    Map<String, String> environment =
        processFaults.isPresent() ? processFaults.get().environment() : Map.of();
    List<String> allFlags = Stream.concat(flags.stream(), Stream.of(extraFlags)).toList();
    process = ServerProcess.spawn(command, directory, environment, clientPort, allFlags);
    channel.resetConnectBackoff();
  }

  /// Kills the member if it is running, starts it, and waits until it is healthy.
  ///
  /// @param extraFlags flags for this start only
  public void restart(String... extraFlags) throws IOException {
    kill();
    start(extraFlags);
    awaitHealthy();
  }

  /// See [ServerProcess#awaitHealthy].
  public void awaitHealthy() throws IOException {
    ServerProcess current = process;
    if (current == null) {
      throw new IOException(name + " has not been started");
    }
    current.awaitHealthy();
    channel.resetConnectBackoff();
  }

  /// Shuts the member down with SIGTERM, and kills it if it is still running after a minute.
  public void stop() throws InterruptedException {
    ServerProcess current = process;
    if (current != null) {
      boolean _ = current.terminate(STOP_TIMEOUT);
    }
  }

  /// Kills the member if it is running, and waits for the process to exit.
  public void kill() {
    ServerProcess current = process;
    if (current != null) {
      current.kill();
    }
  }

  /// Kills the member and deletes its data.
  public void wipe() throws IOException {
    kill();
    Directories.delete(dataDirectory());
  }

  /// See [ServerProcess#pause].
  public void pause() throws IOException {
    if (isRunning()) {
      process().pause();
    }
  }

  /// See [ServerProcess#resume].
  public void resume() throws IOException {
    if (isRunning()) {
      process().resume();
    }
  }

  /// Decommissions a member that has been removed from the cluster: waits up to `gracePeriod` for
  /// it to exit, wipes its data, and disables [#start] until [#recommission] is called.
  public synchronized void decommission(Duration gracePeriod)
      throws IOException, InterruptedException {
    long deadlineNanos = System.nanoTime() + gracePeriod.toNanos();
    while (isRunning() && System.nanoTime() < deadlineNanos) {
      Thread.sleep(20);
    }
    wipe();
    isDecommissioned = true;
  }

  public synchronized boolean isDecommissioned() {
    return isDecommissioned;
  }

  /// Allows a decommissioned member to start and rejoin after it has been re-added to the cluster.
  public synchronized void recommission() {
    isDecommissioned = false;
    addFlags(JOIN_FLAG);
  }

  /// The most recently started process, which may have exited.
  public ServerProcess process() {
    ServerProcess current = process;
    if (current == null) {
      throw new IllegalStateException(name + " has not been started");
    }
    return current;
  }

  public boolean isRunning() {
    return livePid().isPresent();
  }

  /// The process ID of a running member.
  public long pid() throws IOException {
    return livePid().orElseThrow(() -> new IOException(name + " is not running; see " + logFile()));
  }

  OptionalLong livePid() {
    ServerProcess current = process;
    return current != null && current.isAlive()
        ? OptionalLong.of(current.pid())
        : OptionalLong.empty();
  }

  /// Returns how many snapshots the running process has received.
  public long receivedSnapshots() throws IOException, InterruptedException {
    return (long) process().metric("etcd_snap_db_save_total_duration_seconds_count");
  }

  /// Returns the directories that replacements and repairs have left, even in earlier processes.
  public List<String> recoveryRecords() throws IOException {
    try (Stream<Path> files = Files.list(dataDirectory().resolve("member"))) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(file -> file.matches("stale-.*|damaged|repaired-.*"))
          .toList();
    }
  }

  /// Counts the lines of [#logFile()] that contain `text`.
  public long countLogLines(String text) throws IOException {
    try (Stream<String> lines = Files.lines(logFile())) {
      return lines.filter(line -> line.contains(text)).count();
    }
  }

  /// A plaintext, unauthenticated channel to the client port. The stubs below use it, wait for it
  /// to connect, and have a one-minute deadline, so get a new stub for each call.
  public Channel channel() {
    return channel;
  }

  public KVGrpc.KVBlockingStub kv() {
    return withDefaults(KVGrpc.newBlockingStub(channel));
  }

  public ClusterGrpc.ClusterBlockingStub cluster() {
    return withDefaults(ClusterGrpc.newBlockingStub(channel));
  }

  public MaintenanceGrpc.MaintenanceBlockingStub maintenance() {
    return withDefaults(MaintenanceGrpc.newBlockingStub(channel));
  }

  private static <S extends AbstractStub<S>> S withDefaults(S stub) {
    return stub.withWaitForReady().withDeadlineAfter(RPC_TIMEOUT);
  }

  public StatusResponse status() {
    return maintenance().status(StatusRequest.getDefaultInstance());
  }

  /// The member ID of a running member.
  public long id() {
    return status().getHeader().getMemberId();
  }

  public boolean isLeader() {
    return isLeader(status());
  }

  private static boolean isLeader(StatusResponse status) {
    return status.getLeader() == status.getHeader().getMemberId();
  }

  /// Like [#isLeader()], but returns false if the member is down or does not respond promptly.
  boolean isResponsiveLeader() {
    try {
      return isRunning()
          && isLeader(
              maintenance()
                  .withDeadlineAfter(PROBE_TIMEOUT)
                  .status(StatusRequest.getDefaultInstance()));
    } catch (StatusRuntimeException _) {
      return false;
    }
  }

  @Override
  public synchronized void close() {
    if (isClosed) {
      return;
    }
    isClosed = true;
    channel.shutdownNow();
    if (process != null) {
      process().close();
    }
    try {
      if (disk.isPresent()) {
        disk.get().close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot unmount the disk of " + name, e);
    }
  }
}
