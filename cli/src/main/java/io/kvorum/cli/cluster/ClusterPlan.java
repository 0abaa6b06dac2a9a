package io.kvorum.cli.cluster;

import static java.util.stream.Collectors.joining;

import io.kvorum.admin.AdminFeature;
import io.kvorum.cli.config.CommandLine;
import io.kvorum.cli.config.ServerFlags;
import io.kvorum.cli.output.Suggestions;
import io.kvorum.server.config.SecuritySettings;
import io.kvorum.server.config.Setting;
import io.kvorum.server.config.SettingValues;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The members of a local cluster, and the flags that each one is started with.
///
/// @param serverFlags the flags that the user has given for all members
/// @param hasConsole whether those flags leave the web console enabled
record ClusterPlan(
    List<Member> members, Path directory, List<String> serverFlags, boolean hasConsole) {
  static final int MAX_SIZE = 5;
  static final int BASE_PORT_STEP = 10;
  private static final int MAX_PORT = 65_535;

  /// The default client ports. The first is etcd's, so that clients need no `--endpoints`.
  private static final List<Integer> DEFAULT_PORTS = List.of(2379, 22379, 32379, 42379, 52379);

  ClusterPlan {
    members = List.copyOf(members);
    serverFlags = List.copyOf(serverFlags);
  }

  /// A member's name and its addresses on the loopback interface.
  record Member(String name, int clientPort, String clientScheme, String peerScheme) {
    String clientUrl() {
      return clientScheme + "://127.0.0.1:" + clientPort;
    }

    String peerUrl() {
      return peerScheme + "://127.0.0.1:" + (clientPort + 1);
    }
  }

  /// Returns the members `n1`, `n2`, and so on, one for each of the client ports.
  static List<Member> membersAt(List<Integer> ports, String clientScheme, String peerScheme) {
    return IntStream.range(0, ports.size())
        .mapToObj(i -> new Member(memberName(i), ports.get(i), clientScheme, peerScheme))
        .toList();
  }

  static String memberName(int index) {
    return "n" + (index + 1);
  }

  static List<Integer> defaultPorts(int size) {
    return DEFAULT_PORTS.subList(0, size);
  }

  static List<Integer> portsFrom(int basePort, int size) {
    return IntStream.range(0, size).mapToObj(i -> basePort + BASE_PORT_STEP * i).toList();
  }

  /// Parses `N [flags]`. Every argument other than `--data-dir` and `--base-port` is left to the
  /// members. Flags have the server's syntax: one or two dashes, and `=` or a space before a value.
  static ClusterPlan parse(List<String> arguments) throws UsageException {
    Deque<String> remaining = new ArrayDeque<>(arguments);
    int size =
        parseNumber(remaining.isEmpty() ? "" : remaining.remove(), MAX_SIZE)
            .orElseThrow(() ->
                new UsageException("the first argument must be the number of members, 1 to 5"));
    List<Integer> ports = defaultPorts(size);
    Path directory = Path.of("kvorum-cluster");
    List<String> serverFlags = new ArrayList<>();
    while (!remaining.isEmpty()) {
      String argument = remaining.remove();
      String name = flagName(argument);
      switch (name) {
        case "data-dir" -> directory = Path.of(takeValue(argument, remaining));
        case "base-port" ->
            ports = portsFrom(parseBasePort(takeValue(argument, remaining), size), size);
        case "" -> serverFlags.add(argument); // the server's parser reports it
        default -> serverFlags.addAll(takeServerFlag(argument, remaining));
      }
    }
    ClusterPlan plan =
        new ClusterPlan(membersAt(ports, "http", "http"), directory, serverFlags, true);
    if (serverFlags.isEmpty()) {
      return plan; // loading the server's settings would only delay the start
    }
    SettingValues settings = plan.parseServerFlags();
    return new ClusterPlan(
        membersAt(
            ports,
            scheme(
                settings.get(SecuritySettings.CERT_FILE).isPresent()
                    || settings.get(SecuritySettings.AUTO_TLS)),
            scheme(
                settings.get(SecuritySettings.PEER_CERT_FILE).isPresent()
                    || settings.get(SecuritySettings.PEER_AUTO_TLS))),
        directory,
        serverFlags,
        AdminFeature.hasConsole(settings));
  }

  /// A member ignores its certificate on an `http` URL.
  private static String scheme(boolean hasCertificate) {
    return hasCertificate ? "https" : "http";
  }

  /// Returns the arguments of `kvorum server` for one member.
  List<String> flagsOf(Member member) {
    String initialCluster =
        members.stream().map(it -> it.name() + "=" + it.peerUrl()).collect(joining(","));
    List<String> flags =
        new ArrayList<>(
            List.of(
                "--name=" + member.name(),
                "--data-dir=" + directory.resolve(member.name()),
                "--listen-client-urls=" + member.clientUrl(),
                "--advertise-client-urls=" + member.clientUrl(),
                "--listen-peer-urls=" + member.peerUrl(),
                "--initial-advertise-peer-urls=" + member.peerUrl(),
                "--initial-cluster=" + initialCluster,
                "--initial-cluster-token=kvorum-cluster",
                "--initial-cluster-state=new",
                "--log-format=console"));
    flags.addAll(serverFlags); // the last value wins, so the user can choose another log format
    return flags;
  }

  /// Returns a server flag, followed by its value if that is a separate argument.
  private static List<String> takeServerFlag(String flag, Deque<String> remaining)
      throws UsageException {
    String name = flagName(flag);
    Optional<String> reason = whyReserved(name);
    if (reason.isPresent()) {
      throw new UsageException("--" + name + " cannot be used here: " + reason.get());
    }
    Setting<?> setting = ServerFlags.find(name).orElseThrow(() -> undefinedFlag(name));
    return flag.contains("=") || setting.syntax() == Setting.Syntax.BOOL
        ? List.of(flag)
        : List.of(flag, takeNextValue(flag, remaining));
  }

  private static UsageException undefinedFlag(String name) {
    List<String> flags =
        Stream.concat(Stream.of("--base-port"), ServerFlags.names().stream()).toList();
    return new UsageException(
        "flag provided but not defined: -"
            + name
            + Suggestions.didYouMean(name, flags).map("\n"::concat).orElse(""));
  }

  /// Explains why a server flag cannot be passed to all members, or returns empty if it can.
  private static Optional<String> whyReserved(String name) {
    return switch (name) {
      case "name" -> Optional.of("the members are named n1, n2, and so on");
      case "listen-client-urls",
          "advertise-client-urls",
          "listen-peer-urls",
          "initial-advertise-peer-urls" ->
          Optional.of("each member gets its own URLs; choose their ports with --base-port");
      case "listen-client-http-urls", "listen-metrics-urls" ->
          Optional.of("the members cannot share a port; each serves HTTP on its client port");
      case "wal-dir", "audit-log", "bootstrap-marker" ->
          Optional.of("the members cannot share that path; start each one with 'kvorum server'");
      case "log-outputs" -> Optional.of("this command prints the logs; redirect its output");
      case "initial-cluster", "initial-cluster-state", "initial-cluster-token", "join" ->
          Optional.of("the members form a cluster with each other");
      case "force-new-cluster" -> Optional.of("each member would become a cluster of its own");
      case "config-file" -> Optional.of("the file would replace each member's name and URLs");
      default -> Optional.empty();
    };
  }

  /// Runs the server's parser, so that a mistake is reported once instead of by every member.
  private SettingValues parseServerFlags() throws UsageException {
    return switch (ServerFlags.parse(flagsOf(members.getFirst()), Map.of(), Optional::empty)) {
      case CommandLine.Run run -> run.settings();
      case CommandLine.Print print ->
          // The synopsis that follows the message describes `kvorum server`, so it is left out.
          throw new UsageException(
              print.exitCode() == 0
                  ? "--version cannot be used here: run 'kvorum --version'"
                  : print.standardError().split("\nUsage:", 2)[0].strip());
      case CommandLine.Fail fail ->
          throw new UsageException(
              fail.reason().fields().stream()
                  .map(field -> ": " + field.value())
                  .collect(joining("", fail.reason().message(), "")));
    };
  }

  /// Returns the name in `--name`, `-name`, or `--name=value`, and "" for any other argument.
  private static String flagName(String argument) {
    return argument.startsWith("-")
        ? argument.substring(argument.startsWith("--") ? 2 : 1).split("=", 2)[0]
        : "";
  }

  private static String takeValue(String flag, Deque<String> remaining) throws UsageException {
    int equalsIndex = flag.indexOf('=');
    String value =
        equalsIndex >= 0 ? flag.substring(equalsIndex + 1) : takeNextValue(flag, remaining);
    if (value.isEmpty()) {
      throw missingValue(flag);
    }
    return value;
  }

  /// Unlike the server, which follows etcd, this does not accept another flag as the value. A
  /// negative number is a value, and so is anything after `=`.
  private static String takeNextValue(String flag, Deque<String> remaining) throws UsageException {
    String value = remaining.poll();
    if (value == null || value.matches("--?[a-zA-Z].*")) {
      throw missingValue(flag);
    }
    return value;
  }

  private static UsageException missingValue(String flag) {
    return new UsageException("--" + flagName(flag) + " needs a value");
  }

  private static int parseBasePort(String text, int size) throws UsageException {
    int max = MAX_PORT - 1 - BASE_PORT_STEP * (size - 1); // leaves room for the last peer port
    return parseNumber(text, max)
        .orElseThrow(() -> new UsageException("--base-port must be a number from 1 to " + max));
  }

  /// Returns the number in `text`, if it is from 1 to `max`.
  private static OptionalInt parseNumber(String text, int max) {
    try {
      int number = Integer.parseInt(text);
      return number >= 1 && number <= max ? OptionalInt.of(number) : OptionalInt.empty();
    } catch (NumberFormatException _) {
      return OptionalInt.empty();
    }
  }
}
