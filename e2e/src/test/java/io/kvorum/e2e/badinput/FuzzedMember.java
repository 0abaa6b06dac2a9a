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

/// A member that gets malformed input, and an ordinary client that uses it meanwhile.
///
/// @param self has the ids of the member and of its cluster
/// @param files how many files and sockets the member had open before
record FuzzedMember(ServerProcess server, ResponseHeader self, OrdinaryClient client, long files)
    implements AutoCloseable {
  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final Duration PAUSE = Duration.ofMillis(20);
  private static final int POLL_MILLIS = 100;

  /// So small that a leak fills it soon, and ends the member. The JVM gives this variable
  /// precedence over the options of the command line.
  static final Map<String, String> SMALL_HEAP = Map.of("_JAVA_OPTIONS", "-Xmx128m -XX:NewSize=16m");

  /// How many more files a member may have open at the end: some of its database, but not one for
  /// each malformed input.
  private static final long MORE_FILES = 100;

  /// What a log line contains if something went wrong that the member did not expect: a failure of
  /// its own, a warning of a library, or an exception while it served HTTP. All other warnings say
  /// why a connection was refused.
  private static final List<String> UNEXPECTED =
      List.of("{\"level\":\"error\"", "\"logger\":\"", "an HTTP connection failed");

  /// Begins to use a member.
  static FuzzedMember of(ServerProcess server, TestClient client) throws IOException {
    long _ = client.put("first", "call");
    ResponseHeader self = client.get("first").getHeader();
    long files = server.openFiles();
    OrdinaryClient ordinary = OrdinaryClient.start(client, "ordinary/", 20, PAUSE);
    return new FuzzedMember(server, self, ordinary, files);
  }

  long residentMib() throws IOException {
    assertThat(server.isAlive()).as("the member runs; seed %d", FuzzRun.SEED).isTrue();
    return server.residentBytes() >> 20;
  }

  /// Checks that the member still serves clients, has closed the connections, and expected all
  /// failures.
  void check() throws Exception {
    client.finish();
    long deadlineNanos = System.nanoTime() + PATIENCE.toNanos();
    while (server.openFiles() > files + MORE_FILES) {
      assertThat(System.nanoTime()).as("connections are closed").isLessThan(deadlineNanos);
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
    try (Stream<String> lines = Files.lines(server.logFile())) {
      assertThat(lines.filter(FuzzedMember::isUnexpected).limit(10))
          .as("seed %d", FuzzRun.SEED)
          .isEmpty();
    }
  }

  /// Lines that are not in JSON come from the JVM. One of them repeats the variable above.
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
