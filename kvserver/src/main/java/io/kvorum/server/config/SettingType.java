package io.kvorum.server.config;

import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.config.Setting.Syntax;
import java.math.BigInteger;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Converts the text of a setting to its value, and validates it. Types are refined by chaining, as
/// in `DURATION.positive()`.
///
/// @param choices the allowed texts; if empty, any text with the right syntax is allowed
/// @param parser receives only well-formed text, and throws [ConfigException] if it is out of range
public record SettingType<T>(
    Syntax syntax, List<String> choices, boolean isSecret, Function<Input, T> parser) {
  private static final Logger log = LoggerFactory.getLogger(SettingType.class);
  private static final Pattern BINDABLE_HOST =
      Pattern.compile(
          "localhost|(0|[1-9][0-9]{0,2})(\\.(0|[1-9][0-9]{0,2})){3}|[0-9a-fA-F:.]*:[0-9a-fA-F:.]*");

  public static final SettingType<String> TEXT = of(Syntax.TEXT, Input::text);
  public static final SettingType<List<String>> LIST = of(Syntax.TEXT, Input::items);
  public static final SettingType<Boolean> BOOL =
      of(Syntax.BOOL, input -> Syntax.parseBool(input.text()).orElseThrow());
  public static final SettingType<Duration> DURATION =
      of(Syntax.DURATION, input -> GoDuration.parse(input.text()).orElseThrow());

  // Integers saturate at the maximum of their Java type.
  public static final SettingType<Long> INT = of(Syntax.INT, SettingType::parseLong);
  public static final SettingType<Long> UINT = of(Syntax.UINT, SettingType::parseLong);
  public static final SettingType<Integer> COUNT = UINT.map(SettingType::toInt);
  public static final SettingType<Integer> UINT32 =
      of(Syntax.UINT32, input -> toInt(parseLong(input)));
  public static final SettingType<Duration> MILLIS =
      UINT.refine((input, millis) -> {
        ConfigException.check(millis > 0, "--%s must be >0 (set to 0ms)", input.name());
        return Duration.ofMillis(millis);
      });

  /// A file or directory, which is absent if the text is empty.
  public static final SettingType<Optional<Path>> PATH =
      of(Syntax.TEXT, input -> SettingValues.toPath(input.name(), input.text()));

  /// URLs, sorted and without duplicates.
  public static final SettingType<List<ListenUrl>> URLS = of(Syntax.URLS, SettingType::parseUrls);

  public static final SettingType<List<ListenUrl>> LISTEN_URLS =
      URLS.refine(SettingType::checkBindable);

  /// The value of the setting `name`, as it was given.
  ///
  /// @param items the same value as a list. A configuration file can give items that contain commas
  record Input(String name, String text, List<String> items) {
    static Input of(String name, String text) {
      return new Input(
          name,
          text,
          Stream.of(text.split(",", -1))
              .map(String::strip)
              .filter(item -> !item.isEmpty())
              .toList());
    }
  }

  private static <T> SettingType<T> of(Syntax syntax, Function<Input, T> parser) {
    return new SettingType<>(syntax, List.of(), false, parser);
  }

  static SettingType<String> oneOf(String... choices) {
    return new SettingType<>(Syntax.TEXT, List.of(choices), false, Input::text);
  }

  private <U> SettingType<U> refine(BiFunction<Input, T, U> step) {
    return new SettingType<>(
        syntax, choices, isSecret, input -> step.apply(input, parser.apply(input)));
  }

  <U> SettingType<U> map(Function<T, U> conversion) {
    return refine((input, value) -> conversion.apply(value));
  }

  /// Rejects the values that are not valid.
  ///
  /// @param requirement completes the error message, as in `must be even`
  public SettingType<T> check(Predicate<T> isValid, String requirement) {
    return refine((input, value) -> {
      ConfigException.check(
          isValid.test(value), "--%s %s (set to %s)", input.name(), requirement, input.text());
      return value;
    });
  }

  /// Keeps the value out of the logs.
  public SettingType<T> secret() {
    return new SettingType<>(syntax, choices, true, parser);
  }

  public SettingType<T> positive() {
    return check(value -> signum(value) > 0, "must be >0");
  }

  public SettingType<T> nonNegative() {
    return check(value -> signum(value) >= 0, "must not be negative");
  }

  public SettingType<T> nonEmpty() {
    return check(value -> !List.of().equals(value), "must not be empty");
  }

  /// Makes zero stand for another value, as it does for many of etcd's flags.
  public SettingType<T> ifZero(Supplier<T> meaning) {
    return map(value -> signum(value) == 0 ? meaning.get() : value);
  }

  /// Replaces a shorter duration with `minimum`, and logs a warning.
  SettingType<Duration> raisedTo(Duration minimum) {
    return refine((input, value) -> {
      if (value instanceof Duration duration && duration.compareTo(minimum) >= 0) {
        return duration;
      }
      log.atWarn()
          .addKeyValue("flag", input.name())
          .addKeyValue("minimum", minimum)
          .log("raised a setting to its minimum");
      return minimum;
    });
  }

  private static int signum(Object value) {
    return value instanceof Duration duration
        ? duration.compareTo(Duration.ZERO)
        : Long.signum(((Number) value).longValue());
  }

  private static long parseLong(Input input) {
    return Syntax.parseGoInteger(input.text())
        .orElseThrow()
        .min(BigInteger.valueOf(Long.MAX_VALUE))
        .longValue();
  }

  private static int toInt(long value) {
    return (int) Math.min(value, Integer.MAX_VALUE);
  }

  private static List<ListenUrl> parseUrls(Input input) {
    try {
      List<ListenUrl> urls = ListenUrl.parseList(input.text());
      for (ListenUrl url : urls) {
        var unused = new URI(url.value());
      }
      return urls;
    } catch (ListenUrl.InvalidUrlException | URISyntaxException e) {
      throw new ConfigException("--" + input.name() + ": " + e.getMessage());
    }
  }

  private static List<ListenUrl> checkBindable(Input input, List<ListenUrl> urls) {
    for (ListenUrl url : urls) {
      ConfigException.check(
          url.scheme().isUnixSocket() || BINDABLE_HOST.matcher(url.host()).matches(),
          "expected IP in URL for binding (%s), please set --%s to an IP",
          url,
          input.name());
    }
    return urls;
  }
}
