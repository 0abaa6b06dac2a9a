package io.kvorum.e2e.cluster;

import io.kvorum.e2e.Polling;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// A server's log from a given offset.
record LogTail(Path file, long offset) {
  static LogTail of(ClusterMember member) throws IOException {
    Path file = member.logFile();
    return new LogTail(file, Files.exists(file) ? Files.size(file) : 0);
  }

  LogTail fromStart() {
    return new LogTail(file, 0);
  }

  /// Waits for a line that contains all the given strings.
  void await(String... fragments) {
    Polling.await("a log line with " + List.of(fragments))
        .until(
            this::read,
            log -> log.lines().anyMatch(line -> Stream.of(fragments).allMatch(line::contains)));
  }

  private String read() throws IOException {
    byte[] all = Files.readAllBytes(file);
    return new String(all, (int) offset, all.length - (int) offset, StandardCharsets.UTF_8);
  }
}
