package io.kvorum.benchmarks.spring;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/// A child process that can be restarted, and whose output goes to a log file and a listener.
final class Program implements AutoCloseable {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

  private final Path log;
  private final List<String> command;
  private final String readyUrl;
  private volatile Consumer<String> listener = _ -> {};
  private Process process;

  /// Starts the process.
  ///
  /// @param readyUrl responds with 200 once it is ready
  Program(Path log, List<String> command, String readyUrl) throws IOException {
    this.log = log;
    this.command = command;
    this.readyUrl = readyUrl;
    this.process = start();
  }

  private Process start() throws IOException {
    Process started = new ProcessBuilder(command).redirectErrorStream(true).start();
    Thread.ofPlatform().daemon().start(() -> copyOutput(started));
    return started;
  }

  private void copyOutput(Process source) {
    try (BufferedReader lines = source.inputReader();
        Writer file =
            Files.newBufferedWriter(log, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        listener.accept(line);
        file.append(line).append('\n').flush();
      }
    } catch (IOException e) {
      System.err.println("cannot write " + log + ": " + e);
    }
  }

  void onLine(Consumer<String> listener) {
    this.listener = listener;
  }

  void awaitReady() throws InterruptedException {
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    while (!succeeds(HttpRequest.newBuilder(URI.create(readyUrl)))) {
      if (!process.isAlive() || System.nanoTime() - deadline > 0) {
        throw new IllegalStateException("a process has not become ready; see " + log);
      }
      Thread.sleep(100);
    }
  }

  /// Stops it with `SIGTERM`, starts it again, and waits until it is ready.
  void restart() throws IOException, InterruptedException {
    close();
    process = start();
    awaitReady();
  }

  static boolean succeeds(HttpRequest.Builder request) throws InterruptedException {
    try {
      return HTTP.send(
                  request.timeout(Duration.ofSeconds(5)).build(),
                  HttpResponse.BodyHandlers.discarding())
              .statusCode()
          == 200;
    } catch (IOException e) {
      return false;
    }
  }

  @Override
  public void close() {
    process.toHandle().destroy(); // unlike Process.destroy, this leaves the output open
    var unused = process.onExit().join();
  }
}
