package io.kvorum.cli.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.kvorum.server.config.ConfigException;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.SettingValues;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.slf4j.LoggerFactory;

/// Parses flags and environment variables, and resolves the builder as starting a server would.
final class ParsedFlags {
  private ParsedFlags() {}

  static CommandLine parse(Map<String, String> environment, String... arguments) {
    return ServerFlags.parse(List.of(arguments), environment, () -> Optional.of("10.9.8.7"));
  }

  static CommandLine.Run run(String... arguments) {
    CommandLine parsed = parse(Map.of(), arguments);
    assertThat(parsed).isInstanceOf(CommandLine.Run.class);
    return (CommandLine.Run) parsed;
  }

  static MemberConfig config(CommandLine parsed) {
    assertThat(parsed).isInstanceOf(CommandLine.Run.class);
    return MemberConfig.of(((CommandLine.Run) parsed).settings(), UnaryOperator.identity());
  }

  /// Returns the settings before they are checked against each other.
  static SettingValues settings(CommandLine parsed) {
    assertThat(parsed).isInstanceOf(CommandLine.Run.class);
    return ((CommandLine.Run) parsed).settings();
  }

  static MemberConfig config(String... arguments) {
    return config(run(arguments));
  }

  static String errorMessage(Map<String, String> environment, String... arguments) {
    return errorMessage(parse(environment, arguments));
  }

  static String errorMessage(CommandLine parsed) {
    if (!(parsed instanceof CommandLine.Fail fail)) {
      return String.valueOf(assertThrows(ConfigException.class, () -> config(parsed)).getMessage());
    }
    return fail.reason().fields().stream()
        .filter(field -> field.key().equals("error"))
        .map(Notice.Field::value)
        .findFirst()
        .orElse(fail.reason().message());
  }

  /// Returns the warnings of the flag parser.
  static List<String> warnings(CommandLine.Run run) {
    return run.notices().stream()
        .filter(notice -> notice.severity() == Notice.Severity.WARN)
        .map(notice -> notice.message() + " " + notice.fields())
        .toList();
  }

  /// Returns the warnings that the library logs for these flags.
  static List<String> loggedWarnings(String... arguments) {
    Logger logger = (Logger) LoggerFactory.getLogger("io.kvorum.server");
    ListAppender<ILoggingEvent> appender = new ListAppender<>();
    appender.start();
    logger.setLevel(Level.WARN);
    logger.addAppender(appender);
    try {
      var _ = config(arguments);
    } finally {
      logger.detachAppender(appender);
      logger.setLevel(null);
    }
    return appender.list.stream()
        .map(event -> event.getFormattedMessage() + " " + event.getKeyValuePairs())
        .toList();
  }
}
