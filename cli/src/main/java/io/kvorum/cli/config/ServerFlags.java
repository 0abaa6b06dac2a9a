package io.kvorum.cli.config;

import io.kvorum.cli.logging.LogConfig;
import io.kvorum.invariant.ErrorMessages;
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

/// Loads the server configuration from command-line flags and `ETCD_*` variables, or exclusively
/// from a configuration file if one is specified.
public final class ServerFlags {
  private static final FlagTable TABLE = FlagTable.SERVER;
  private static final List<String> OTHER_PROGRAMS = List.of("gateway", "grpc-proxy");

  /// The JVM substitutes this character for bytes that are invalid in the locale's encoding.
  private static final char UNREADABLE = '\uFFFD';

  /// An address reserved for documentation. Connecting a UDP socket to it sends no packets.
  private static final byte[] SOMEWHERE = {(byte) 192, 0, 2, 1};

  private ServerFlags() {}

  /// Returns the local address of the default route.
  public static Optional<String> defaultHost() {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.connect(new InetSocketAddress(InetAddress.getByAddress(SOMEWHERE), 9));
      InetAddress local = socket.getLocalAddress();
      return local.isAnyLocalAddress() || local.isLoopbackAddress()
          ? Optional.empty()
          : Optional.of(local.getHostAddress());
    } catch (IOException e) {
      return Optional.empty(); // no default route, so keep `localhost`
    }
  }

  /// Returns the arguments with secrets redacted, for logging.
  public static List<String> withoutSecrets(List<String> arguments) {
    List<String> shown = new ArrayList<>(arguments);
    for (int i = 0; i < shown.size(); i++) {
      String word = shown.get(i);
      String name = word.replaceFirst("(?s)^--?([^=]*).*", "$1");
      if (TABLE.find(name).filter(Flag::isSecret).isEmpty()) {
        continue;
      }
      int equals = word.indexOf('=');
      if (equals >= 0) {
        shown.set(i, word.substring(0, equals) + "=***");
      } else if (i + 1 < shown.size()) {
        shown.set(i + 1, "***");
      }
    }
    return shown;
  }

  /// Parses the arguments and environment, and the configuration file if one is specified.
  ///
  /// @param defaultHost supplies the local address of the default route and is called at most once;
  ///   see [#defaultHost()]
  public static CommandLine parse(
      List<String> arguments,
      Map<String, String> environment,
      Supplier<Optional<String>> defaultHost) {
    if (!arguments.isEmpty() && OTHER_PROGRAMS.contains(arguments.getFirst())) {
      String message = "\"" + arguments.getFirst() + "\" is not supported yet\n";
      return new CommandLine.Print("", message, 1);
    }
    Optional<String> unreadable = unreadable(arguments, environment);
    if (unreadable.isPresent()) {
      String message =
          "cannot read "
              + unreadable.get()
              + " in the encoding of this locale: start with LC_ALL=C.UTF-8\n";
      return new CommandLine.Print("", message, 1);
    }
    return switch (GoFlagSyntax.parse(arguments, TABLE)) {
      case GoFlagSyntax.Outcome.HelpAsked helpAsked ->
          new CommandLine.Print(Usage.flags(TABLE), Usage.LINE, 0);
      case GoFlagSyntax.Outcome.Unusable(var message) ->
          new CommandLine.Print("", message + "\n" + Usage.LINE, 2);
      case GoFlagSyntax.Outcome.Leftover(var word) ->
          new CommandLine.Print("", "\"" + word + "\" is not a valid flag\n", 1);
      case GoFlagSyntax.Outcome.Given(var texts) ->
          Flag.Kind.parseBool(texts.getOrDefault("version", "false")).orElse(false)
              ? new CommandLine.Print(Usage.version(reportedVersion(texts)), "", 0)
              : assemble(texts, environment, defaultHost);
    };
  }

  /// Returns the name of the first flag or variable whose value could not be decoded. The value is
  /// not returned because it could be a password.
  private static Optional<String> unreadable(
      List<String> arguments, Map<String, String> environment) {
    String flag = "the arguments";
    for (String argument : arguments) {
      if (argument.startsWith("-")) {
        flag = argument.split("=", 2)[0];
      }
      if (argument.indexOf(UNREADABLE) >= 0) {
        return Optional.of(flag);
      }
    }
    return environment.entrySet().stream()
        .filter(variable -> variable.getKey().startsWith("ETCD_"))
        .filter(variable -> variable.getValue().indexOf(UNREADABLE) >= 0)
        .map(Map.Entry::getKey)
        .findFirst();
  }

  private static String reportedVersion(Map<String, String> texts) {
    String flag = "kvorum-etcd-version";
    return texts.getOrDefault(flag, TABLE.find(flag).orElseThrow().initial());
  }

  private static CommandLine assemble(
      Map<String, String> texts,
      Map<String, String> environment,
      Supplier<Optional<String>> defaultHost) {
    List<Notice> notices = new ArrayList<>();
    LogConfig logging = LogConfig.defaults();
    try {
      Settings settings = settings(texts, environment, notices);
      logging = LogRules.read(settings);
      Optional<String> host =
          settings.isGiven("initial-advertise-peer-urls") ? Optional.empty() : defaultHost.get();
      return new CommandLine.Run(new BuilderFlags(settings, notices).build(host), logging, notices);
    } catch (IllegalArgumentException e) {
      // The builder has rejected a value, or a socket path is not a valid URI.
      return new CommandLine.Refuse(logging, notices, Notice.invalidFlags(ErrorMessages.of(e)));
    } catch (Refusal refusal) {
      return new CommandLine.Refuse(logging, notices, refusal.notice());
    }
  }

  private static Settings settings(
      Map<String, String> texts, Map<String, String> environment, List<Notice> notices)
      throws Refusal {
    Map<String, String> given = new TreeMap<>(texts);
    String file =
        texts.getOrDefault("config-file", environment.getOrDefault("ETCD_CONFIG_FILE", ""));
    if (file.isEmpty()) {
      given.putAll(Environment.read(environment, TABLE, texts, notices));
      return Settings.of(given, TABLE, notices);
    }
    notices.add(
        Notice.info(
            "loaded server configuration, other configuration command line flags and environment"
                + " variables will be ignored if provided",
            Notice.field("path", file)));
    return Settings.of(ConfigFile.read(Settings.path("config-file", file), TABLE), TABLE, notices);
  }
}
