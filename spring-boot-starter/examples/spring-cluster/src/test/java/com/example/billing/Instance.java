package com.example.billing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.springframework.util.FileSystemUtils;

/// One instance of the executable jar, across its restarts. It logs to `target/NAME.log`.
final class Instance {
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  private final String name;
  private final int port;
  private final Path dataDirectory;
  private final Path log;
  private final ProcessBuilder command;
  private Process process;

  Instance(String name, int port, String members, Path directory) throws IOException {
    this.name = name;
    this.port = port;
    dataDirectory = directory.resolve(name);
    log = Files.writeString(Path.of("target", name + ".log"), "");
    command =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Djava.io.tmpdir=" + directory,
                "-jar",
                "target/billing.jar",
                "--server.address=127.0.0.1",
                "--server.port=" + port,
                "--kvorum.instance-name=" + name,
                "--kvorum.embedded.members=" + members,
                "--kvorum.embedded.data-directory=" + dataDirectory,
                "--kvorum.session-ttl=5s",
                "--billing.pages=30",
                "--billing.statement-interval=50ms")
            .redirectErrorStream(true)
            .redirectOutput(Redirect.appendTo(log.toFile()));
    start();
  }

  String name() {
    return name;
  }

  void start() throws IOException {
    process = command.start();
  }

  boolean isAlive() {
    return process.isAlive();
  }

  void kill() {
    process.destroyForcibly().onExit().join();
  }

  void signal(String signal) throws IOException, InterruptedException {
    String kill = "kill -" + signal + " " + process.pid();
    assertThat(new ProcessBuilder("sh", "-c", kill).start().waitFor()).isZero();
  }

  void wipe() throws IOException {
    assertThat(FileSystemUtils.deleteRecursively(dataDirectory)).isTrue();
  }

  String log() throws IOException {
    return Files.readString(log);
  }

  CompletableFuture<HttpResponse<String>> send(String method, String path) {
    return HTTP.sendAsync(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .method(method, HttpRequest.BodyPublishers.noBody())
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  @Override
  public String toString() {
    return name;
  }
}
