package io.kvorum.cli.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/// Samples repetitive log lines so that they cannot fill the disk: after 100 occurrences of a
/// message within a second, only every 100th is logged. Messages are constants, so their
/// cardinality is low.
final class LogSamplingFilter extends Filter<ILoggingEvent> {
  private static final int SAMPLING_THRESHOLD = 100;
  private static final int MAX_MESSAGES = 1_000;

  private final ConcurrentHashMap<String, AtomicInteger> counts = new ConcurrentHashMap<>();
  private volatile long currentSecond;

  @Override
  public FilterReply decide(ILoggingEvent event) {
    long now = event.getTimeStamp() / 1000;
    if (now != currentSecond || counts.size() > MAX_MESSAGES) {
      currentSecond = now;
      counts.clear();
    }
    int count =
        counts
            .computeIfAbsent(String.valueOf(event.getMessage()), _ -> new AtomicInteger())
            .incrementAndGet();
    return count <= SAMPLING_THRESHOLD || count % SAMPLING_THRESHOLD == 0
        ? FilterReply.NEUTRAL
        : FilterReply.DENY;
  }
}
