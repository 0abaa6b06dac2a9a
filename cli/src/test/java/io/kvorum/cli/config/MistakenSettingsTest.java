package io.kvorum.cli.config;

import static io.kvorum.cli.config.ParsedFlags.errorMessage;
import static io.kvorum.cli.config.ParsedFlags.parse;
import static io.kvorum.cli.config.ParsedFlags.settings;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.config.Setting;
import io.kvorum.server.config.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Makes each kind of mistake with each setting. None may be ignored (decision 33).
class MistakenSettingsTest {
  private static final long SEED = Long.getLong("kvorum.seed", 1);
  private static final String CLIENT = "client-transport-security/";
  private static final String PEER = "peer-transport-security/";
  private static final String DISCOVERY = "discovery-config/client/";

  /// The flags that a configuration file cannot set.
  private static final String NOT_IN_FILES = "config-file|discovery-fallback|raft-.*-timeout";

  /// The place of each setting, and the other keys that etcd reads.
  private static final List<String> VALID_PATHS =
      Stream.concat(
              fileSettings().stream().map(MistakenSettingsTest::pathOf),
              Stream.of(
                  CLIENT + "allowed-cn",
                  CLIENT + "skip-client-san-verification",
                  DISCOVERY + "max-request-bytes"))
          .toList();

  @TempDir Path directory;

  static List<String> variableSettings() {
    return ProgramSettings.TABLE.all().stream()
        .filter(it -> !Settings.isRemovedFromEtcd(it) && !it.name().equals("version"))
        .map(Setting::name)
        .toList();
  }

  static List<String> fileSettings() {
    return variableSettings().stream().filter(name -> !name.matches(NOT_IN_FILES)).toList();
  }

  static List<String> protectingSettings() {
    return fileSettings().stream()
        .filter(name ->
            name.endsWith("-dir")
                || setting(name).section().equals("Security")
                || Settings.isKvorumSpecific(setting(name)))
        .filter(name -> !name.startsWith("kvorum-"))
        .toList();
  }

  private static Setting<?> setting(String name) {
    return ProgramSettings.TABLE.find(name).orElseThrow();
  }

  /// Returns the keys that lead to a setting in etcd's format, separated by slashes.
  private static String pathOf(String name) {
    if (Settings.isKvorumSpecific(setting(name)) || name.endsWith("-crl-file")) {
      return name;
    }
    return name.replaceFirst(
            "^((client-)?(cert|key)-file|client-cert-auth|trusted-ca-file|auto-tls)$",
            CLIENT + "$1")
        .replaceFirst("^client-cert-(allowed-.*)", CLIENT + "$1")
        .replaceFirst("^peer-(cert-(?=allowed))?", PEER)
        .replaceFirst("^socket-", "socket-options/")
        .replaceFirst("^discovery-(endpoints|.*-time(out)?)$", DISCOVERY + "$1")
        .replaceFirst("^discovery-(cert|key|cacert|insecure-.*)$", DISCOVERY + "secure/$1")
        .replaceFirst("^discovery-user$", DISCOVERY + "auth/username")
        .replaceFirst("^discovery-password$", DISCOVERY + "auth/password")
        .replaceFirst("^discovery-token$", "discovery-config/token");
  }

  private static String variableOf(String name) {
    String prefix = Settings.isKvorumSpecific(setting(name)) ? "KVORUM_" : "ETCD_";
    return prefix + name.replaceFirst("^kvorum-", "").toUpperCase(Locale.ROOT).replace('-', '_');
  }

  /// Returns a valid value other than the default.
  private static String valueOf(String name) {
    Setting<?> setting = setting(name);
    return switch (setting.syntax()) {
      case BOOL -> String.valueOf(setting.defaultValue().equals("false"));
      case INT, UINT, UINT32 -> "123456789";
      case DURATION -> "7h";
      case URLS -> "http://localhost:7";
      case TEXT ->
          switch (name) {
            case "initial-cluster-state" -> "existing";
            case "discovery-fallback" -> "proxy";
            case "cipher-suites" -> "TLS_AES_128_GCM_SHA256";
            case "kvorum-etcd-version" -> "3.6.5";
            case "logger" -> "zap";
            case "log-level" -> "warn";
            case "log-format" -> "console";
            case "log-rotation-config-json" -> "{}";
            default -> "x";
          };
    };
  }

  /// Returns YAML that has the value of the setting `name` at `path`.
  private static String yaml(String path, String name) {
    boolean isInNanos =
        setting(name).syntax() == Setting.Syntax.DURATION
            && !Settings.isKvorumSpecific(setting(name));
    StringBuilder yaml = new StringBuilder();
    String[] keys = path.split("/", -1);
    for (int depth = 0; depth < keys.length; depth++) {
      yaml.append("\n").append("  ".repeat(depth)).append("'" + keys[depth] + "':");
    }
    return yaml + (isInNanos ? " 7000000000" : " '" + valueOf(name) + "'") + "\n";
  }

