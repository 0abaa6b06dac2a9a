package io.kvorum.e2e.differential;

import static io.kvorum.common.PortReservations.loopbackPort;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.Polling;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Starts etcd and Kvorum with the same log settings, and compares what they write where.
@Tag("full")
class LogSettingsParityIT {
  private static final String ROTATE = "--enable-log-rotation";
  private static final String ROTATION = "--log-rotation-config-json=";

  /// Makes a server exit as soon as it has set up its log and reported this path.
  private static final String UNUSABLE_DIRECTORY = "/dev/null/unusable";

  @TempDir Path directory;

  @Test
  void outputsLevelsAndFormats_started_logWhereEtcdDoes() throws Exception {
    List<List<String>> cases = new ArrayList<>();
    for (String outputs :
        List.of(
            "default",
            "stdout",
            "stdout,stderr",
            "a.log",
            "stderr,a.log",
            "a.log,stdout,stderr",
            "a.log,a.log",
            "a.log,b.log",
            "default,a.log",
            "a (1).log",
            "/dev/stdout")) {
      cases.add(List.of("--log-outputs=" + outputs));
      cases.add(List.of("--log-outputs=" + outputs, ROTATE));
    }
    for (String outputs :
        List.of(
            "/dev/null,stderr",
            "file:///proc/self/cwd/a.log",
            "file://localhost/proc/self/cwd/a.log",
            "tcp://localhost:514",
            "",
            "stderr,missing/a.log",
            ".")) {
      cases.add(List.of("--log-outputs=" + outputs));
    }
    for (String level : List.of("debug", "INFO", "warning", "error", "fatal", "trace")) {
      cases.add(List.of("--log-outputs=stdout", "--log-level=" + level));
    }
    for (String format : List.of("console", "JSON", "text")) {
      cases.add(List.of("--log-outputs=stdout", "--log-format=" + format));
    }
    for (String json :
        List.of(
            "",
            "[]",
            "{'maxsize':'1'}",
            "{'maxsize':1.5}",
            "{'compress':1}",
            "{'maxsize':1,'maxsize':2}",
            "{\n\t'maxsize':\t1\n}",
            "{'maxsize':null,'other':[]}",
            "{'maxbackups':9999999999}")) {
      cases.add(List.of("--log-outputs=a.log", ROTATE, ROTATION + json.replace('\'', '"')));
    }

    destinations(ServerKind.KVORUM, cases).assertSameAs(destinations(ServerKind.ETCD, cases));
  }

  private Outcomes destinations(ServerKind kind, List<List<String>> cases) throws Exception {
    Outcomes outcomes = new Outcomes();
    for (List<String> flags : cases) {
      Path home = Files.createTempDirectory(directory, kind.name());
      List<String> command =
          new ArrayList<>(
              List.of("env", "-C", home.toString(), "sh", "-c", "exec \"$@\" >>stdout", "sh"));
      command.addAll(kind.command());
      int port = loopbackPort();
      command.addAll(
          List.of(
              "--data-dir=" + UNUSABLE_DIRECTORY,
              "--listen-client-urls=http://127.0.0.1:" + port,
              "--advertise-client-urls=http://127.0.0.1:" + port));
      try (ServerProcess server = ServerProcess.spawn(command, home, Map.of(), port, flags)) {
        assertThat(server.awaitExit(Duration.ofMinutes(1))).isPositive();
      }
      List<String> logs = new ArrayList<>();
      for (String name : list(home)) {
        String log =
            Files.isDirectory(home.resolve(name)) ? "" : Files.readString(home.resolve(name));
        if (log.lines()
            .anyMatch(line -> line.contains("/dev/null") && !line.contains("Running:"))) {
          logs.add(
              name
                  + (log.startsWith("{") ? " as JSON" : " as text")
                  + (log.contains("Running:") ? " with info" : ""));
        }
      }
      outcomes.put(flags.toString(), logs.toString());
    }
    return outcomes;
  }

  /// The log is full at startup, and has two old backups. Retention runs in the background, so each
  /// server is polled for the same final state.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"maxsize":1,"maxbackups":1}                 | a-NEW.log
          {"MaxSize":1,"maxBackups":2}                 | a-2002.log a-NEW.log
          {"maxsize":1,"maxage":7,"localtime":true}    | a-NEW.log
          {"maxsize":1,"maxage":-1,"maxbackups":-1}    | a-2001.log.gz a-2002.log a-NEW.log
          {"maxsize":1,"maxbackups":2,"compress":true} | a-2002.log.gz a-NEW.log.gz
          {"maxbackups":1}                             | a-2002.log
          """)
  void fullLog_started_keepsSameBackupsAsEtcd(String json, String backups) throws Exception {
    String newYear = "-01-01T00-00-00.000";
    for (ServerKind kind : List.of(ServerKind.ETCD, ServerKind.KVORUM)) {
      Path home = Files.createDirectory(directory.resolve(kind.name()));
      Path logs = Files.createDirectory(home.resolve("logs"));
      Path log = Files.write(logs.resolve("a.log"), new byte[(1 << 20) - 1]);
      for (String name :
          List.of("a-2001" + newYear + ".log.gz", "a-2002" + newYear + ".log", "a-other.log")) {
        Files.writeString(logs.resolve(name), "old");
      }

      try (var _ =
          ServerProcess.start(
              kind.command(), home, "--log-outputs=stderr," + log, ROTATE, ROTATION + json)) {
        Polling.await(kind + " applies the retention")
            .untilAsserted(() ->
                assertThat(
                        String.join(" ", list(logs))
                            .replace(newYear, "")
                            .replaceAll("[-\\d]{10}T[-\\d]{8}\\.\\d{3}", "NEW"))
                    .isEqualTo(backups + " a-other.log a.log"));
      }
    }
  }

  /// A reader such as `cat` exits when the last writer closes the pipe.
  @Test
  void namedPipe_usedAsOutput_staysOpen() throws Exception {
    for (ServerKind kind : List.of(ServerKind.ETCD, ServerKind.KVORUM)) {
      Path home = Files.createDirectory(directory.resolve(kind.name()));
      String pipe = home.resolve("pipe").toString();
      Path copy = home.resolve("copy");
      assertThat(new ProcessBuilder("mkfifo", pipe).start().waitFor()).isZero();
      Process reader = new ProcessBuilder("cat", pipe).redirectOutput(copy.toFile()).start();

      try (var _ = ServerProcess.start(kind.command(), home, "--log-outputs=" + pipe)) {
        Polling.await(kind + " logs").until(() -> Files.readString(copy).contains("Running:"));
      } finally {
        reader.destroy();
      }
    }
  }

  @Test
  void unixSockets_used_logNoWarning() throws Exception {
    Path client = directory.resolve("client");
    Path peer = directory.resolve("peer");
    try (ServerProcess server =
        ServerProcess.kvorum(
            directory,
            "--log-level=warn",
            "--listen-client-urls=unix://" + client,
            "--listen-peer-urls=unix://" + peer,
            "--listen-metrics-urls=http://127.0.0.1:" + loopbackPort())) {
      for (Path socket : List.of(client, peer)) {
        try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
          channel.write(ISO_8859_1.encode("GET /version HTTP/1.0\r\n\r\n"));
          assertThat(Channels.newInputStream(channel)).asString(ISO_8859_1).contains("etcdserver");
        }
      }

      assertThat(server.logFile()).content().doesNotContainIgnoringCase("channel", "netty");
    }
  }

  private static List<String> list(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }
}
