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
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Loads the server configuration from command-line flags and environment variables, or exclusively
/// from a configuration file if one is specified.
public final class ServerFlags {

  private static final List<String> UNSUPPORTED_SUBCOMMANDS = List.of("gateway", "grpc-proxy");

  /// The JVM substitutes this character for bytes that are invalid in the locale's encoding.
  private static final char REPLACEMENT_CHAR = '\uFFFD';

  /// An address reserved for documentation. Connecting a UDP socket to it sends no packets.
  private static final byte[] PROBE_ADDRESS = {(byte) 192, 0, 2, 1};

  /// As in etcd, an empty value of these lists is one empty item, and not the default.
  private static final List<String> EMPTY_IS_A_VALUE = List.of("host-whitelist", "log-outputs");

  private static final Pattern QUOTE = Pattern.compile("[\"'\\p{Pi}\\p{Pf}]");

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
    List<Doubt> doubts = new ArrayList<>();
    SettingValues settings =
        file.isEmpty()
            ? readFlags(values, environment, doubts, notices)
            : readFile(file, values, environment, doubts, notices);
    doubts.addAll(findQuoted(settings, notices));
    Doubt.check(doubts, settings);
    return settings;
  }

  private static SettingValues readFlags(
      Map<String, String> flags,
      Map<String, String> environment,
      List<Doubt> doubts,
      List<Notice> notices)
      throws InvalidFlagException {
    SettingValues settings = new SettingValues(ProgramSettings.TABLE);
    flags.forEach((name, value) -> {
      if (!value.isEmpty()) {
        settings.set(name, value);
        Doubt.ofFormerName(name, "--" + name).ifPresent(doubts::add);
      } else if (EMPTY_IS_A_VALUE.contains(name)) {
        settings.set(name, List.of(""));
      } else { // typically, a script's variable is unset
        settings.set(name, value);
        notices.add(Notice.warn("flag has an empty value", Notice.field("flag", name)));
        doubts.add(
            new Doubt(
                "the empty --" + name,
                find(name).orElseThrow(),
                Optional.empty(),
                "give it a value, or remove it"));
      }
    });
    Environment.read(environment, flags, notices).forEach(settings::set);
    // Scripts pass their own variables to flags, as in `--data-dir=$ETCD_DATADIR/n1`.
    Environment.findUnrecognized(environment, notices).stream()
        .filter(doubt -> !flags.containsKey(doubt.setting().name()))
        .forEach(doubts::add);
    return settings;
  }

  /// As in etcd, the file replaces all flags and variables.
  private static SettingValues readFile(
      String file,
      Map<String, String> flags,
      Map<String, String> environment,
      List<Doubt> doubts,
      List<Notice> notices)
      throws InvalidFlagException {
    notices.add(
        Notice.info(
            "loaded server configuration, other configuration command line flags and environment"
                + " variables will be ignored if provided",
            Notice.field("path", file)));
    SettingValues settings =
        ConfigFile.read(SettingValues.toPath("config-file", file).orElseThrow(), doubts, notices)
            .set(ProgramSettings.CONFIG_FILE.name(), file);
    flags.forEach((name, value) ->
        replaced("--" + name, find(name).orElseThrow(), value, notices).ifPresent(doubts::add));
    List<Doubt> variables = new ArrayList<>(Environment.findUnrecognized(environment, notices));
    Environment.flagsByVariable()
        .forEach((name, flag) ->
            replaced(name, flag, environment.getOrDefault(name, ""), notices)
                .ifPresent(variables::add));
    // Images and unit files export defaults, such as a data directory, for the file to override.
    variables.stream().filter(doubt -> settings.hasDefault(doubt.setting())).forEach(doubts::add);
    return settings;
  }

  /// Reports a flag or variable that the configuration file replaces.
  private static Optional<Doubt> replaced(
      String name, Setting<?> flag, String value, List<Notice> notices) {
    if (value.isEmpty() || flag.equals(ProgramSettings.CONFIG_FILE)) {
      return Optional.empty();
    }
    notices.add(
        Notice.warn(
            "ignoring setting outside the configuration file", Notice.field("setting", name)));
    String remedy =
        "a configuration file replaces all flags and environment variables, so put the same value"
            + " in the file, or remove it outside the file";
    return Optional.of(
        Doubt.ofFormerName(flag.name(), name)
            .orElse(new Doubt(name, flag, Optional.of(value), remedy)));
  }

  /// Reports the values whose quotes nothing has removed, as happens with Docker's `--env-file`.
  private static List<Doubt> findQuoted(SettingValues settings, List<Notice> notices) {
    List<Doubt> doubts = new ArrayList<>();
    for (Setting<?> flag : ProgramSettings.TABLE.all()) {
      Matcher quotes = QUOTE.matcher(settings.text(flag).orElse(""));
      if (quotes.lookingAt()) {
        notices.add(Notice.warn("value begins with a quote", Notice.field("flag", flag.name())));
        doubts.add(
            new Doubt(
                "the quotes in the value of " + flag.name(),
                flag,
                Optional.of(quotes.replaceAll("")),
                "they would be taken literally, so remove them"));
      }
    }
    return doubts;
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