  private CommandLine parseFile(String yaml, Map<String, String> environment, String... flags)
      throws IOException {
    List<String> arguments = new ArrayList<>(List.of(flags));
    arguments.add("--config-file=" + Files.writeString(directory.resolve("member.yaml"), yaml));
    return parse(environment, arguments.toArray(String[]::new));
  }

  private static void assertRefused(CommandLine parsed, String input, String... phrases) {
    assertThat(parsed).as("seed %d: %s", SEED, input).isInstanceOf(CommandLine.Fail.class);
    assertThat(errorMessage(parsed)).as("seed %d: %s", SEED, input).contains(phrases);
  }

  /// Returns `name` with other punctuation, and with each kind of typo at a random position.
  private static List<String> misspell(String name, Random random) {
    int at = random.nextInt(name.length() - 1);
    String before = name.substring(0, at);
    return List.of(
            name.contains("-") ? name.replace('-', '_') : name.replace('_', '-'),
            name.replaceAll("[-_]", ""),
            name.replaceAll("[-_]", "."),
            "--" + name,
            before + name.substring(at + 1),
            before + name.charAt(at) + name.substring(at),
            before + "z" + name.substring(at + 1),
            before + name.charAt(at + 1) + name.charAt(at) + name.substring(at + 2))
        .stream()
        .filter(typo -> !typo.equalsIgnoreCase(name))
        .toList();
  }

  @ParameterizedTest
  @MethodSource("fileSettings")
  void keyAtAnyOtherLevel_parsed_stopsTheStartAndIsNamed(String name) throws Exception {
    String right = pathOf(name);
    String key = right.substring(right.lastIndexOf('/') + 1);
    if (!name.equals("enable-log-rotation")) { // which needs a log file
      assertThat(settings(parseFile(yaml(right, name), Map.of())).isSet(setting(name))).isTrue();
    }

    for (String section :
        List.of("", CLIENT, PEER, "socket-options/", DISCOVERY, "etcd/", "a/b/", "discovery/")) {
      for (String written : List.of(key, name)) {
        String path = section + written;
        if (!VALID_PATHS.contains(path)) {
          assertRefused(parseFile(yaml(path, name), Map.of()), path, written, "misplaced");
        }
      }
    }
  }

  @ParameterizedTest
  @MethodSource("fileSettings")
  void misspelledKeyOrSection_parsed_stopsTheStartAndIsNamed(String name) throws Exception {
    Random random = new Random(SEED + name.hashCode());
    List<String> keys = List.of(pathOf(name).split("/"));
    for (int i = 0; i < keys.size(); i++) {
      for (String typo : misspell(keys.get(i), random)) {
        List<String> written = new ArrayList<>(keys);
        written.set(i, typo);
        String path = String.join("/", written);
        if (!path.equals("log-output")) { // the name in earlier etcd releases
          assertRefused(parseFile(yaml(path, name), Map.of()), path, typo);
        }
      }
    }
  }

  @ParameterizedTest
  @MethodSource("fileSettings")
  void keyInASecondDocument_parsed_stopsTheStartAndIsNamed(String name) throws Exception {
    String yaml = "name: n1\n---" + yaml(pathOf(name), name);

    assertRefused(parseFile(yaml, Map.of()), yaml, pathOf(name).split("/", 2)[0], "first document");
  }

  @Test
  void mistake_parsed_isReportedWithTheCorrection() throws Exception {
    assertThat(errorMessage(parseFile("data_dir: d", Map.of())))
        .endsWith("data_dir: is misplaced or misspelled; write data-dir at the top level");
    assertThat(errorMessage(parseFile("peer-trusted-ca-file: ca", Map.of())))
        .endsWith("write trusted-ca-file under peer-transport-security");
    assertThat(errorMessage(Map.of("ETCD_ARCHIVE", "d"))).contains("rename it to KVORUM_ARCHIVE");
  }

  @Test
  void misspelledVariableThatProtectsData_besideAFile_stopsTheStart() throws Exception {
    assertRefused(parseFile("name: a", Map.of("ETCD_DATADIR", "d")), "", "ETCD_DATADIR");
    assertRefused(parseFile("name: a", Map.of("ETCD_ARCHIVE", "d")), "", "ETCD_ARCHIVE");
    assertThat(parseFile("data-dir: d", Map.of("ETCD_DATADIR", "d", "ETCD_LOGLEVEL", "info")))
        .isInstanceOf(CommandLine.Run.class);
  }

