package io.kvorum.cli.config;

import static io.kvorum.server.config.ClusteringSettings.ADVERTISE_CLIENT_URLS;
import static io.kvorum.server.config.ClusteringSettings.INITIAL_ADVERTISE_PEER_URLS;
import static io.kvorum.server.config.GeneralSettings.LISTEN_CLIENT_URLS;
import static io.kvorum.server.config.GeneralSettings.LISTEN_PEER_URLS;
import static io.kvorum.server.config.GeneralSettings.NAME;

import io.kvorum.cli.logging.LogConfig;
import io.kvorum.common.ErrorMessages;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.config.ConfigException;
import io.kvorum.server.config.KvorumSettings;
import io.kvorum.server.config.Setting;
import io.kvorum.server.config.SettingValues;
import io.kvorum.server.config.Settings;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/// Loads the server configuration from command-line flags and environment variables, or exclusively
/// from a configuration file if one is specified.
public final class ServerFlags {

  private static final List<String> UNSUPPORTED_SUBCOMMANDS = List.of("gateway", "grpc-proxy");

  /// The JVM substitutes this character for bytes that are invalid in the locale's encoding.
  private static final char REPLACEMENT_CHAR = '\uFFFD';

  /// An address reserved for documentation. Connecting a UDP socket to it sends no packets.
  private static final byte[] PROBE_ADDRESS = {(byte) 192, 0, 2, 1};

  private ServerFlags() {}

  /// Returns the flag with this name, which has no leading dashes.
  public static Optional<Setting<?>> find(String name) {
    return ProgramSettings.TABLE.find(name);
  }

  /// Returns the flags that are worth suggesting, each as `--name`.
  public static List<String> names() {
    return ProgramSettings.TABLE.all().stream()
        .filter(flag -> !Settings.isRemovedFromEtcd(flag))
        .map(flag -> "--" + flag.name())
        .toList();
  }

