package io.kvorum.cli.config;

import io.kvorum.cli.logging.LogConfig;
import io.kvorum.common.ErrorMessages;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;

/// Loads the server configuration from command-line flags and environment variables, or exclusively
/// from a configuration file if one is specified.
public final class ServerFlags {
  private static final FlagTable TABLE = FlagTable.SERVER;
  private static final List<String> UNSUPPORTED_SUBCOMMANDS = List.of("gateway", "grpc-proxy");

  /// The JVM substitutes this character for bytes that are invalid in the locale's encoding.
  private static final char REPLACEMENT_CHAR = '\uFFFD';

  /// An address reserved for documentation. Connecting a UDP socket to it sends no packets.
  private static final byte[] PROBE_ADDRESS = {(byte) 192, 0, 2, 1};

  private ServerFlags() {}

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
      if (TABLE.find(name).filter(Flag::isSecret).isEmpty()) {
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
              + " in the current locale's encoding; start with LC_ALL=C.UTF-8\n";
      return new CommandLine.Print("", message, 1);
    }
    return switch (GoFlagParser.parse(arguments, TABLE)) {
      case GoFlagParser.Result.HelpRequested helpRequested ->
          new CommandLine.Print(Usage.formatFlags(TABLE), Usage.SYNOPSIS, 0);
      case GoFlagParser.Result.UsageError(var message) ->
          new CommandLine.Print("", message + "\n" + Usage.SYNOPSIS, 2);
      case GoFlagParser.Result.UnexpectedArgument(var argument) ->
          new CommandLine.Print("", "\"" + argument + "\" is not a valid flag\n", 1);
      case GoFlagParser.Result.Parsed(var values) ->
          Flag.Kind.parseBool(values.getOrDefault("version", "false")).orElse(false)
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
        .filter(variable -> Environment.isSetting(variable.getKey(), TABLE))
        .filter(variable -> variable.getValue().indexOf(REPLACEMENT_CHAR) >= 0)
        .map(Map.Entry::getKey)
        .findFirst();
  }

  private static String reportedVersion(Map<String, String> values) {
    String flag = "kvorum-etcd-version";
    return values.getOrDefault(flag, TABLE.find(flag).orElseThrow().defaultValue());
  }

  private static CommandLine buildConfig(
      Map<String, String> values,
      Map<String, String> environment,
      Supplier<Optional<String>> defaultHost) {
    List<Notice> notices = new ArrayList<>();
    LogConfig logging = LogConfig.defaults();
    try {
      FlagValues flagValues = loadFlagValues(values, environment, notices);
      logging = LoggingConfigParser.parse(flagValues);
      Optional<String> host =
          flagValues.isSet("initial-advertise-peer-urls") ? Optional.empty() : defaultHost.get();
      return new CommandLine.Run(
          new BuilderConfigurer(flagValues, notices).build(host), logging, notices);
    } catch (IllegalArgumentException e) {
      // The builder has rejected a value, or a socket path is not a valid URI.
      return new CommandLine.Fail(logging, notices, Notice.invalidFlags(ErrorMessages.of(e)));
    } catch (InvalidFlagException configException) {
      return new CommandLine.Fail(logging, notices, configException.notice());
    }
  }

  private static FlagValues loadFlagValues(
      Map<String, String> values, Map<String, String> environment, List<Notice> notices)
      throws InvalidFlagException {
    Map<String, String> merged = new TreeMap<>(values);
    String file =
        values.getOrDefault("config-file", environment.getOrDefault("ETCD_CONFIG_FILE", ""));
    if (file.isEmpty()) {
      merged.putAll(Environment.read(environment, TABLE, values, notices));
      return FlagValues.of(merged, TABLE, notices);
    }
    notices.add(
        Notice.info(
            "loaded server configuration, other configuration command line flags and environment"
                + " variables will be ignored if provided",
            Notice.field("path", file)));
    return ConfigFile.read(FlagValues.toPath("config-file", file), TABLE, notices);
  }
}
