package io.kvorum.chain;

import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/// Runs each server and command as a process. The components are the starts of the command lines.
record ProcessProgram(List<String> server, List<String> snapshot, List<String> ctl)
    implements Program {

  /// Returns this build, as it is packaged.
  static ProcessProgram kvorum() throws IOException {
    return new ProcessProgram(
        ServerKind.KVORUM.command(), ServerKind.snapshotCommand(), ServerKind.ctlCommand());
  }

  /// Returns the latest released build, which `e2e/src/test/releases/build` must have built.
  static ProcessProgram latestRelease() throws IOException {
    String commit =
        Files.readAllLines(Chain.RELEASES.resolve("commits")).getLast().split(" ", 2)[0];
    Path launcher =
        Path.of(System.getProperty("kvorum.root", "."), "target/released", commit, "kvorum");
    Assumptions.assumeTrue(Files.exists(launcher), "requires e2e/src/test/releases/build");
    return new ProcessProgram(
        Chain.strings(launcher, "server"),
        Chain.strings(launcher, "snapshot"),
        Chain.strings(launcher, "ctl"));
  }

  /// Returns the reference etcd, with a short election timeout. It only runs as a single member,
  /// which waits for that long before it elects itself.
  static ProcessProgram etcd() {
    return new ProcessProgram(
        List.of(
            OptionalProgram.ETCD.require().toString(),
            "--heartbeat-interval=10",
            "--election-timeout=100"),
        List.of(OptionalProgram.ETCDUTL.require().toString(), "snapshot"),
        List.of(OptionalProgram.ETCDCTL.require().toString()));
  }

  @Override
  public Server start(Member member) throws IOException {
    ServerProcess process =
        ServerProcess.spawn(
            server, member.directory(), Map.of(), member.clientPort(), member.flags());
    process.awaitHealthy();
    return new Server() {
      @Override
      public void stop() {
        var _ = process.terminate();
      }

      @Override
      public void kill() {
        process.close();
      }
    };
  }

  @Override
  public void snapshot(List<String> arguments) throws IOException {
    Processes.run(Stream.concat(snapshot.stream(), arguments.stream()).toList());
  }

  @Override
  public void ctl(List<String> arguments) throws IOException {
    Processes.run(Stream.concat(ctl.stream(), arguments.stream()).toList());
  }
}
