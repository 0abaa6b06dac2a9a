package io.kvorum.e2e.badinput;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.etcd.ResponseHeader;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// A member being fuzzed, together with a well-behaved client that uses it concurrently.
///
/// @param self holds the member and cluster IDs
/// @param baselineOpenFiles the number of files and sockets open before the run
record FuzzedMember(
    ServerProcess server, ResponseHeader self, CanaryClient client, long baselineOpenFiles)
    implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration PAUSE = Duration.ofMillis(20);
  private static final int POLL_MILLIS = 100;

  /// Small enough that a leak quickly crashes the member. This variable overrides the JVM's
  /// command-line options.
  static final Map<String, String> SMALL_HEAP = Map.of("_JAVA_OPTIONS", "-Xmx128m -XX:NewSize=16m");

  /// The allowed growth in open files: enough for some database files, but not one per malformed
  /// input.
  private static final long MAX_EXTRA_FILES = 100;

  /// Log fragments that indicate an unexpected error: an internal failure, a library warning, or an
  /// exception in an HTTP handler. All other warnings explain why a connection was rejected.
  private static final List<String> UNEXPECTED =
      List.of("{\"level\":\"error\"", "\"logger\":\"", "unexpected error on HTTP connection");

  /// Starts the client against the member.
  static FuzzedMember of(ServerProcess server, TestClient client) throws IOException {
    long _ = client.put("first", "call");
    ResponseHeader self = client.get("first").getHeader();
    long baselineOpenFiles = server.openFiles();
    CanaryClient canary = CanaryClient.start(client, "ordinary/", 20, PAUSE);
    return new FuzzedMember(server, self, canary, baselineOpenFiles);
  }

  long residentMib() throws IOException {
    assertThat(server.isAlive()).as("member is alive; seed %d", FuzzRun.SEED).isTrue();
    return server.residentBytes() >> 20;
  }

  /// Checks that the member still serves clients, has closed the connections, and logged no
  /// unexpected errors.
  void check() throws Exception {
    client.finish();
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    while (server.openFiles() > baselineOpenFiles + MAX_EXTRA_FILES) {
      assertThat(System.nanoTime()).as("connections are closed").isLessThan(deadlineNanos);
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
    try (Stream<String> lines = Files.lines(server.logFile())) {
      assertThat(lines.filter(FuzzedMember::isUnexpected).limit(10))
          .as("seed %d", FuzzRun.SEED)
          .isEmpty();
    }
  }

  /// Non-JSON lines come from the JVM. One of them echoes the variable above.
  private static boolean isUnexpected(String line) {
    return line.startsWith("{")
        ? UNEXPECTED.stream().anyMatch(line::contains)
        : !line.startsWith("Picked up _JAVA_OPTIONS");
  }

  @Override
  public void close() {
    client.close();
    server.close();
  }
}
