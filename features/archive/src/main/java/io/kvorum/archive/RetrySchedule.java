package io.kvorum.archive;

import io.kvorum.common.ErrorMessages;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// When one kind of work on the archive is next due, and why it has last failed. Not thread-safe.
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

  /// @param action what is done to the archive, as in "write to"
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

  /// Returns an empty string unless the latest attempt has failed.
  String error() {
    return error;
  }

  long failures() {
    return failures;
  }
}
