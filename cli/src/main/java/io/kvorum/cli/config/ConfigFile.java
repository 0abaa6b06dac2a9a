package io.kvorum.cli.config;

import static io.kvorum.server.config.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.kvorum.server.config.SecuritySettings.SELF_SIGNED_CERT_VALIDITY;
import static java.util.stream.Collectors.joining;

import io.kvorum.cli.config.YamlReader.Mapping;
import io.kvorum.cli.config.YamlReader.Node;
import io.kvorum.cli.config.YamlReader.Scalar;
import io.kvorum.cli.config.YamlReader.Sequence;
import io.kvorum.common.ErrorMessages;
import io.kvorum.server.config.GeneralSettings;
import io.kvorum.server.config.GoDuration;
import io.kvorum.server.config.Setting;
import io.kvorum.server.config.SettingValues;
import io.kvorum.server.config.Settings;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/// Reads an etcd configuration file in YAML or JSON. An entry that takes no effect logs a warning,
/// and becomes a [Doubt] if it resembles a setting. That covers entries that are misspelled,
/// misplaced, overridden by an equal key, or in a later document.
///
/// Keys are case-insensitive, and [FileKeys] says where each belongs. etcd's durations are integer
/// nanoseconds, and Kvorum's own are written as in the flags.
final class ConfigFile {
  private static final int MAX_BYTES = 1 << 20;

  /// Bounds the work and the warnings that aliases can multiply a small file into.
  private static final int MAX_VALUES = 10_000;

  /// Besides URL lists, the flags for which an empty string in the file means the default.
  private static final Set<String> DEFAULT_IF_EMPTY =
      Set.of("cors", "host-whitelist", "initial-cluster-state");

  /// Why an entry takes no effect.
  private enum Reason {
    UNKNOWN("unknown or obsolete key"),
    REPEATED("overridden by another entry"),
    LATER_DOCUMENT("not in the first document");

    private final String description;

    Reason(String description) {
      this.description = description;
    }
  }

  private final YamlReader reader;
  private final List<Notice> notices;
  private final SettingValues values = new SettingValues(ProgramSettings.TABLE);
  private final List<Doubt> doubts;

  /// The entry that has set each setting. Keys that differ in case set the same one.
  private final Map<String, Node> applied = new TreeMap<>();

  private int valueCount;

  private ConfigFile(YamlReader reader, List<Doubt> doubts, List<Notice> notices) {
    this.reader = reader;
    this.doubts = doubts;
    this.notices = notices;
  }

  /// @param doubts collects what the ignored entries may mean
  /// @param notices collects a warning for each of them
  static SettingValues read(Path path, List<Doubt> doubts, List<Notice> notices)
      throws InvalidFlagException {
    try (InputStream input = Files.newInputStream(path)) {
      byte[] yaml = input.readNBytes(MAX_BYTES + 1);
      if (yaml.length > MAX_BYTES) {
        throw loadError(path, "file is larger than 1 MiB");
      }
      return new ConfigFile(new YamlReader(yaml), doubts, notices).read();
    } catch (MarkedYamlEngineException e) {
      // The message quotes the file, which can have passwords.
      String line = e.getProblemMark().map(it -> "line " + (it.getLine() + 1) + ": ").orElse("");
      throw loadError(path, line + e.getProblem());
    } catch (IOException | YamlEngineException e) {
      throw loadError(path, ErrorMessages.of(e).lines().findFirst().orElse("unreadable"));
    }
  }

  private SettingValues read() throws InvalidFlagException {
    List<Node> documents = reader.readDocuments();
    Node root = documents.isEmpty() ? new Scalar("", true) : documents.getFirst();
    if (root instanceof Mapping mapping) {
      addAll("", mapping);
    } else if (!isNull(root)) {
      throw new YamlEngineException("the top-level element must be a mapping");
    }
    for (Node document : documents.stream().skip(1).filter(it -> !isBlank(it)).toList()) {
      ignoreAll("", "", document, Reason.LATER_DOCUMENT);
    }
    if (isBlank(root)) { // it may have been cut short, and stands for any content
      doubts.add(
          new Doubt(
              "the missing content of the empty configuration file",
              GeneralSettings.DATA_DIR,
              Optional.empty(),
              "restore its content, or set data-dir in it"));
    }
    // Unlike on the command line, these have defaults whatever else is set.
    if (!values.isSet(ADVERTISE_CLIENT_URLS)) {
      values.set(ADVERTISE_CLIENT_URLS.name(), ADVERTISE_CLIENT_URLS.defaultValue());
    }
    if (values.get(SELF_SIGNED_CERT_VALIDITY) == 0) {
      values.unset(SELF_SIGNED_CERT_VALIDITY);
    }
    return values;
  }

