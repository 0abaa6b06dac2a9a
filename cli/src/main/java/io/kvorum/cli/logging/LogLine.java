package io.kvorum.cli.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import io.kvorum.common.ErrorMessages;
import io.kvorum.server.config.GoDuration;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.slf4j.event.KeyValuePair;

/// The format-independent content of a log line.
///
/// @param logger the logger name, for third-party loggers only; Kvorum's own lines are identified
///   by `caller`
record LogLine(
    String level,
    String time,
    Optional<String> logger,
    String caller,
    String message,
    List<Field> fields) {
  private static final DateTimeFormatter TIME_FORMAT =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSSX", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  /// Messages and fields may contain client input, so their length must be bounded.
  private static final int MAX_STRING_CHARS = 2 << 10;

  private static final int MAX_STACK_TRACE_CHARS = 32 << 10;
  private static final int MAX_LIST_ELEMENTS = 64;

  private static final String KVORUM_LOGGER_PREFIX = "io.kvorum.";

  LogLine {
    fields = List.copyOf(fields);
  }

  /// A structured field. The value is a boolean, number, string or list of strings.
  record Field(String key, Object value) {}

  static LogLine of(ILoggingEvent event) {
    String name = event.getLoggerName();
    return new LogLine(
        event.getLevel().toString().toLowerCase(Locale.ROOT),
        TIME_FORMAT.format(event.getInstant()),
        name.startsWith(KVORUM_LOGGER_PREFIX) ? Optional.empty() : Optional.of(name),
        caller(event),
        truncate(String.valueOf(event.getFormattedMessage())),
        fields(event));
  }

  private static String caller(ILoggingEvent event) {
    StackTraceElement[] frames = event.getCallerData();
    if (frames == null || frames.length == 0) {
      return "unknown:0";
    }
    String type = frames[0].getClassName();
    int end = type.lastIndexOf('.');
    String directory = end < 0 ? "" : type.substring(type.lastIndexOf('.', end - 1) + 1, end) + "/";
    return directory + frames[0].getFileName() + ":" + frames[0].getLineNumber();
  }

  private static List<Field> fields(ILoggingEvent event) {
    List<Field> fields = new ArrayList<>();
    boolean hasError = false;
    if (event.getKeyValuePairs() != null) {
      for (KeyValuePair pair : event.getKeyValuePairs()) {
        hasError |= pair.key.equals("error");
        fields.add(new Field(pair.key, toFieldValue(pair)));
      }
    }
    if (event.getThrowableProxy() != null) {
      if (!hasError && event.getThrowableProxy() instanceof ThrowableProxy proxy) {
        fields.add(new Field("error", format(proxy.getThrowable())));
      }
      if (event.getLevel().isGreaterOrEqual(Level.ERROR)) {
        String trace = ThrowableProxyUtil.asString(event.getThrowableProxy());
        fields.add(new Field("stacktrace", truncate(trace, MAX_STACK_TRACE_CHARS)));
      }
    }
    return fields;
  }

  /// Keeps the types that JSON can represent, and converts everything else to a bounded string.
  private static Object toFieldValue(KeyValuePair pair) {
    return switch (pair.value) {
      case null -> "";
      case Boolean flag -> flag;
      case Number number -> number;
      case Collection<?> values ->
          values.stream().limit(MAX_LIST_ELEMENTS).map(LogLine::format).toList();
      case Object other -> format(other);
    };
  }

  private static String format(Object value) {
    return truncate(
        switch (value) {
          case Throwable error -> ErrorMessages.of(error);
          case Optional<?> optional -> optional.map(LogLine::format).orElse("none");
          case Duration duration -> GoDuration.format(duration);
          case InetSocketAddress address -> hostAndPort(address);
          case Enum<?> constant -> constant.name().toLowerCase(Locale.ROOT).replace('_', ' ');
          default -> value.toString();
        });
  }

  private static String hostAndPort(InetSocketAddress address) {
    String host = address.getHostString();
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + address.getPort();
  }

  private static String truncate(String text) {
    return truncate(text, MAX_STRING_CHARS);
  }

  private static String truncate(String text, int maxChars) {
    if (text.length() <= maxChars) {
      return text;
    }
    int end = Character.isLowSurrogate(text.charAt(maxChars)) ? maxChars - 1 : maxChars;
    return text.substring(0, end) + "... (" + text.length() + " characters)";
  }
}
