package io.kvorum.cli.cluster;

import static java.util.stream.Collectors.joining;

import io.kvorum.cli.config.CommandLine;
import io.kvorum.cli.config.ServerFlags;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;

/// The members of a local cluster, and the flags that each one is started with.
///
/// @param serverFlags the flags that the user has given for all members
record ClusterPlan(List<Member> members, Path directory, List<String> serverFlags) {
  private static final int MAX_PORT = 65_535;
  private static final int BASE_PORT_STEP = 10;

  /// The default client ports. The first is etcd's, so that clients need no `--endpoints`.
  private static final List<Integer> DEFAULT_PORTS = List.of(2379, 22379, 32379, 42379, 52379);

  ClusterPlan {
    members = List.copyOf(members);
    serverFlags = List.copyOf(serverFlags);
  }

  /// A member's name and its addresses on the loopback interface.
  record Member(String name, int clientPort) {
    String endpoint() {
      return "127.0.0.1:" + clientPort;
    }

    String clientUrl() {
      return "http://" + endpoint();
    }

    String peerUrl() {
      return "http://127.0.0.1:" + (clientPort + 1);
    }
  }

  /// Parses `N [flags]`. Every argument other than `--data-dir` and `--base-port` is left to the
  /// members. Flags have the server's syntax: one or two dashes, and `=` or a space before a value.
  static ClusterPlan parse(List<String> arguments) throws UsageException {
    Deque<String> remaining = new ArrayDeque<>(arguments);
    int size =
        parseNumber(remaining.isEmpty() ? "" : remaining.remove(), DEFAULT_PORTS.size())
            .orElseThrow(
                () ->
                    new UsageException("the first argument must be the number of members, 1 to 5"));
    List<Integer> ports = DEFAULT_PORTS;
    Path directory = Path.of("kvorum-cluster");
    List<String> serverFlags = new ArrayList<>();
    while (!remaining.isEmpty()) {
      String argument = remaining.remove();
      String name = flagName(argument);
      switch (name) {
        case "data-dir" -> directory = Path.of(takeValue(argument, remaining));
        case "base-port" -> ports = portsFrom(takeValue(argument, remaining), size);
        default -> {
          Optional<String> reason = whyReserved(name);
          if (reason.isPresent()) {
            throw new UsageException("--" + name + " cannot be used here: " + reason.get());
          }
          serverFlags.add(argument);
        }
      }
    }
    List<Member> members = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      members.add(new Member("n" + (i + 1), ports.get(i)));
    }
    ClusterPlan plan = new ClusterPlan(members, directory, serverFlags);
    if (!serverFlags.isEmpty()) { // otherwise, loading the server's settings only delays the start
      plan.checkServerFlags();
    }
    return plan;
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
  private void checkServerFlags() throws UsageException {
    switch (ServerFlags.parse(flagsOf(members.getFirst()), Map.of(), Optional::empty)) {
      case CommandLine.Run _ -> {}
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
    }
  }

  /// Returns the name in `--name`, `-name`, or `--name=value`, and "" for any other argument.
  private static String flagName(String argument) {
    return argument.startsWith("-")
        ? argument.substring(argument.startsWith("--") ? 2 : 1).split("=", 2)[0]
        : "";
  }

  private static String takeValue(String flag, Deque<String> remaining) throws UsageException {
    int equalsIndex = flag.indexOf('=');
    String value = equalsIndex >= 0 ? flag.substring(equalsIndex + 1) : remaining.poll();
    if (value == null || value.isEmpty()) {
      throw new UsageException("--" + flagName(flag) + " needs a value");
    }
    return value;
  }

  private static List<Integer> portsFrom(String basePort, int size) throws UsageException {
    int max = MAX_PORT - 1 - BASE_PORT_STEP * (size - 1); // leaves room for the last peer port
    int first =
        parseNumber(basePort, max)
            .orElseThrow(() -> new UsageException("--base-port must be a number from 1 to " + max));
    return IntStream.range(0, size).mapToObj(i -> first + BASE_PORT_STEP * i).toList();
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
