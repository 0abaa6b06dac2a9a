package io.kvorum.e2e.differential;

import static io.kvorum.common.PortReservations.loopbackPort;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.Directories;
import io.kvorum.e2e.Polling;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.server.config.Setting;
import io.kvorum.server.config.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Templates leave settings empty. Kvorum must serve with every empty value that etcd serves with,
/// unless that is an empty flag that could move the data (decision 33).
@Tag("full")
class EmptySettingsParityIT {
  /// The test needs these to reach the server. `ServerFlagsTest` covers their empty values.
  private static final List<String> REQUIRED =
      List.of("listen-client-urls", "advertise-client-urls", "listen-peer-urls");

  private static final List<String> TLS_KEYS =
      List.of(
          "cert-file",
          "key-file",
          "client-cert-file",
          "client-key-file",
          "client-cert-auth",
          "trusted-ca-file",
          "auto-tls",
          "allowed-cn",
          "allowed-hostname");

  @TempDir Path directory;

  /// @param notation `flag`, `variable`, or a value in the configuration file
  @ParameterizedTest
  @ValueSource(strings = {"flag", "variable", "''", "~", "[]"})
  void emptyValues_acceptedByEtcd_areAccepted(String notation) throws Exception {
    List<String> names =
        new ArrayList<>(
            Settings.table().all().stream()
                .filter(setting -> !Settings.isKvorumSpecific(setting))
                .filter(setting -> canBeEmpty(setting, notation))
                .map(Setting::name)
                .toList());
    names.addAll(programSettings(notation));
    names.removeAll(REQUIRED);
    if (notation.equals("flag")) {
      names.remove("host-whitelist"); // etcd would reject every health check
      names.removeIf(name ->
          name.matches(
              "name|(data|wal)-dir|config-file|initial-cluster|discovery-(endpoints|srv)"));
    }
    if (isFile(notation)) {
      for (String section : List.of("client-transport-security", "peer-transport-security")) {
        TLS_KEYS.forEach(key -> names.add(section + "/" + key));
      }
    }
    int cases = names.size();
    names.removeAll(rejected(ServerKind.ETCD, notation, names));
    System.out.printf("%s: etcd accepts %d of %d cases%n", notation, names.size(), cases);

    assertThat(names).isNotEmpty();
    assertThat(rejected(ServerKind.KVORUM, notation, names)).as(notation).isEmpty();
  }

  /// Skips the cases that fail for their type alone, which would make the bisection slow.
  private static boolean canBeEmpty(Setting<?> setting, String notation) {
    boolean isText =
        setting.syntax() == Setting.Syntax.TEXT || setting.syntax() == Setting.Syntax.URLS;
    return switch (notation) {
      case "flag" -> isText && !Settings.isRemovedFromEtcd(setting);
      case "''" -> isText;
      case "[]" -> isText && setting.name().matches(".*(outputs|suites|endpoints|-allowed-.*)");
      default -> true;
    };
  }

  /// The same selection among the program's own settings, which are not on the class path.
  private static List<String> programSettings(String notation) {
    List<String> texts =
        List.of(
            "config-file",
            "logger",
            "log-outputs",
            "log-level",
            "log-format",
            "log-rotation-config-json");
    return switch (notation) {
      case "flag", "''" -> texts;
      case "[]" -> List.of("log-outputs");
      default ->
          Stream.concat(texts.stream(), Stream.of("version", "enable-log-rotation")).toList();
    };
  }

  private static boolean isFile(String notation) {
    return !notation.equals("flag") && !notation.equals("variable");
  }

  /// Bisects, so that one start covers many settings.
  private List<String> rejected(ServerKind kind, String notation, List<String> names)
      throws IOException {
    if (serves(kind, notation, names)) {
      return List.of();
    }
    if (names.size() == 1) {
      return List.copyOf(names);
    }
    int half = names.size() / 2;
    List<String> rejected = new ArrayList<>(rejected(kind, notation, names.subList(0, half)));
    rejected.addAll(rejected(kind, notation, names.subList(half, names.size())));
    return List.copyOf(rejected);
  }

  private boolean serves(ServerKind kind, String notation, List<String> names) throws IOException {
    Path home = Files.createTempDirectory(directory, kind.name());
    int port = loopbackPort();
    Map<String, String> settings = new TreeMap<>();
    settings.put("listen-client-urls", "http://127.0.0.1:" + port);
    settings.put("advertise-client-urls", "http://127.0.0.1:" + port);
    settings.put("listen-peer-urls", "http://127.0.0.1:" + loopbackPort());
    settings.put("heartbeat-interval", "10");
    settings.put("election-timeout", "500");

    names.forEach(name -> settings.put(name, isFile(notation) ? notation : ""));
    List<String> flags = new ArrayList<>();
    Map<String, String> environment = new TreeMap<>();
    switch (notation) {
      case "flag" -> settings.forEach((name, value) -> flags.add("--" + name + "=" + value));
      case "variable" ->
          settings.forEach((name, value) ->
              environment.put(
                  "ETCD_" + name.toUpperCase(Locale.ROOT).replaceAll("\\W", "_"), value));
      default ->
          flags.add("--config-file=" + Files.write(home.resolve("member.yaml"), toYaml(settings)));
    }
    List<String> command = new ArrayList<>(List.of("env", "-C", home.toString()));
    command.addAll(kind.command());
    try (ServerProcess server = ServerProcess.spawn(command, home, environment, port, flags)) {
      Polling.await(kind + " serves or exits with " + names)
          .until(() -> !server.isAlive() || server.isHealthy());
      boolean isServing = server.isAlive();
      server.kill();
      return isServing;
    } finally {
      Directories.delete(home);
    }
  }

  private static List<String> toYaml(Map<String, String> sortedSettings) {
    List<String> lines = new ArrayList<>();
    sortedSettings.forEach((name, value) -> {
      String[] path = name.split("/", 2);
      if (path.length == 2 && !lines.contains(path[0] + ":")) {
        lines.add(path[0] + ":");
      }
      lines.add((path.length == 2 ? "  " + path[1] : name) + ": " + value);
    });
    return lines;
  }
}
