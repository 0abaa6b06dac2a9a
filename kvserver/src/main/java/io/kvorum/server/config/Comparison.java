package io.kvorum.server.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.common.Digests;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Whether the members of a cluster compare a [Setting], and what they compare (decision 31).
///
/// A setting is compared if one member with the wrong value can delete data that the others would
/// keep, or expose data that they would protect. Each member publishes a description of its value
/// in the Raft log, and `doctor` shows it to any user, so it must not be derived from a credential.
/// Values that have the same effect should have the same description.
public final class Comparison {
  /// Longer descriptions are abbreviated, because they are stored in the member list.
  private static final int MAX_DESCRIPTION_CHARS = 256;

  /// For a setting that belongs to one member, or that cannot delete or expose data.
  public static final Comparison NOT_COMPARED = new Comparison(Optional.empty());

  /// Compares the parsed value. The order of a list does not matter.
  public static final Comparison BY_VALUE =
      new Comparison(Optional.of((setting, values) -> format(values.get(setting))));

  /// Compares only whether a path or a list is given, because its value can be the member's own.
  public static final Comparison BY_PRESENCE =
      new Comparison(
          Optional.of((setting, values) -> format(values.get(setting)).isEmpty() ? "" : "set"));

  private final Optional<Describer> describer;

  /// Describes what a member does because of a setting.
  public interface Describer {
    /// Returns an empty string for a setting that is unset. Called only with valid settings.
    String describe(Setting<?> setting, SettingValues values);
  }

  private Comparison(Optional<Describer> describer) {
    this.describer = describer;
  }

  /// Compares a description that is specific to the setting.
  public static Comparison by(Describer describer) {
    return new Comparison(Optional.of(describer));
  }

  public boolean isCompared() {
    return describer.isPresent();
  }

  /// Returns what a member publishes about a setting, unless it is not compared.
  Optional<String> describe(Setting<?> setting, SettingValues values) {
    return describer.map(it -> abbreviate(it.describe(setting, values)));
  }

  private static String format(Object value) {
    return switch (value) {
      case Duration duration -> GoDuration.format(duration);
      case Optional<?> optional -> optional.map(Comparison::format).orElse("");
      case List<?> items ->
          items.stream()
              .map(Comparison::format)
              .sorted()
              .distinct()
              .collect(Collectors.joining(","));
      default -> withoutCredentials(value.toString());
    };
  }

  /// Removes the parts of a URL that can hold credentials: the user, the query, and the fragment.
  public static String withoutCredentials(String url) {
    return url.replaceFirst("(?s)^([a-zA-Z0-9]+://)?.*@", "$1").replaceFirst("(?s)[?#].*", "");
  }

  private static String abbreviate(String description) {
    if (description.length() <= MAX_DESCRIPTION_CHARS) {
      return description;
    }
    byte[] digest = Digests.sha256().digest(description.getBytes(UTF_8));
    String suffix = "... (" + HexFormat.of().formatHex(digest, 0, 8) + ")";
    return description.substring(0, MAX_DESCRIPTION_CHARS - suffix.length()) + suffix;
  }
}