  private static InvalidFlagException loadError(Path path, String error) {
    return InvalidFlagException.of(
        Notice.fatal(
            "failed to load the configuration file",
            Notice.field("path", path.toString()),
            Notice.field("error", error)));
  }

  private void addAll(String prefix, Mapping mapping) throws InvalidFlagException {
    count(mapping.entries().size() + mapping.replaced().size());
    for (Map.Entry<String, Node> entry : mapping.replaced()) {
      ignore(prefix, prefix, entry.getKey(), entry.getValue(), Reason.REPEATED);
    }
    for (Map.Entry<String, Node> entry : mapping.entries().entrySet()) {
      // Go's case folding equates the long s with `s`. A dot in a key does not denote nesting.
      String key = entry.getKey().toLowerCase(Locale.ROOT).replace('\u017f', 's');
      if (key.contains(".")) {
        ignore(prefix, prefix, key, entry.getValue(), Reason.UNKNOWN);
      } else if (!isNull(entry.getValue())) {
        add(prefix, key, entry.getValue());
      }
    }
  }

  private void add(String prefix, String key, Node value) throws InvalidFlagException {
    String path = prefix + key;
    Optional<Setting<?>> setting = FileKeys.settingAt(path);
    if (FileKeys.isSection(path)) {
      if (!(value instanceof Mapping mapping)) {
        throw invalid(path, "must be a mapping");
      }
      addAll(path + ".", mapping);
    } else if (setting.isPresent()) {
      Node previous = applied.put(setting.get().name(), value);
      if (previous != null) {
        ignore(prefix, prefix, key, previous, Reason.REPEATED);
      }
      set(values, path, setting.get(), value);
    } else if (!FileKeys.isUnsupported(path)) {
      ignore(prefix, prefix, key, value, Reason.UNKNOWN);
    } else if (!isEmpty(value)) {
      throw invalid(path, "is not supported");
    }
  }

  /// Reports an entry that takes no effect, and the entries within it.
  ///
  /// @param prefix the keys that lead to the entry, as they are written
  /// @param section the prefix that they probably mean
  private void ignore(String prefix, String section, String key, Node value, Reason reason)
      throws InvalidFlagException {
    String path = abbreviate(prefix + key);
    List<String> meant = FileKeys.findMeant(section, key);
    boolean isOutermost = prefix.isEmpty() || FileKeys.isSection(prefix.replaceFirst(".$", ""));
    if (isOutermost || !meant.isEmpty()) {
      notices.add(
          Notice.warn(
              "ignoring key in the configuration file",
              Notice.field("key", path),
              Notice.field("reason", reason.description)));
    }
    if (isBlank(value)) {
      return;
    }
    String subject = path + " in the configuration file";
    Doubt.ofFormerName(FileKeys.flagNameOf(section, key), subject).ifPresent(doubts::add);
    for (String other : meant) {
      FileKeys.settingAt(other)
          .map(flag -> new Doubt(subject, flag, tryValue(flag, value), remedy(reason, meant)))
          .ifPresent(doubts::add);
    }
    Optional<String> meantSection = meant.stream().filter(FileKeys::isSection).findFirst();
    // Under another key, a value with an alias is a template, which takes effect elsewhere.
    if (meantSection.isPresent() || !reader.isAliased(value)) {
      ignoreAll(path + ".", meantSection.map(it -> it + ".").orElse(section), value, reason);
    }
  }

  private void ignoreAll(String prefix, String section, Node node, Reason reason)
      throws InvalidFlagException {
    switch (node) {
      case Scalar _ -> {}
      case Sequence(var items) -> {
        count(items.size());
        for (Node item : items) {
          if (!reader.isAliased(item)) {
            ignoreAll(prefix, section, item, reason);
          }
        }
      }
      case Mapping(var entries, var _) -> {
        count(entries.size());
        for (Map.Entry<String, Node> entry : entries.entrySet()) {
          ignore(prefix, section, entry.getKey(), entry.getValue(), reason);
        }
      }
    }
  }

  /// Returns `value` as it would be written for `flag`, unless it is invalid.
  private Optional<String> tryValue(Setting<?> flag, Node value) {
    try {
      SettingValues scratch = new SettingValues(ProgramSettings.TABLE);
      set(scratch, flag.name(), flag, value);
      return scratch.text(flag);
    } catch (InvalidFlagException _) {
      return Optional.empty();
    }
  }

