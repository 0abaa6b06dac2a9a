package io.kvorum.archive;

import io.kvorum.common.ErrorMessages;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Tracks when one kind of work on the archive is next due: after a given interval if it has
/// succeeded, and with exponential backoff if it has failed. It also logs failures, and keeps the
/// latest for the health report. Not thread-safe.
final class RetrySchedule {
  private static final Logger log = LoggerFactory.getLogger(RetrySchedule.class);
  private static final Duration MIN_BACKOFF = Duration.ofSeconds(1);
  private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);

  private final String action;
  private final Duration maxBackoff;
  private Duration backoff = MIN_BACKOFF;
  private Duration delay = Duration.ZERO;
  private long sinceNanos;
  private long loggedNanos;
  private long failures;
  private String error = "";

  /// @param action the verb for messages, such as "write to" in "cannot write to the archive"
  RetrySchedule(String action, Duration maxBackoff) {
    this.action = action;
    this.maxBackoff = maxBackoff;
  }

  boolean isDue(long nowNanos) {
    return delay.isZero() || Duration.ofNanos(nowNanos - sinceNanos).compareTo(delay) >= 0;
  }

  /// Makes the work due, unless it is backing off.
  void expedite() {
    if (error.isEmpty()) {
      delay = Duration.ZERO;
    }
  }

  /// Clears any error, and makes the work due `interval` after `startNanos`.
  void onSuccess(long startNanos, Duration interval) {
    if (!error.isEmpty()) {
      log.atInfo().log("the archive can be used again");
    }
    error = "";
    backoff = MIN_BACKOFF;
    sinceNanos = startNanos;
    delay = interval;
  }

  void onFailure(long nowNanos, IOException failure) {
    if (Thread.currentThread().isInterrupted()) {
      return; // the member is stopping
    }
    if (error.isEmpty() || nowNanos - loggedNanos >= LOG_INTERVAL.toNanos()) {
      loggedNanos = nowNanos;
      log.atError()
          .addKeyValue("error", ErrorMessages.of(failure))
          .log("failed to " + action + " the archive");
    }
    failures++;
    error =
        "cannot %s the archive: %s"
            .formatted(
                failure instanceof TimelineSelector.EncryptedException ? "write to" : action,
                ErrorMessages.of(failure));
    sinceNanos = nowNanos;
    delay = backoff;
    backoff = Collections.min(List.of(backoff.multipliedBy(2), maxBackoff));
  }

  /// Describes the latest attempt's failure, or returns an empty string if that attempt succeeded.
  String error() {
    return error;
  }

  long failures() {
    return failures;
  }
}
