package io.kvorum.e2e;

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
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// A running server process, Kvorum or etcd, that serves clients on `127.0.0.1:clientPort()`.
///
/// Its output goes to the file `server.log` next to its data directory. Closing this object kills
/// the process. If the process had already ended without being asked to, its output is printed.
public final class ServerProcess implements AutoCloseable {
  private static final Duration START_LIMIT = Duration.ofSeconds(60);
  private static final String LOCAL = "://127.0.0.1:";
  private static final String METRICS_FLAG = "--listen-metrics-urls=";
  private static final HttpClient HTTP =
      HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(2)).build();

  private final ProcessBuilder builder;
  private final Process process;
  private final int clientPort;
  private final Path output;
  private volatile boolean endExpected;

  private ServerProcess(ProcessBuilder builder, int clientPort, Path output) throws IOException {
    this.builder = builder;
    this.process = builder.start();
    this.clientPort = clientPort;
    this.output = output;
  }

  /// Starts the packaged Kvorum with the data directory `directory/default.etcd`, and returns when
  /// it is healthy.
  ///
  /// @param flags further flags of the server
  public static ServerProcess kvorum(Path directory, String... flags) throws IOException {
    return kvorum(directory, Map.of(), flags);
  }

  /// Like [#kvorum(Path, String...)], with further environment variables.
  public static ServerProcess kvorum(
      Path directory, Map<String, String> environment, String... flags) throws IOException {
    return start(ServerKind.KVORUM.command(), directory, environment, plain(), flags);
  }

  /// Like [#kvorum(Path, String...)], for any program that accepts etcd's flags.
  ///
  /// @param program its command line without flags
  public static ServerProcess start(List<String> program, Path directory, String... flags)
      throws IOException {
    return start(program, directory, Map.of(), plain(), flags);
  }

  private static List<String> plain() throws IOException {
    return List.of("http" + LOCAL + Ports.free());
  }

  /// Like [#kvorum(Path, String...)], but clients and other members need TLS, and a certificate of
  /// an authority that `files` name.
  ///
  /// @param furtherUrls further URLs for clients, with or without TLS
  public static ServerProcess encrypted(
      Path directory, CertificateFiles files, List<String> furtherUrls, String... flags)
      throws IOException {
    return encrypted(directory, Map.of(), files, furtherUrls, flags);
  }

  /// Like [#encrypted(Path, CertificateFiles, List, String...)], with further environment
  /// variables.
  public static ServerProcess encrypted(
      Path directory,
      Map<String, String> environment,
      CertificateFiles files,
      List<String> furtherUrls,
      String... flags)
      throws IOException {
    List<String> urls = new ArrayList<>(List.of("https" + LOCAL + Ports.free()));
    urls.addAll(furtherUrls);
    List<String> all = new ArrayList<>(files.flags());
    all.add(METRICS_FLAG + "http" + LOCAL + Ports.free());
    all.addAll(List.of(flags));
    return start(
        ServerKind.KVORUM.command(), directory, environment, urls, all.toArray(String[]::new));
  }

  /// @param clientUrls the first one has the port of [#endpoint], and its scheme is also that of
  ///   the peer URL
  private static ServerProcess start(
      List<String> program,
      Path directory,
      Map<String, String> environment,
      List<String> clientUrls,
      String... flags)
      throws IOException {
    URI client = URI.create(clientUrls.getFirst());
    String peer = client.getScheme() + LOCAL + Ports.free();
    List<String> all = new ArrayList<>();
    all.addAll(
        List.of(
            "--name=default",
            "--data-dir=" + directory.resolve("default.etcd"),
            "--listen-client-urls=" + String.join(",", clientUrls),
            "--advertise-client-urls=" + client,
            "--listen-peer-urls=" + peer,
            "--initial-advertise-peer-urls=" + peer,
            "--initial-cluster=default=" + peer));
    all.addAll(List.of(flags));
    ServerProcess server = spawn(program, directory, environment, client.getPort(), all);
    server.awaitHealthy();
    return server;
  }

  /// Starts a server with exactly these flags, and does not wait until it is healthy.
  ///
  /// @param directory the directory for its output
  /// @param clientPort the client port that the flags set
  public static ServerProcess spawn(
      ServerKind kind,
      Path directory,
      Map<String, String> environment,
      int clientPort,
      List<String> flags)
      throws IOException {
    return spawn(kind.command(), directory, environment, clientPort, flags);
  }

  /// Like [#spawn(ServerKind, Path, Map, int, List)], for any program that accepts these flags.
  ///
  /// @param program its command line without flags
  /// @param directory the directory for its output
  /// @param clientPort the client port that the flags set
  public static ServerProcess spawn(
      List<String> program,
      Path directory,
      Map<String, String> environment,
      int clientPort,
      List<String> flags)
      throws IOException {
    List<String> command = new ArrayList<>(program);
    command.addAll(flags);
    Path output = directory.resolve("server.log");
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().put("MALLOC_ARENA_MAX", "2");
    builder.environment().put("MALLOC_MMAP_THRESHOLD_", "1048576");
    builder.environment().putAll(environment);
    builder.redirectErrorStream(true);
    builder.redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()));
    return new ServerProcess(builder, clientPort, output);
  }

  /// Starts the same server again with its data and ports, and waits until it is healthy. The
  /// process of this object must have ended.
  public ServerProcess again() throws IOException {
    ServerProcess server = spawnedAgain();
    server.awaitHealthy();
    return server;
  }

  /// Like [#again], but does not wait.
  public ServerProcess spawnedAgain() throws IOException {
    return new ServerProcess(builder, clientPort, output);
  }

  /// Finds a program on the PATH. Tests that need a missing program are skipped.
  public static Optional<Path> program(String name) {
    for (String folder :
        System.getenv().getOrDefault("PATH", "").split(System.getProperty("path.separator"), -1)) {
      Path candidate = Path.of(folder, name);
      if (Files.isExecutable(candidate)) {
        return Optional.of(candidate);
      }
    }
    return Optional.empty();
  }

  /// Waits until the server reports that it is healthy, which means that it has a leader.
  ///
  /// @throws IOException if the process ends, or is not healthy after a minute; it is killed then
  public void awaitHealthy() throws IOException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(plainUrl() + "/health"))
            .timeout(Duration.ofSeconds(2))
            .build();
    long deadline = System.nanoTime() + START_LIMIT.toNanos();
    try {
      while (System.nanoTime() < deadline) {
        try {
          if (HTTP.send(request, HttpResponse.BodyHandlers.ofString()).statusCode() == 200) {
            return;
          }
        } catch (IOException e) {
          // The server does not listen yet.
        }
        if (process.waitFor(20, TimeUnit.MILLISECONDS)) {
          throw new IOException("server ended with status " + process.exitValue() + ":\n" + said());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while the server started", e);
    }
    process.destroyForcibly();
    throw new IOException("server not healthy in time:\n" + said());
  }

  /// The URL at which the server answers `/health` and `/metrics` without TLS: that of the client
  /// port, unless there is one for metrics.
  public String plainUrl() {
    return builder.command().stream()
        .filter(flag -> flag.startsWith(METRICS_FLAG))
        .reduce((_, last) -> last)
        .stream()
        .flatMap(flag -> Stream.of(flag.substring(METRICS_FLAG.length()).split(",", -1)))
        .filter(url -> url.startsWith("http:"))
        .findFirst()
        .orElse("http" + LOCAL + clientPort);
  }

  public int clientPort() {
    return clientPort;
  }

  /// The address `127.0.0.1:port` for clients.
  public String endpoint() {
    return "127.0.0.1:" + clientPort;
  }

  public long pid() {
    return process.pid();
  }

  public Path output() {
    return output;
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  /// The resident memory of the process (`VmRSS` in Linux).
  ///
  /// @throws IOException if the process has ended, or the system is not Linux
  public long residentBytes() throws IOException {
    for (String line : Files.readAllLines(facts().resolve("status"))) {
      if (line.startsWith("VmRSS:")) {
        return Long.parseLong(line.replaceAll("\\D", "")) << 10;
      }
    }
    throw new IOException("no VmRSS of process " + pid());
  }

  /// The number of files and sockets that the process has open.
  ///
  /// @throws IOException if the process has ended, or the system is not Linux
  public long openFiles() throws IOException {
    try (Stream<Path> files = Files.list(facts().resolve("fd"))) {
      return files.count();
    }
  }

  private Path facts() {
    return Path.of("/proc", Long.toString(pid()));
  }

  /// Waits until the process has ended by itself, and returns its exit status.
  ///
  /// @throws IOException if it still runs after `limit`
  public int awaitExit(Duration limit) throws IOException, InterruptedException {
    if (!process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS)) {
      throw new IOException("server still runs after " + limit);
    }
    endExpected = true;
    return process.exitValue();
  }

  /// Sends SIGKILL, and returns when the process has ended.
  public void kill() {
    endExpected = true;
    process.destroyForcibly();
    process.onExit().join();
  }

  /// Sends SIGTERM, and returns the exit status when the process has ended.
  public int terminate() {
    endExpected = true;
    process.destroy();
    process.onExit().join();
    return process.exitValue();
  }

  /// Sends SIGTERM, and SIGKILL if the process still runs after `limit`. Returns whether SIGTERM
  /// was enough.
  public boolean terminate(Duration limit) throws InterruptedException {
    endExpected = true;
    process.destroy();
    boolean ended = process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS);
    kill();
    return ended;
  }

  /// Whether the process has ended although nobody asked it to.
  public boolean hasEndedByItself() {
    return !process.isAlive() && !endExpected;
  }

  /// Sends SIGSTOP. The process stops working, but its connections stay open.
  public void pause() throws IOException {
    signal("STOP");
  }

  /// Sends SIGCONT, which ends the effect of [#pause].
  public void resume() throws IOException {
    signal("CONT");
  }

  private void signal(String name) throws IOException {
    Process kill = new ProcessBuilder("kill", "-" + name, Long.toString(pid())).start();
    int status = kill.onExit().join().exitValue();
    if (status != 0 && process.isAlive()) {
      throw new IOException("kill -%s %d ended with status %d".formatted(name, pid(), status));
    }
  }

  @Override
  public void close() {
    if (!process.isAlive() && !endExpected) {
      System.out.printf("server ended with status %d:%n%s%n", process.exitValue(), said());
    }
    kill();
  }

  private String said() {
    try {
      return Files.readString(output);
    } catch (IOException e) {
      return "(its output cannot be read: " + e + ")";
    }
  }
}
