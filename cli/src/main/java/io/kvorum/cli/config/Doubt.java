package io.kvorum.cli.config;

import io.kvorum.server.config.ConfigException;
import io.kvorum.server.config.Setting;
import io.kvorum.server.config.SettingValues;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// Something that the user wrote and that does not take effect, with a guess at what it means.
///
/// The parsers report doubts without deciding how serious they are. [#check] applies the one rule
/// of decision 33 to all of them: it tries the guess on a copy of the settings, and stops the start
/// if the copy's [Effect] has something that the member would lack. For example, `data_dir: /a`
/// stops it, unless `data-dir` is `/a` anyway, and `snapshot_count: 5` never does.
///
/// @param subject what was written and where. It has no value, because that could be a password
/// @param value the value that was meant for `setting`, if that is known
/// @param remedy what the user should do about it
record Doubt(String subject, Setting<?> setting, Optional<String> value, String remedy) {
  /// With such a character, a wrong name would look like the right one in the error.
  private static final Pattern INVISIBLE = Pattern.compile("\\p{Cf}");

  /// Fails if ignoring one of `doubts` changes where the data is, or how it is protected.
  static void check(List<Doubt> doubts, SettingValues settings) throws InvalidFlagException {
    if (doubts.isEmpty()) {
      return;
    }
    Effect actual = Effect.requested(settings);
    for (Doubt doubt : doubts) {
      Optional<String> lost = doubt.intendedEffect(settings).findMissingFrom(actual);
      if (lost.isPresent()) {
        String subject =
            INVISIBLE
                .matcher(doubt.subject)
                .replaceAll(it -> "<U+%04X>".formatted(it.group().codePointAt(0)));
        throw InvalidFlagException.invalid(
            "ignoring %s would change %s; %s".formatted(subject, lost.get(), doubt.remedy));
      }
    }
  }

  /// Returns a doubt if `name` is an early name of a CA flag, which etcd no longer reads.
  static Optional<Doubt> ofFormerName(String name, String subject) {
    return Optional.of(name)
        .filter(it -> it.matches("(peer-)?ca-file"))
        .flatMap(it -> ProgramSettings.TABLE.find(it.replace("ca-file", "trusted-ca-file")))
        .map(current ->
            new Doubt(
                subject,
                current,
                Optional.empty(),
                "that name is obsolete, so set " + current.name() + " instead"));
  }

  private Effect intendedEffect(SettingValues settings) {
    // A value that is missing or invalid stands for any other than the default.
    return value
        .flatMap(text -> tryValue(settings, text))
        .map(Effect::requested)
        .orElseGet(() ->
            Effect.inForce(
                settings.hasDefault(setting) || settings.text(setting).orElseThrow().isEmpty()
                    ? tryValue(settings, arbitraryValue()).orElse(settings)
                    : settings));
  }

  private Optional<SettingValues> tryValue(SettingValues settings, String text) {
    try {
      SettingValues copy = settings.copy().set(setting.name(), text);
      var _ = Effect.requested(copy);
      return Optional.of(copy);
    } catch (ConfigException _) {
      return Optional.empty();
    }
  }

  private String arbitraryValue() {
    return switch (setting.syntax()) {
      case BOOL -> "true";
      case INT, UINT, UINT32 -> "1";
      case DURATION -> "1s";
      case TEXT, URLS -> "unknown";
    };
  }
}
