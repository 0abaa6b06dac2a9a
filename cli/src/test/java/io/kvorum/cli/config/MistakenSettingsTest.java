package io.kvorum.cli.config;

import static io.kvorum.cli.config.ParsedFlags.config;
import static io.kvorum.cli.config.ParsedFlags.errorMessage;
import static io.kvorum.cli.config.ParsedFlags.parse;
import static io.kvorum.cli.config.ParsedFlags.settings;
import static io.kvorum.cli.config.ParsedFlags.warnings;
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
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Makes each kind of mistake with each setting. Those that move or expose the data must stop the
/// start, and the others must be reported in a warning (decision 33).
class MistakenSettingsTest {
  private static final long SEED = Long.getLong("kvorum.seed", 1);
  private static final String CLIENT = "client-transport-security/";
  private static final String PEER = "peer-transport-security/";
  private static final String DISCOVERY = "discovery-config/client/";

  /// The flags that a configuration file cannot set.
  private static final String NOT_IN_FILES = "config-file|discovery-fallback|raft-.*-timeout";

  /// The settings that move or protect the data if [#valueOf] is their only value.
  private static final String DECISIVE =
      "name|(data|wal)-dir|config-file|initial-cluster|discovery-(srv|endpoints)|join|standby-of"
          + "|bootstrap-marker|archive|audit-log|undo-window(-bytes)?|standby-auto-resync"
          + "|bcrypt-cost|auth-token-ttl|host-whitelist|auto-tls"
          + "|(cert|key)-file|trusted-ca-file|client-(cert-(auth|allowed-.*)|crl-file)";

  /// The place of each setting, and its other valid keys.
  private static final List<String> VALID_PATHS =
      Stream.concat(
              fileSettings().stream().map(MistakenSettingsTest::pathOf),
              Stream.of(CLIENT + "allowed-cn"))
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

