package io.kvorum.embedded.runtime.logging;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/// The most recent events that the threads of one member have logged. Thread-safe.
public final class RecentLogs implements AutoCloseable {
  /// Covers several restarts and elections. The oldest event is dropped at the limit.
  static final int MAX_EVENTS = 500;

  /// Loggers are static, so an event can only be attributed to a member through its thread.
  private static final Map<ThreadGroup, RecentLogs> OPEN = new ConcurrentHashMap<>();

  private final ThreadGroup memberThreads;
  private final Warnings warnings;
  private final Deque<Event> events = new ArrayDeque<>();

  private RecentLogs(ThreadGroup memberThreads, Warnings warnings) {
    this.memberThreads = memberThreads;
    this.warnings = warnings;
  }

  /// Whether the application should hear about a member's warnings. They are recorded either way.
  public enum Warnings {
    REPORTED,
    /// They are routine in a test, which starts and stops members and injects faults.
    EXPECTED
  }

  /// Starts recording the events that are logged by `memberThreads` and its subgroups.
  public static RecentLogs open(ThreadGroup memberThreads, Warnings warnings) {
    RecentLogs logs = new RecentLogs(memberThreads, warnings);
    OPEN.put(memberThreads, logs);
    return logs;
  }

  /// Returns the logs of the member that owns the current thread, if there is one.
  static Optional<RecentLogs> current() {
    return Stream.iterate(
            Thread.currentThread().getThreadGroup(), Objects::nonNull, ThreadGroup::getParent)
        .flatMap(group -> Stream.ofNullable(OPEN.get(group)))
        .findFirst();
  }

  boolean expectsWarnings() {
    return warnings == Warnings.EXPECTED;
  }

  /// Records an event of the current thread.
  synchronized void record(Level level, String message, @Nullable Throwable cause) {
    if (events.size() == MAX_EVENTS) {
      events.removeFirst();
    }
    events.addLast(
        new Event(Instant.now(), level, Thread.currentThread().getName(), message, cause));
  }

  /// Returns one string per event, oldest first. It includes the stack trace, if there is one.
  public synchronized List<String> lines() {
    return events.stream().map(Event::format).toList();
  }

  public synchronized void clear() {
    events.clear();
  }

  /// Stops recording. The [#lines] remain available.
  @Override
  public void close() {
    OPEN.remove(memberThreads, this);
  }

  private record Event(
      Instant time, Level level, String thread, String message, @Nullable Throwable cause) {
    String format() {
      String line =
          "%s %-5s [%s] %s".formatted(time.truncatedTo(ChronoUnit.MILLIS), level, thread, message);
      if (cause == null) {
        return line;
      }
      StringWriter trace = new StringWriter();
      cause.printStackTrace(new PrintWriter(trace));
      return line + System.lineSeparator() + trace.toString().stripTrailing();
    }
  }
}