  /// Returns the local address of the default route.
  public static Optional<String> defaultHost() {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.connect(new InetSocketAddress(InetAddress.getByAddress(PROBE_ADDRESS), 9));
      InetAddress local = socket.getLocalAddress();
      return local.isAnyLocalAddress() || local.isLoopbackAddress()
          ? Optional.empty()
          : Optional.of(local.getHostAddress());
    } catch (IOException e) {
      return Optional.empty(); // no default route, so keep `localhost`
    }
  }

  /// Returns the arguments with secrets redacted, for logging.
  public static List<String> redactSecrets(List<String> arguments) {
    List<String> redacted = new ArrayList<>(arguments);
    for (int i = 0; i < redacted.size(); i++) {
      String argument = redacted.get(i);
      String name = argument.replaceFirst("(?s)^--?([^=]*).*", "$1");
      if (ProgramSettings.TABLE.find(name).filter(Setting::isSecret).isEmpty()) {
        continue;
      }
      int equalsIndex = argument.indexOf('=');
      if (equalsIndex >= 0) {
        redacted.set(i, argument.substring(0, equalsIndex) + "=***");
      } else if (i + 1 < redacted.size()) {
        redacted.set(i + 1, "***");
      }
    }
    return redacted;
  }

  /// Parses the arguments and environment, and the configuration file if one is specified.
  ///
  /// @param defaultHost supplies the local address of the default route and is called at most once;
  ///   see [#defaultHost()]
  public static CommandLine parse(
      List<String> arguments,
      Map<String, String> environment,
      Supplier<Optional<String>> defaultHost) {
    if (!arguments.isEmpty() && UNSUPPORTED_SUBCOMMANDS.contains(arguments.getFirst())) {
      String message = "\"" + arguments.getFirst() + "\" is not supported yet\n";
      return new CommandLine.Print("", message, 1);
    }
    Optional<String> undecodable = findUndecodable(arguments, environment);
    if (undecodable.isPresent()) {
      String message =
          "cannot decode "
              + undecodable.get()
              + " in the current locale's encoding; start with LC_ALL=C.UTF-8,"
              + " and use a symbolic link for a path that is not UTF-8\n";
      return new CommandLine.Print("", message, 1);
    }
    return switch (GoFlagParser.parse(arguments)) {
      case GoFlagParser.Result.HelpRequested helpRequested ->
          new CommandLine.Print(Usage.formatFlags(), Usage.SYNOPSIS, 0);
      case GoFlagParser.Result.UsageError(var message) ->
          new CommandLine.Print("", message + "\n" + Usage.SYNOPSIS, 2);
      case GoFlagParser.Result.UnexpectedArgument(var argument) ->
          new CommandLine.Print("", "\"" + argument + "\" is not a valid flag\n", 1);
      case GoFlagParser.Result.Parsed(var values) ->
          Setting.Syntax.parseBool(values.getOrDefault("version", "false")).orElse(false)
              ? new CommandLine.Print(Usage.formatVersion(reportedVersion(values)), "", 0)
              : buildConfig(values, environment, defaultHost);
    };
  }

  /// Returns the name of the first flag or variable whose value could not be decoded. The value is
  /// not returned because it could be a password.
  private static Optional<String> findUndecodable(
      List<String> arguments, Map<String, String> environment) {
    String flag = "the arguments";
    for (String argument : arguments) {
      if (argument.startsWith("-")) {
        flag = argument.split("=", 2)[0];
      }
      if (argument.indexOf(REPLACEMENT_CHAR) >= 0) {
        return Optional.of(flag);
      }
    }
    return environment.entrySet().stream()
        .filter(variable -> Environment.isSetting(variable.getKey()))
        .filter(variable -> variable.getValue().indexOf(REPLACEMENT_CHAR) >= 0)
        .map(Map.Entry::getKey)
        .findFirst();
  }

  private static String reportedVersion(Map<String, String> values) {
    return values.getOrDefault(
        KvorumSettings.ETCD_VERSION.name(), KvorumSettings.ETCD_VERSION.defaultValue());
  }

  private static CommandLine buildConfig(
      Map<String, String> values,
      Map<String, String> environment,
      Supplier<Optional<String>> defaultHost) {
    List<Notice> notices = new ArrayList<>();
    LogConfig logging = LogConfig.defaults();
    try {
      SettingValues settings = loadSettings(values, environment, notices);
      logging = LoggingConfigParser.parse(settings);
      applyProgramDefaults(settings, defaultHost, notices);
      return new CommandLine.Run(settings, logging, notices);
    } catch (ConfigException e) {
      return new CommandLine.Fail(logging, notices, Notice.invalidFlags(ErrorMessages.of(e)));
    } catch (InvalidFlagException configException) {
      return new CommandLine.Fail(logging, notices, configException.notice());
    }
  }

  /// Returns the path of the configuration file, or "" if there is none.
  static String configFile(Map<String, String> values, Map<String, String> environment) {
    String flag = values.getOrDefault("config-file", "");
    return flag.isEmpty() ? environment.getOrDefault("ETCD_CONFIG_FILE", "") : flag;
  }

  private static SettingValues loadSettings(
      Map<String, String> values, Map<String, String> environment, List<Notice> notices)
      throws InvalidFlagException {
    String file = configFile(values, environment);
    if (file.isEmpty()) {
      SettingValues settings = new SettingValues(ProgramSettings.TABLE);
      values.forEach(settings::set);
      for (String name : List.of("host-whitelist", "log-outputs")) {
        if ("".equals(values.get(name))) {
          settings.set(name, List.of("")); // as in etcd, this is not the default
        }
      }
      Environment.read(environment, values, notices).forEach(settings::set);
      checkObsoleteCaFiles(values, environment, settings);
      return settings;
    }
    notices.add(
        Notice.info(
            "loaded server configuration, other configuration command line flags and environment"
                + " variables will be ignored if provided",
            Notice.field("path", file)));
    SettingValues settings =
        ConfigFile.read(SettingValues.toPath("config-file", file).orElseThrow(), notices);
    IgnoredFlags.check(values, environment, settings);
    return settings;
  }

  private static void checkObsoleteCaFiles(
      Map<String, String> flags, Map<String, String> environment, SettingValues settings)
      throws InvalidFlagException {
    for (String name : List.of("ca-file", "peer-ca-file")) {
      String variable = Environment.variableOf(find(name).orElseThrow());
      if (!flags.getOrDefault(name, "").isEmpty()) {
        ObsoleteCaFile.check("--" + name, name.startsWith("peer"), settings);
      }
      if (!environment.getOrDefault(variable, "").isEmpty()) {
        ObsoleteCaFile.check(variable, name.startsWith("peer"), settings);
      }
    }
  }

  /// As in etcd, the program does not derive the advertised URLs from the listen URLs, except that
  /// a member that listens for peers on all interfaces advertises the address of its default route.
  private static void applyProgramDefaults(
      SettingValues settings, Supplier<Optional<String>> defaultHost, List<Notice> notices) {
    if (!settings.isSet(NAME)) {
      notices.add(
          Notice.warn(
              "it isn't recommended to use default name, please set a value for --name. Note that"
                  + " etcd might run into issue when multiple members have the same default name",
              Notice.field("name", settings.get(NAME))));
    }
    if (!settings.isSet(ADVERTISE_CLIENT_URLS)) {
      if (settings.isSet(LISTEN_CLIENT_URLS)) {
        throw new ConfigException(
            "--advertise-client-urls is required when --listen-client-urls is set explicitly");
      }
      settings.set(ADVERTISE_CLIENT_URLS.name(), ADVERTISE_CLIENT_URLS.defaultValue());
    }
    if (!settings.isSet(INITIAL_ADVERTISE_PEER_URLS)) {
      ListenUrl listener = settings.get(LISTEN_PEER_URLS).getFirst();
      Optional<String> host =
          listener.host().equals("0.0.0.0") ? defaultHost.get() : Optional.empty();
      host.ifPresent(it ->
          notices.add(
              Notice.info("detected default host for advertise", Notice.field("host", it))));
      settings.set(
          INITIAL_ADVERTISE_PEER_URLS.name(),
          host.map(it -> "http://" + it + ":" + listener.port())
              .orElse(INITIAL_ADVERTISE_PEER_URLS.defaultValue()));
    }
  }
}
