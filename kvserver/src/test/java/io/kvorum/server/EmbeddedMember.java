package io.kvorum.server;

import io.kvorum.server.config.CommandLine;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.ServerFlags;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/// A member that runs in the process of the test: its name, data directory and ports. `halts`
/// collects the exit codes with which it would have ended a process of its own.
record EmbeddedMember(String name, Path data, int clientPort, int peerPort, List<Integer> halts) {
  static EmbeddedMember in(Path directory, String name) throws IOException {
    return new EmbeddedMember(
        name, directory.resolve(name), Ports.free(), Ports.free(), new CopyOnWriteArrayList<>());
  }

  /// Starts the member in a cluster with these founders.
  ///
  /// @param flags beside those that every member here has, and instead of them if they are the same
  Member start(List<EmbeddedMember> founders, String... flags) throws StartFailure {
    return Member.start(config(founders, flags), _ -> halts.add(1), () -> halts.add(0));
  }

  MemberConfig config(List<EmbeddedMember> founders, String... more) {
    List<String> initial = new ArrayList<>();
    founders.forEach(founder -> initial.add(founder.name + "=" + url(founder.peerPort)));
    List<String> flags =
        new ArrayList<>(
            List.of(
                "--name=" + name,
                "--data-dir=" + data,
                "--listen-client-urls=" + url(clientPort),
                "--advertise-client-urls=" + url(clientPort),
                "--listen-peer-urls=" + url(peerPort),
                "--initial-advertise-peer-urls=" + url(peerPort),
                "--initial-cluster=" + String.join(",", initial),
                "--heartbeat-interval=20",
                "--election-timeout=200",
                "--unsafe-no-fsync"));
    flags.addAll(List.of(more));
    return ((CommandLine.Run) ServerFlags.parse(flags, Map.of(), Optional::empty)).config();
  }

  String peerUrl() {
    return url(peerPort);
  }

  private static String url(int port) {
    return "http://127.0.0.1:" + port;
  }
}
