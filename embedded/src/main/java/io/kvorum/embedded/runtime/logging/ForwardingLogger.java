package io.kvorum.embedded.runtime.logging;

import io.kvorum.common.ErrorMessages;
import io.kvorum.common.Threads;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;
import org.slf4j.event.KeyValuePair;
import org.slf4j.event.Level;
import org.slf4j.event.LoggingEvent;
import org.slf4j.helpers.LegacyAbstractLogger;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.spi.LoggingEventAware;

/// An SLF4J logger that forwards to a [System.Logger], and records `INFO` and above in
/// [RecentLogs]. The levels below `WARN` are lowered by one, so that a healthy server is quiet.
/// [Expected][RecentLogs.Warnings#EXPECTED] warnings are forwarded like `INFO` messages.
final class ForwardingLogger extends LegacyAbstractLogger implements LoggingEventAware {
  /// Values can contain client input, so their length must be bounded.
  static final int MAX_VALUE_CHARS = 2 << 10;

  private final System.Logger target;

  ForwardingLogger(System.Logger target) {
    this.name = target.getName();
    this.target = target;
  }

  @Override
  public boolean isTraceEnabled() {
    return false;
  }

  @Override
  public boolean isDebugEnabled() {
    return target.isLoggable(toSystemLevel(Level.DEBUG));
  }

  @Override
  public boolean isInfoEnabled() {
    return true;
  }

  @Override
  public boolean isWarnEnabled() {
    return true;
  }

  @Override
  public boolean isErrorEnabled() {
    return true;
  }

  @Override
  public void log(LoggingEvent event) {
    StringBuilder message =
        new StringBuilder()
            .append(
                MessageFormatter.basicArrayFormat(event.getMessage(), event.getArgumentArray()));
    List<KeyValuePair> pairs = event.getKeyValuePairs();
    if (pairs != null) {
      for (KeyValuePair pair : pairs) {
        message.append(' ').append(pair.key).append('=').append(quote(format(pair.value)));
      }
    }
    forward(event.getLevel(), message.toString(), event.getThrowable());
  }

  @Override
  protected void handleNormalizedLoggingCall(
      Level level,
      @Nullable Marker marker,
      @Nullable String pattern,
      Object @Nullable [] arguments,
      @Nullable Throwable cause) {
    forward(level, String.valueOf(MessageFormatter.basicArrayFormat(pattern, arguments)), cause);
  }

  @Override
  protected @Nullable String getFullyQualifiedCallerName() {
    return null;
  }

  private void forward(Level level, String message, @Nullable Throwable cause) {
    Optional<RecentLogs> recent = RecentLogs.current();
    if (level.toInt() >= Level.INFO.toInt()) {
      recent.ifPresent(logs -> logs.record(level, message, cause));
    }
    boolean isExpected =
        level == Level.WARN && recent.filter(RecentLogs::expectsWarnings).isPresent();
    System.Logger.Level systemLevel = toSystemLevel(isExpected ? Level.INFO : level);
    if (target.isLoggable(systemLevel)) {
      // The JDK's default format omits the thread's name, which would identify the member.
      String member = Threads.currentMemberGroup().map(group -> group.getName() + ": ").orElse("");
      target.log(systemLevel, member + message, cause);
    }
  }

  private static System.Logger.Level toSystemLevel(Level level) {
    return switch (level) {
      case ERROR -> System.Logger.Level.ERROR;
      case WARN -> System.Logger.Level.WARNING;
      case INFO -> System.Logger.Level.DEBUG;
      case DEBUG, TRACE -> System.Logger.Level.TRACE;
    };
  }

  private static String format(@Nullable Object value) {
    if (value instanceof Optional<?> optional) {
      return optional.map(ForwardingLogger::format).orElse("none");
    }
    return value instanceof Throwable error ? ErrorMessages.of(error) : String.valueOf(value);
  }

  /// Truncates a value, and quotes it if it could be mistaken for another field or another line.
  private static String quote(String value) {
    String text =
        value.length() > MAX_VALUE_CHARS ? value.substring(0, MAX_VALUE_CHARS) + "..." : value;
    String escaped =
        text.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n").replace("\r", "\\r");
    return text.isEmpty() || text.contains(" ") || !escaped.equals(text)
        ? '"' + escaped + '"'
        : text;
  }
}
