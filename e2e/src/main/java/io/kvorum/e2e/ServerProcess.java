package io.kvorum.e2e;

import static io.kvorum.common.PortReservations.loopbackPort;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// A Kvorum or etcd server process that serves clients on `127.0.0.1:clientPort()`.
///
/// Its stdout and stderr are appended to [#logFile()]. Closing it kills the process and its
/// descendants, and prints the log if the process had exited unexpectedly.
public final class ServerProcess implements AutoCloseable {
  private static final Duration START_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(2);
  private static final String LOOPBACK = "://127.0.0.1:";
  private static final String METRICS_FLAG = "--listen-metrics-urls=";
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private final ProcessBuilder builder;
  private final Process process;
  private final int clientPort;
  private final Path logFile;
  private volatile boolean exitExpected;

  private ServerProcess(ProcessBuilder builder, int clientPort, Path logFile) throws IOException {
    this.builder = builder;
    this.process = Processes.start(builder);
    this.clientPort = clientPort;
    this.logFile = logFile;
  }

  /// Starts the packaged Kvorum as a single-member cluster with its data in
  /// `directory/default.etcd`, and waits until it is healthy.
  public static ServerProcess kvorum(Path directory, String... flags) throws IOException {
    return kvorum(directory, Map.of(), flags);
  }

  /// Like [#kvorum(Path, String...)], with additional environment variables.
  public static ServerProcess kvorum(
      Path directory, Map<String, String> environment, String... flags) throws IOException {
    return start(ServerKind.KVORUM.command(), directory, environment, flags);
  }

  /// Like [#kvorum(Path, String...)], for any command that accepts etcd's flags.
  public static ServerProcess start(List<String> command, Path directory, String... flags)
      throws IOException {
    return start(command, directory, Map.of(), flags);
  }

  /// Like [#start(List, Path, String...)], with additional environment variables.
  public static ServerProcess start(
      List<String> command, Path directory, Map<String, String> environment, String... flags)
      throws IOException {
    return start(
        command, directory, environment, List.of("http" + LOOPBACK + loopbackPort()), flags);
  }

  /// Like [#kvorum(Path, String...)], but requires mutual TLS from clients and peers.
  ///
  /// @param extraUrls additional client URLs to listen on, with or without TLS
  public static ServerProcess withTls(
      Path directory, CertificateFiles files, List<String> extraUrls, String... flags)
      throws IOException {
    return withTls(directory, Map.of(), files, extraUrls, flags);
  }

  /// Like [#withTls(Path, CertificateFiles, List, String...)], with additional environment
  /// variables.
  public static ServerProcess withTls(
      Path directory,
      Map<String, String> environment,
      CertificateFiles files,
      List<String> extraUrls,
      String... flags)
      throws IOException {
    List<String> urls = new ArrayList<>(List.of("https" + LOOPBACK + loopbackPort()));
    urls.addAll(extraUrls);
    List<String> allFlags = new ArrayList<>(files.flags());
    allFlags.add(METRICS_FLAG + "http" + LOOPBACK + loopbackPort());
    allFlags.addAll(List.of(flags));
    return start(
        ServerKind.KVORUM.command(), directory, environment, urls, allFlags.toArray(String[]::new));
  }

