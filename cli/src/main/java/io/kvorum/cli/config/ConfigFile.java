package io.kvorum.cli.config;

import static io.kvorum.server.config.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.kvorum.server.config.SecuritySettings.SELF_SIGNED_CERT_VALIDITY;
import static java.util.Map.entry;
import static java.util.stream.Collectors.joining;

import io.kvorum.cli.config.YamlReader.Mapping;
import io.kvorum.cli.config.YamlReader.Node;
import io.kvorum.cli.config.YamlReader.Scalar;
import io.kvorum.cli.config.YamlReader.Sequence;
import io.kvorum.common.ErrorMessages;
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
import java.util.function.Function;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/// Reads an etcd configuration file in YAML or JSON. A known setting either takes effect or fails
/// startup, even where etcd would ignore it because it is misplaced or misspelled (decision 33).
/// Any other key is ignored with a warning.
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

  private final YamlReader reader;
  private final List<Notice> notices;
  private final SettingValues values = new SettingValues(ProgramSettings.TABLE);
  private final List<String> obsoleteCaFiles = new ArrayList<>();
  private int valueCount;

  private ConfigFile(YamlReader reader, List<Notice> notices) {
    this.reader = reader;
    this.notices = notices;
  }

  /// @param notices collects a warning for everything that is ignored
  static SettingValues read(Path path, List<Notice> notices) throws InvalidFlagException {
    try (InputStream input = Files.newInputStream(path)) {
      byte[] yaml = input.readNBytes(MAX_BYTES + 1);
      if (yaml.length > MAX_BYTES) {
        throw loadError(path, "file is larger than 1 MiB");
      }
      return new ConfigFile(new YamlReader(yaml), notices).read();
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
    for (Map.Entry<String, Mapping> replaced : reader.replacedMappings()) {
      refuseSettingsIn(
          replaced.getKey() + ".",
          replaced.getValue(),
          _ -> "is lost, because " + replaced.getKey() + " appears twice; merge the two");
    }
    List<Node> others = documents.stream().skip(1).filter(it -> !isBlank(it)).toList();
    for (Node document : others) {
      refuseSettingsIn("", document, _ -> "is not in the first document; remove the --- before it");
    }
    if (!others.isEmpty()) {
      notices.add(Notice.warn("ignoring all but the first document in the configuration file"));
    }
    for (String path : obsoleteCaFiles) {
      ObsoleteCaFile.check(path, path.startsWith("peer"), values);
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
    count(mapping.entries().size());
    for (Map.Entry<String, Node> entry : mapping.entries().entrySet()) {
      // Go's case folding equates the long s with `s`. A dot in a key does not denote nesting.
      String key = entry.getKey().toLowerCase(Locale.ROOT).replace('\u017f', 's');
      if (key.contains(".")) {
        ignoreUnknown(prefix, key, entry.getValue());
      } else if (!isNull(entry.getValue())) {
        add(prefix, key, entry.getValue());
      }
    }
  }

  private void add(String prefix, String key, Node value) throws InvalidFlagException {
    String path = prefix + key;
    Optional<Setting<?>> setting = FileKeys.settingAt(path);
    Optional<String> reasonToIgnore = FileKeys.reasonToIgnore(path);
    if ((key.equals("ca-file") || key.equals("peer-ca-file")) && !isBlank(value)) {
      obsoleteCaFiles.add(path);
    }
    if (FileKeys.isSection(path)) {
      if (!(value instanceof Mapping mapping)) {
        throw invalid(path, "must be a mapping");
      }
      addAll(path + ".", mapping);
    } else if (setting.isPresent()) {
      set(path, setting.get(), value);
    } else if (FileKeys.isUnsupported(path)) {
      if (!isEmpty(value)) {
        throw invalid(path, "is not supported");
      }
    } else if (reasonToIgnore.isPresent()) {
      refuseSettingsIn(path + ".", value, ConfigFile::describeMistake);
      warnIgnored(path, reasonToIgnore.get());
    } else {
      ignoreUnknown(prefix, key, value);
    }
  }

  private void ignoreUnknown(String prefix, String key, Node value) throws InvalidFlagException {
    refuseSetting(prefix, key, value, ConfigFile::describeMistake);
    warnIgnored(prefix + key, "unknown key");
  }

  /// Fails if an entry that takes no effect is a known setting with a value, or contains one.
  ///
  /// @param problem words the error, given the paths that the key can mean
  private void refuseSetting(
      String prefix, String key, Node value, Function<List<String>, String> problem)
      throws InvalidFlagException {
    if (isBlank(value)) {
      return;
    }
    List<String> meant =
        FileKeys.reasonToIgnore(key).isPresent() ? List.of() : FileKeys.findMeant(key);
    if (!meant.isEmpty()) {
      throw invalid(prefix + key, problem.apply(meant));
    }
    refuseSettingsIn(prefix + abbreviate(key) + ".", value, problem);
  }

  private void refuseSettingsIn(String prefix, Node node, Function<List<String>, String> problem)
      throws InvalidFlagException {
    if (reader.isAliased(node)) {
      return; // a template, which takes effect where its alias is
    }
    switch (node) {
      case Scalar _ -> {}
      case Sequence(var items) -> {
        count(items.size());
        for (Node item : items) {
          refuseSettingsIn(prefix, item, problem);
        }
      }
      case Mapping(var entries) -> {
        count(entries.size());
        for (Map.Entry<String, Node> entry : entries.entrySet()) {
          refuseSetting(prefix, entry.getKey(), entry.getValue(), problem);
        }
      }
    }
  }

  private static String describeMistake(List<String> meant) {
    return meant.stream()
        .map(path -> {
          int dot = path.lastIndexOf('.');
          return dot < 0
              ? path + " at the top level"
              : path.substring(dot + 1) + " under " + path.substring(0, dot);
        })
        .collect(joining(", or ", "is misplaced or misspelled; write ", ""));
  }

  private static String abbreviate(String key) {
    return key.substring(0, Math.min(key.length(), 200));
  }

  private void warnIgnored(String path, String reason) {
    notices.add(
        Notice.warn(
            "ignoring key in the configuration file",
            Notice.field("key", abbreviate(path)),
            Notice.field("reason", reason)));
  }

  private void set(String path, Setting<?> flag, Node value) throws InvalidFlagException {
    List<String> items = value instanceof Sequence sequence ? toStrings(path, sequence) : List.of();
    String text =
        switch (value) {
          case Scalar scalar -> toFlagValue(path, flag, scalar);
          case Sequence _ -> String.join(",", items);
          case Mapping _ -> throw invalid(path, "must not be a mapping");
        };
    if (text.isEmpty()
        && (flag.syntax() == Setting.Syntax.URLS || DEFAULT_IF_EMPTY.contains(flag.name()))) {
      values.unset(flag);
      return;
    }
    Optional<String> error = flag.checkSyntax(text);
    if (error.isPresent()) {
      throw invalid(path, error.get());
    }
    if (value instanceof Sequence) {
      values.set(flag.name(), items);
    } else {
      values.set(flag.name(), text);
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
      case Mapping(var entries) -> entries.isEmpty();
    };
  }

  private static InvalidFlagException invalid(String path, String error) {
    return InvalidFlagException.invalid("config file: " + path + ": " + error);
  }
}