  @Test
  void sameDirectory_writtenDifferentlyBesideAFile_isAccepted() throws Exception {
    assertThat(parseFile("data-dir: d", Map.of(), "--data-dir=./d/"))
        .isInstanceOf(CommandLine.Run.class);
  }

  @Test
  void obsoleteCaFile_isTheOnlyCa_stopsTheStart() throws Exception {
    String section = "client-transport-security: {cert-file: c, key-file: k, ca-file: ca";

    assertRefused(parseFile(section + "}", Map.of()), section, "ca-file is obsolete");
    assertRefused(parse(Map.of(), "--cert-file=c", "--ca-file=ca"), "", "--ca-file is obsolete");
    assertRefused(
        parse(Map.of("ETCD_PEER_CA_FILE", "ca"), "--peer-cert-file=c"),
        "",
        "set peer-trusted-ca-file");
    assertThat(parseFile(section + ", trusted-ca-file: ca}", Map.of()))
        .isInstanceOf(CommandLine.Run.class);
  }

  @Test
  void flagWithoutItsValue_followedByAnother_doesNotSwallowIt() {
    assertThat(parse(Map.of(), "--data-dir", "--client-cert-auth"))
        .isInstanceOfSatisfying(
            CommandLine.Print.class,
            print ->
                assertThat(print.standardError()).startsWith("flag needs an argument: -data-dir"));
  }

  @Test
  void sectionAppearsTwice_parsed_stopsTheStart() throws Exception {
    String yaml =
        yaml(CLIENT + "client-cert-auth", "client-cert-auth")
            + yaml(CLIENT + "key-file", "key-file");

    assertRefused(parseFile(yaml, Map.of()), yaml, "client-cert-auth: is lost", "appears twice");
  }

  @ParameterizedTest
  @MethodSource("variableSettings")
  void misspelledVariable_parsed_stopsTheStartAndIsNamed(String name) {
    String right = variableOf(name);
    List<String> typos = new ArrayList<>(misspell(right, new Random(SEED + name.hashCode())));
    typos.add(right.toLowerCase(Locale.ROOT));
    typos.add("\uFEFF" + right);
    typos.add((right.startsWith("ETCD_") ? "KVORUM_" : "ETCD_") + right.split("_", 2)[1]);
    typos.remove("ETCD_LOG_OUTPUT"); // the name in earlier etcd releases

    for (String typo : typos) {
      assertRefused(parse(Map.of(typo, valueOf(name))), typo, typo);
    }
  }

  @Test
  void scriptsOwnVariable_passedToTheFlag_isAccepted() {
    assertThat(parse(Map.of("ETCD_DATADIR", "d"), "--data-dir=d"))
        .isInstanceOf(CommandLine.Run.class);
  }

  @ParameterizedTest
  @MethodSource("variableSettings")
  void variableWithCarriageReturn_parsed_stopsTheStartAndIsNamed(String name) {
    CommandLine parsed = parse(Map.of(variableOf(name), valueOf(name) + "\r"));

    assertRefused(
        parsed, name, name, name.equals("config-file") ? "white space" : "carriage return");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ETCD_DATA_DIR", "ETCD_WAL_DIR", "ETCD_NAME", "KVORUM_BOOTSTRAP_MARKER"})
  void pathWithSurroundingWhiteSpace_parsed_stopsTheStart(String variable) {
    for (String value : List.of("d ", " d", "d\n")) {
      assertThat(errorMessage(Map.of(variable, value))).contains("white space");
    }
  }

  @ParameterizedTest
  @MethodSource("protectingSettings")
  void protectionBesideAFile_parsed_stopsTheStartUnlessTheFileRepeatsIt(String name)
      throws Exception {
    String flag = "--" + name + "=" + valueOf(name);
    Map<String, String> variable = Map.of(variableOf(name), valueOf(name));

    assertRefused(parseFile("name: n1", Map.of(), flag), flag, "--" + name + " would be ignored");
    assertRefused(parseFile("name: n1", variable), name, variableOf(name) + " would be ignored");
    assertThat(parseFile(yaml(pathOf(name), name), variable, flag))
        .isInstanceOf(CommandLine.Run.class);
  }

  @ParameterizedTest
  @CsvSource({
    "--client-cert-auth, 'client-transport-security: {client-cert-auth: false}'",
    "--data-dir=a, 'data-dir: b'"
  })
  void protectingFlag_contradictedByTheFile_stopsTheStart(String flag, String yaml)
      throws Exception {
    assertRefused(parseFile(yaml, Map.of(), flag), flag, "would be ignored");
  }
}
