package io.kvorum.e2e;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/// Awaitility with defaults suitable for real servers on a slow machine.
public final class Polling {
  private Polling() {}

  /// Polls on the calling thread, every 20 ms, for up to two minutes.
  ///
  /// @param condition describes the condition in the failure message
  public static ConditionFactory await(String condition) {
    return Awaitility.await(condition)
        .atMost(Duration.ofMinutes(2))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(20))
        .pollInSameThread()
        .dontCatchUncaughtExceptions();
  }
}