  private static String remedy(Reason reason, List<String> meant) {
    return switch (reason) {
      case UNKNOWN -> describePlaces(meant);
      case REPEATED -> "write each key and each section only once";
      case LATER_DOCUMENT -> "only the first document counts, so remove the --- before it";
    };
  }

  private static String describePlaces(List<String> meant) {
    return meant.stream()
        .map(path -> {
          int dot = path.lastIndexOf('.');
          return dot < 0
              ? path + " at the top level"
              : path.substring(dot + 1) + " under " + path.substring(0, dot);
        })
        .collect(joining(", or ", "write ", ""));
  }

  private static String abbreviate(String key) {
    return key.substring(0, Math.min(key.length(), 200));
  }

  private void set(SettingValues target, String path, Setting<?> flag, Node value)
      throws InvalidFlagException {
    List<String> items = value instanceof Sequence sequence ? toStrings(path, sequence) : List.of();
    String text =
        switch (value) {
          case Scalar scalar -> toFlagValue(path, flag, scalar);
          case Sequence _ -> String.join(",", items);
          case Mapping _ -> throw invalid(path, "must not be a mapping");
        };
    if (text.isEmpty()
        && (flag.syntax() == Setting.Syntax.URLS || DEFAULT_IF_EMPTY.contains(flag.name()))) {
      target.unset(flag);
      return;
    }
    Optional<String> error = flag.checkSyntax(text);
    if (error.isPresent()) {
      throw invalid(path, error.get());
    }
    if (value instanceof Sequence) {
      target.set(flag.name(), items);
    } else {
      target.set(flag.name(), text);
    }
  }

  private static String toFlagValue(String path, Setting<?> flag, Scalar scalar)
      throws InvalidFlagException {
    if (flag.name().contains("-allowed-") && scalar.text().replace(',', ' ').isBlank()) {
      throw invalid(path, "must be a list of names");
    }
    return switch (flag.syntax()) {
      case TEXT, URLS -> scalar.text();
      case BOOL -> scalar.asBoolean().map(String::valueOf).orElse(scalar.text());
      case INT, UINT, UINT32 -> scalar.asInteger().map(BigInteger::toString).orElse(scalar.text());
      case DURATION ->
          Settings.isKvorumSpecific(flag) ? withUnit(path, scalar) : fromNanos(path, scalar);
    };
  }

  private static String withUnit(String path, Scalar scalar) throws InvalidFlagException {
    if (GoDuration.parse(scalar.text()).isEmpty()) {
      throw invalid(path, "must be 0, or a duration with a unit, such as 30s or 48h");
    }
    return scalar.text();
  }

  private static String fromNanos(String path, Scalar scalar) throws InvalidFlagException {
    return scalar
        .asInteger()
        .filter(nanos -> nanos.bitLength() < Long.SIZE)
        .map(nanos -> GoDuration.format(Duration.ofNanos(nanos.longValue())))
        .orElseThrow(() -> invalid(path, "etcd's durations must be given as integer nanoseconds"));
  }

  private List<String> toStrings(String path, Sequence sequence) throws InvalidFlagException {
    count(sequence.items().size());
    List<String> items = new ArrayList<>();
    long length = 0;
    for (Node item : sequence.items()) {
      if (!(item instanceof Scalar scalar)) {
        throw invalid(path, "must be a list of strings");
      }
      length += scalar.text().length();
      if (length > MAX_BYTES) {
        throw invalid(path, "is larger than 1 MiB");
      }
      items.add(scalar.isNull() ? "" : scalar.text());
    }
    return List.copyOf(items);
  }

  private void count(int added) {
    valueCount += added;
    if (valueCount > MAX_VALUES) {
      throw new YamlEngineException("file has more than " + MAX_VALUES + " values");
    }
  }

  private static boolean isNull(Node node) {
    return node instanceof Scalar scalar && scalar.isNull();
  }

  private static boolean isBlank(Node node) {
    return isNull(node) || isEmpty(node);
  }

  private static boolean isEmpty(Node node) {
    return switch (node) {
      case Scalar scalar -> scalar.text().isEmpty();
      case Sequence(var items) -> items.isEmpty();
      case Mapping(var entries, var _) -> entries.isEmpty();
    };
  }

  private static InvalidFlagException invalid(String path, String error) {
    return InvalidFlagException.invalid("config file: " + path + ": " + error);
  }
}