  /// A key such as `cert-file` can be for clients or for peers, so one side stands for both.
  static List<String> unambiguousSettings() {
    return fileSettings().stream().filter(name -> !name.startsWith("peer-")).toList();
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
            case "initial-cluster" -> "default=http://localhost:2380,b=http://localhost:7";
            case "tls-min-version" -> "TLS1.3";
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

  /// Asserts that a mistake with the setting `name` is reported as `written`.
  private static void assertJudged(CommandLine parsed, String name, String written) {
    if (name.matches(DECISIVE)) {
      assertRefused(parsed, written, written.replace("\uFEFF", "<U+FEFF>"));
    } else {
      assertThat(parsed).as("seed %d: %s", SEED, written).isInstanceOf(CommandLine.Run.class);
      assertThat(warnings((CommandLine.Run) parsed)).anyMatch(it -> it.contains(written));
    }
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
  @MethodSource("unambiguousSettings")
  void keyAtAnyOtherLevel_parsed_isJudgedByItsEffect(String name) throws Exception {
    String right = pathOf(name);
    String key = right.substring(right.lastIndexOf('/') + 1);
    if (!name.equals("enable-log-rotation")) { // which needs a log file
      assertThat(settings(parseFile(yaml(right, name), Map.of())).isSet(setting(name))).isTrue();
    }

    for (String section :
        List.of("", CLIENT, "socket-options/", DISCOVERY, "etcd/", "a/b/", "discovery/")) {
      for (String written : List.of(key, name)) {
        String path = section + written;
        if (!VALID_PATHS.contains(path)) {
          assertJudged(parseFile(yaml(path, name), Map.of()), name, written);
        }
      }
    }
  }

  @ParameterizedTest
  @MethodSource("unambiguousSettings")
  void misspelledKeyOrSection_parsed_isJudgedByItsEffect(String name) throws Exception {
    Random random = new Random(SEED + name.hashCode());
    List<String> keys = List.of(pathOf(name).split("/"));
    for (int i = 0; i < keys.size(); i++) {
      for (String typo : misspell(keys.get(i), random)) {
        List<String> written = new ArrayList<>(keys);
        written.set(i, typo);
        String path = String.join("/", written);
        if (!FileKeys.isUnsupported(path)) { // the name of a Go field, which etcd would honor
          assertJudged(parseFile(yaml(path, name), Map.of()), name, typo);
        }
      }
    }
  }

  @ParameterizedTest
  @MethodSource("unambiguousSettings")
  void keyInASecondDocument_parsed_isJudgedByItsEffect(String name) throws Exception {
    String yaml = "pre-vote: true\n---" + yaml(pathOf(name), name);

    assertJudged(parseFile(yaml, Map.of()), name, pathOf(name).replace('/', '.'));
  }

  @Test
  void mistake_parsed_isReportedWithTheCorrection() throws Exception {
    assertThat(errorMessage(parseFile("data_dir: d", Map.of())))
        .isEqualTo(
            "ignoring data_dir in the configuration file would change the data directory; write"
                + " data-dir at the top level");
    assertThat(errorMessage(parseFile("client_cert_auth: true", Map.of())))
        .contains("write client-cert-auth under client-transport-security");
    assertThat(errorMessage(Map.of("KVORUM_DATA_DIR", "d"))).contains("rename it to ETCD_DATA_DIR");
  }

  /// Each row is a file, or else flags and variables. `TLS` stands for a client URL with TLS.
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          --data-dir=                                          | the data directory
          --data-dir=d --data-dir=                             | the data directory
          --name=                                              | the data directory
          --config-file=                                       | the configuration file
          ETCD_DATA_DIR="/d"                                   | the data directory
          --data-dir='/d'                                      | the data directory
          --data-dir=d --wal-dir=“/w”                          | the log directory
          ETCD_DATA_DIR=/image \uFEFFETCD_DATA_DIR=/d         | the data directory
          KVORUM_DROPPED_VARIABLES=\uFEFFETCD_DATA_DIR=/d     | the data directory
          file:data-dir: n1;data-dir:                          | the data directory
          file:Data-Dir: n1;data-dir: n2                       | the data directory
          file:data-dir: n1;<<: {data-dir: n2}                 | the data directory
          file:                                                | the data directory
          file:# data-dir: n1                                  | the data directory
          --join=                                              | which cluster
          TLS --trusted-ca-file=                               | the TLS of clients
          TLS --trusted-ca-file=ca --client-crl-file=          | the TLS of clients
          TLS --ca-file=ca                                     | the TLS of clients
          TLS ETCD_CA_FILE=ca                                  | the TLS of clients
          file:listen-peer-urls: https://localhost:1;peer_client_cert_auth: ture | the TLS of peers
          file:t: &t {auto-tls: on};client_transport_security: *t  | the TLS of clients
          file:listen-peer-urls: http://0.0.0.0:1;peer-auto-tls: y | the TLS of peers
          --archive=a --archive-recipients=                    | --archive-recipients
          --archive=a ETCD_ARCHIVE_RECIPIENTS=age1             | --archive-recipients
          --archive=                                           | --archive
          TLS --client-cert-auth --listen-client-urls=http://localhost:1 --listen-metrics-urls=https://localhost:2 | protect nothing
          """)
  void mistakeThatMovesOrExposesData_parsed_stopsTheStart(String launch, String effect)
      throws Exception {
    assertThat(errorMessage(parseLaunch(launch))).contains(effect);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "file:peer-transport-security: {peer-client-cert-auth: false}",
        "file:auto-tls: false",
        "file:auto-tls: false;listen-client-urls: https://localhost:1;"
            + "client-transport-security: {auto-tls: true}",
        "file:listen-peer-urls: https://0.0.0.0:1;peer-transport-security:"
            + " {cert-file: c, key-file: k, trusted-ca-file: ca, peer-client-cert-auth: true}",
        "file:data-dir: d;data_dir: ./d/",
        "file:data-dir: d;name: a;name: b",
        "file:data-dir:;data-dir: d",
        "ETCD_ARCHIVE=x.tar.gz",
        "--data-dir=d --name=",
        "--initial-cluster=default=http://localhost:2380 --discovery-srv= --join=",
        "--data-dir=d ETCD_NAME='n1'",
        "--cert-file= --key-file= --trusted-ca-file= --archive-recipients= --ca-file=ca",
        "--cipher-suites= --tls-min-version= --cors=",
        "TLS --trusted-ca-file=ca ETCD_CA_FILE=old"
      })
  void mistakeWithoutSuchAnEffect_parsed_startsWithAWarning(String launch) throws Exception {
    CommandLine parsed = parseLaunch(launch);

    assertThat(config(parsed)).isNotNull();
    assertThat(warnings((CommandLine.Run) parsed)).anyMatch(it -> !it.contains("default name"));
  }

  private CommandLine parseLaunch(String launch) throws IOException {
    if (launch.startsWith("file:")) {
      return parseFile(launch.substring("file:".length()).replace(';', '\n'), Map.of());
    }
    String tls =
        "--cert-file=c --key-file=k --listen-client-urls=https://localhost:1"
            + " --advertise-client-urls=https://localhost:1";
    List<String> flags = new ArrayList<>();
    Map<String, String> variables = new TreeMap<>();
    for (String word : launch.replaceFirst("^TLS", tls).split(" ", -1)) {
      if (word.startsWith("--")) {
        flags.add(word);
      } else {
        variables.put(word.split("=", 2)[0], word.split("=", 2)[1]);
      }
    }
    return parse(variables, flags.toArray(String[]::new));
  }

  @Test
  void misspelledVariable_besideAFile_stopsTheStartUnlessTheFileDecides() throws Exception {
    assertRefused(parseFile("name: a", Map.of("ETCD_DATADIR", "d")), "", "ETCD_DATADIR");
    assertThat(parseFile("data-dir: d", Map.of("ETCD_DATADIR", "e", "ETCD_LOGLEVEL", "info")))
        .isInstanceOf(CommandLine.Run.class);
  }

  @Test
  void sameDirectory_writtenDifferentlyBesideAFile_isAccepted() throws Exception {
    assertThat(parseFile("data-dir: d", Map.of(), "--data-dir=./d/"))
        .isInstanceOf(CommandLine.Run.class);
  }

  @Test
  void obsoleteCaFile_isTheOnlyCa_stopsTheStart() throws Exception {
    String section =
        "listen-peer-urls: https://localhost:1\n"
            + "peer-transport-security: {cert-file: c, key-file: k, ca-file: ca";

    assertRefused(parseFile(section + "}", Map.of()), section, "ca-file", "trusted-ca-file");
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

    assertRefused(parseFile(yaml, Map.of()), yaml, "client-cert-auth", "only once");
  }

  @ParameterizedTest
  @MethodSource("variableSettings")
  void misspelledVariable_parsed_isJudgedByItsEffect(String name) {
    String right = variableOf(name);
    List<String> typos = new ArrayList<>(misspell(right, new Random(SEED + name.hashCode())));
    typos.add(right.toLowerCase(Locale.ROOT));
    typos.add("\uFEFF" + right);
    String unprefixed = right.split("_", 2)[1];
    if (unprefixed.contains("_")) {
      typos.add((right.startsWith("ETCD_") ? "KVORUM_" : "ETCD_") + unprefixed);
    }

    for (String typo : typos) {
      assertJudged(parse(Map.of(typo, valueOf(name))), name, typo);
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
  @MethodSource("fileSettings")
  void settingBesideAFile_parsed_isJudgedByItsEffect(String name) throws Exception {
    String flag = "--" + name + "=" + valueOf(name);
    Map<String, String> variable = Map.of(variableOf(name), valueOf(name));

    assertJudged(parseFile("pre-vote: true", Map.of(), flag), name, "--" + name);
    assertJudged(parseFile("pre-vote: true", variable), name, variableOf(name));
    if (name.matches(DECISIVE)) {
      assertThat(parseFile(yaml(pathOf(name), name), variable, flag))
          .isInstanceOf(CommandLine.Run.class);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "--client-cert-auth, 'client-transport-security: {client-cert-auth: false}'",
    "--data-dir=a, 'data-dir: b'"
  })
  void protectingFlag_contradictedByTheFile_stopsTheStart(String flag, String yaml)
      throws Exception {
    assertRefused(parseFile(yaml, Map.of(), flag), flag, "would change");
  }
}