  /// @param clientUrls the first is advertised, and also determines the scheme of the peer URL
  private static ServerProcess start(
      List<String> command,
      Path directory,
      Map<String, String> environment,
      List<String> clientUrls,
      String... flags)
      throws IOException {
    URI client = URI.create(clientUrls.getFirst());
    String peer = client.getScheme() + LOOPBACK + loopbackPort();
    List<String> allFlags =
        new ArrayList<>(
            List.of(
                "--name=default",
                "--data-dir=" + directory.resolve("default.etcd"),
                "--listen-client-urls=" + String.join(",", clientUrls),
                "--advertise-client-urls=" + client,
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=default=" + peer));
    allFlags.addAll(List.of(flags));
    ServerProcess server = spawn(command, directory, environment, client.getPort(), allFlags);
    server.awaitHealthy();
    return server;
  }

  /// See [#spawn(List, Path, Map, int, List)].
  public static ServerProcess spawn(
      ServerKind kind,
      Path directory,
      Map<String, String> environment,
      int clientPort,
      List<String> flags)
      throws IOException {
    return spawn(kind.command(), directory, environment, clientPort, flags);
  }

  /// Starts a server with exactly the given flags, without waiting until it is healthy.
  ///
  /// @param directory where to write the log file
  /// @param clientPort the client port that `flags` configure
  public static ServerProcess spawn(
      List<String> command,
      Path directory,
      Map<String, String> environment,
      int clientPort,
      List<String> flags)
      throws IOException {
    Path logFile = directory.resolve("server.log");
    ProcessBuilder builder =
        new ProcessBuilder(Stream.concat(command.stream(), flags.stream()).toList());
    builder.environment().put("MALLOC_ARENA_MAX", "2");
    builder.environment().put("MALLOC_MMAP_THRESHOLD_", "1048576");
    builder.environment().putAll(environment);
    builder.redirectErrorStream(true);
    builder.redirectOutput(ProcessBuilder.Redirect.appendTo(logFile.toFile()));
    return new ServerProcess(builder, clientPort, logFile);
  }

  /// Starts a new process with the same command line, and waits until it is healthy. This process
  /// must have exited.
  public ServerProcess restart() throws IOException {
    ServerProcess server = respawn();
    server.awaitHealthy();
    return server;
  }

  /// Like [#restart], without waiting.
  public ServerProcess respawn() throws IOException {
    return new ServerProcess(builder, clientPort, logFile);
  }

  /// Waits until `/health` succeeds, which implies that the server has a leader.
  ///
  /// @throws IOException if the process exits, or if the wait is interrupted or times out after a
  ///   minute, in which case the process is killed
  public void awaitHealthy() throws IOException {
    long deadlineNanos = System.nanoTime() + START_TIMEOUT.toNanos();
    try {
      while (System.nanoTime() < deadlineNanos) {
        if (isHealthy()) {
          return;
        }
        if (process.waitFor(20, TimeUnit.MILLISECONDS)) {
          throw new IOException(exitReport());
        }
      }
    } catch (InterruptedException e) {
      Processes.killTree(process.toHandle());
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while the server was starting", e);
    }
    Processes.killTree(process.toHandle());
    throw new IOException("server did not become healthy in time:\n" + log());
  }

  public boolean isHealthy() throws InterruptedException {
    try {
      return get("/health", PROBE_TIMEOUT).statusCode() == 200;
    } catch (IOException _) {
      return false; // Not listening yet.
    }
  }

  /// The base URL of `/health` and `/metrics`: the plaintext metrics listener if there is one, and
  /// otherwise the client port.
  public String httpUrl() {
    return builder.command().stream()
        .filter(flag -> flag.startsWith(METRICS_FLAG))
        .reduce((_, last) -> last)
        .stream()
        .flatMap(flag -> Stream.of(flag.substring(METRICS_FLAG.length()).split(",", -1)))
        .filter(url -> url.startsWith("http:"))
        .findFirst()
        .orElse("http" + LOOPBACK + clientPort);
  }

  /// Fetches a path under [#httpUrl()] and returns the response body, regardless of the status
  /// code.
  public String get(String path) throws IOException, InterruptedException {
    return get(path, REQUEST_TIMEOUT).body();
  }

  private HttpResponse<String> get(String path, Duration timeout)
      throws IOException, InterruptedException {
    return HTTP.send(
        HttpRequest.newBuilder(URI.create(httpUrl() + path)).timeout(timeout).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  /// Scrapes `/metrics` and sums the matching samples.
  ///
  /// @param series a metric name, which matches any labels, or a name with its complete label set
  /// @throws IllegalStateException if there is no such sample
  public double metric(String series) throws IOException, InterruptedException {
    return get("/metrics")
        .lines()
        .filter(line -> line.startsWith(series + " ") || line.startsWith(series + "{"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .reduce(Double::sum)
        .orElseThrow(() -> new IllegalStateException("no metric " + series));
  }

  /// Opens a plaintext gRPC channel to the client port. The caller must shut it down.
  public ManagedChannel newChannel() {
    return Grpc.newChannelBuilder(endpoint(), InsecureChannelCredentials.create()).build();
  }

  public int clientPort() {
    return clientPort;
  }

  /// The client address, as `127.0.0.1:port`.
  public String endpoint() {
    return "127.0.0.1:" + clientPort;
  }

  public long pid() {
    return process.pid();
  }

  public Path logFile() {
    return logFile;
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  /// The resident set size. Requires Linux and a live process.
  public long residentBytes() throws IOException {
    return statusBytes("VmRSS:");
  }

  /// The peak resident set size. Requires Linux and a live process.
  public long peakResidentBytes() throws IOException {
    return statusBytes("VmHWM:");
  }

  private long statusBytes(String field) throws IOException {
    for (String line : Files.readAllLines(procfs("status"))) {
      if (line.startsWith(field)) {
        return Long.parseLong(line.replaceAll("\\D", "")) << 10;
      }
    }
    throw new IOException("process " + pid() + " does not report " + field);
  }

  /// The number of open file descriptors. Requires Linux and a live process.
  public long openFiles() throws IOException {
    return countEntries("fd");
  }

  /// The number of threads. Requires Linux and a live process.
  public long threads() throws IOException {
    return countEntries("task");
  }

  private long countEntries(String directory) throws IOException {
    try (Stream<Path> files = Files.list(procfs(directory))) {
      return files.count();
    }
  }

  private Path procfs(String name) {
    return Path.of("/proc", Long.toString(pid()), name);
  }

  /// Waits for the process to exit on its own, and returns its exit status.
  ///
  /// @throws IOException if it is still running after `timeout`
  public int awaitExit(Duration timeout) throws IOException, InterruptedException {
    if (!process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
      throw new IOException("server is still running after " + timeout);
    }
    exitExpected = true;
    return process.exitValue();
  }

  /// Sends SIGKILL and waits for the process to exit.
  public void kill() {
    exitExpected = true;
    process.destroyForcibly().onExit().join();
  }

  /// Sends SIGTERM, waits for the process to exit, and returns its exit status.
  public int terminate() {
    exitExpected = true;
    process.destroy();
    return process.onExit().join().exitValue();
  }

  /// Sends SIGTERM, followed by SIGKILL if the process is still running after `gracePeriod`.
  /// Returns whether it exited gracefully.
  public boolean terminate(Duration gracePeriod) throws InterruptedException {
    exitExpected = true;
    process.destroy();
    boolean exited = process.waitFor(gracePeriod.toMillis(), TimeUnit.MILLISECONDS);
    kill();
    return exited;
  }

  /// Whether the process has exited without having been stopped or awaited.
  public boolean hasExitedUnexpectedly() {
    return !process.isAlive() && !exitExpected;
  }

  /// Suspends the process with SIGSTOP. Its connections stay open.
  public void pause() throws IOException {
    Processes.signal(process.toHandle(), "STOP");
  }

  /// Whether [#pause] has taken effect. Requires Linux and a live process.
  public boolean isPaused() throws IOException {
    return Files.readString(procfs("status")).contains("State:\tT");
  }

  /// Resumes a paused process with SIGCONT.
  public void resume() throws IOException {
    Processes.signal(process.toHandle(), "CONT");
  }

  @Override
  public void close() {
    if (hasExitedUnexpectedly()) {
      System.out.println(exitReport());
    }
    Processes.killTree(process.toHandle());
    kill();
  }

  private String exitReport() {
    return "server exited with status " + process.exitValue() + ":\n" + log();
  }

  private String log() {
    try {
      return Files.readString(logFile);
    } catch (IOException e) {
      return "(cannot read the log: " + e + ")";
    }
  }
}
