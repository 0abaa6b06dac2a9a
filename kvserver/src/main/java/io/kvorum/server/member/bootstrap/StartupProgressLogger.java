package io.kvorum.server.member.bootstrap;

import io.kvorum.common.Threads;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/// Logs what a startup step is waiting for once it has taken two seconds, and warns periodically
/// after that. Wrap the step in a try-with-resources statement.
public final class StartupProgressLogger implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(StartupProgressLogger.class);
  private static final Duration INITIAL_DELAY = Duration.ofSeconds(2);
  private static final Duration INTERVAL = Duration.ofSeconds(30);

  private final Thread reporter;

  private StartupProgressLogger(Thread reporter) {
    this.reporter = reporter;
  }

  /// Starts timing a startup step.
  ///
  /// @param description what the step is waiting for, as it should appear in the log
  public static StartupProgressLogger begin(String description) {
    return new StartupProgressLogger(Threads.start("startup-wait", () -> report(description)));
  }

  private static void report(String description) {
    try {
      Thread.sleep(INITIAL_DELAY);
      for (Level level = Level.INFO; ; level = Level.WARN) {
        log.atLevel(level).addKeyValue("waiting-for", description).log("startup is waiting");
        Thread.sleep(INTERVAL);
      }
    } catch (InterruptedException e) {
      // The step has finished.
    }
  }

  @Override
  public void close() {
    reporter.interrupt();
  }
}
