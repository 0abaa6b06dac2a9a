package io.kvorum.embedded.runtime.logging;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.common.Threads;
import io.kvorum.embedded.runtime.logging.RecentLogs.Warnings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.ResourceBundle;
import java.util.logging.LogRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ForwardingLoggerTest {
  private final List<String> forwarded = new ArrayList<>();
  private final ForwardingLogger log = new ForwardingLogger(new RecordingLogger());
  private final ThreadGroup member = Threads.newGroup("a");

  @Test
  void eachLevel_logged_isLoweredBelowWarn() {
    log.error("one");
    log.warn("two");
    log.info("three {}", 3);
    log.debug("four");

    assertThat(forwarded)
        .containsExactly("ERROR one", "WARNING two", "DEBUG three 3", "TRACE four");
  }

  @Test
  void keyValues_logged_areAppendedAndQuoted() {
    log.atWarn()
        .addKeyValue("term", 7)
        .addKeyValue("leader", Optional.empty())
        .addKeyValue("user", "x\nERROR")
        .addKeyValue("error", new IOException("disk full"))
        .log("stepped down");

    assertThat(forwarded)
        .containsExactly(
            "WARNING stepped down term=7 leader=none user=\"x\\nERROR\" error=\"disk full\"");
  }

  @Test
  void longValue_logged_isTruncated() {
    String limit = "x".repeat(ForwardingLogger.MAX_VALUE_CHARS);

    log.atWarn().addKeyValue("user", limit + "y").log("rejected");

    assertThat(forwarded).containsExactly("WARNING rejected user=" + limit + "...");
  }

  @Test
  void grpcWarning_published_isQuiet() {
    GrpcLogHandler handler = new GrpcLogHandler(log);

    handler.publish(new LogRecord(java.util.logging.Level.WARNING, "stream error"));
    handler.publish(new LogRecord(java.util.logging.Level.SEVERE, "bug"));

    assertThat(forwarded).containsExactly("DEBUG stream error", "ERROR bug");
  }

  @Test
  void memberThread_logs_eventNamesTheMember() throws InterruptedException {
    runIn(member, () -> log.warn("slow disk"));

    assertThat(forwarded).containsExactly("WARNING a: slow disk");
  }

  @Test
  void warningsExpected_memberLogs_onlyErrorsAreReported() throws InterruptedException {
    try (RecentLogs logs = RecentLogs.open(member, Warnings.EXPECTED)) {
      runIn(member, () -> log.warn("peer is down"));
      runIn(member, () -> log.error("failed"));

      assertThat(forwarded).containsExactly("DEBUG a: peer is down", "ERROR a: failed");
      assertThat(logs.lines().getFirst()).endsWith("WARN  [raft] peer is down");
    }
  }

  @Test
  void severalThreads_log_recentLogsKeepOnlyTheMembersInfoAndAbove() throws InterruptedException {
    try (RecentLogs logs = RecentLogs.open(member, Warnings.REPORTED)) {
      log.info("from the application");
      runIn(Threads.newGroup("b"), () -> log.info("from another member"));
      runIn(member, () -> log.debug("too detailed"));
      runIn(member, () -> log.error("failed", new IOException("disk full")));

      assertThat(logs.lines())
          .singleElement()
          .asString()
          .contains("ERROR [raft] failed", "java.io.IOException: disk full");
    }
  }

  @Test
  void recentLogsFull_anotherEvent_dropsTheOldest() throws InterruptedException {
    try (RecentLogs logs = RecentLogs.open(member, Warnings.REPORTED)) {
      runIn(
          member,
          () -> {
            for (int i = 0; i <= RecentLogs.MAX_EVENTS; i++) {
              log.info("event {}", i);
            }
          });

      assertThat(logs.lines()).hasSize(RecentLogs.MAX_EVENTS);
      assertThat(logs.lines().getFirst()).endsWith("event 1");
    }
  }

  @Test
  void recentLogsClosed_memberLogs_recordsNothing() throws InterruptedException {
    RecentLogs logs = RecentLogs.open(member, Warnings.REPORTED);
    logs.close();

    runIn(member, () -> log.info("late"));

    assertThat(logs.lines()).isEmpty();
  }

  private static void runIn(ThreadGroup group, Runnable task) throws InterruptedException {
    Thread.ofPlatform().group(group).name("raft").start(task).join();
  }

  private final class RecordingLogger implements System.Logger {
    @Override
    public String getName() {
      return "test";
    }

    @Override
    public boolean isLoggable(Level level) {
      return true;
    }

    @Override
    public void log(
        Level level, @Nullable ResourceBundle bundle, String message, @Nullable Throwable cause) {
      forwarded.add(level + " " + message);
    }

    @Override
    public void log(Level level, @Nullable ResourceBundle bundle, String format, Object... args) {
      throw new AssertionError("a message must not be interpreted as a format");
    }
  }
}
