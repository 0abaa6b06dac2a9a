package io.kvorum.cli.server;

import io.kvorum.cli.config.CommandLine;
import io.kvorum.cli.config.ServerFlags;
import io.kvorum.cli.features.Features;
import io.kvorum.cli.snapshot.SnapshotCommand;
import io.kvorum.cli.warmup.ScratchWarmUp;
import io.kvorum.common.PortReservations;
import io.kvorum.server.KvorumServer;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The training run that populates the JVM's startup cache when Kvorum is installed. It bootstraps
/// a cluster in the given directory, runs a [ScratchWarmUp], and serves [TrainingLoad]. It then
/// restores a backup, starts a learner, and sends it a snapshot. The JVM records the loaded classes
/// and the hot methods.
///
/// The only argument is the directory. Variables such as `ETCD_NAME` are ignored, because they
/// configure the host's real member.
public final class StartupTraining {
  private static final File DEV_NULL = new File("/dev/null");
  private static final int CATCH_UP_ENTRIES = 10; // small enough that the learner needs a snapshot

  private StartupTraining() {}

  public static void main(String[] args) throws Exception {
    Thread.currentThread().setUncaughtExceptionHandler(FatalErrorHandler.forProcess());
    Path directory = Path.of(args[0]);
    MemberSpec first = MemberSpec.create(directory, "first");
    String httpsUrl = "https://127.0.0.1:" + PortReservations.loopbackPort();
    List<String> flags = new ArrayList<>(first.flags("new", first.initialClusterEntry()));
    flags.add("--listen-client-urls=" + first.url() + "," + httpsUrl);
    flags.add("--auto-tls");
    ServerCommand.start(flags.toArray(String[]::new), Map.of());
    var _ = ServerFlags.defaultHost(); // also called when a member is started without flags
    ScratchWarmUp.train(directory.resolve("warm-up"));
    Path backup = directory.resolve("backup.db");
    MemberSpec second = MemberSpec.create(directory, "second");
    run(TrainingLoad.command(first.url(), httpsUrl, backup, second.peerUrl()));
    restore(backup, directory);
    String members = first.initialClusterEntry() + "," + second.initialClusterEntry();
    start(second.flags("existing", members)).close();
    System.exit(0);
  }

  private static void run(List<String> clientCommand) throws IOException, InterruptedException {
    ProcessBuilder builder = new ProcessBuilder(clientCommand).inheritIO().redirectInput(DEV_NULL);
    if (builder.start().waitFor() != 0) {
      throw new IllegalStateException("command failed: " + clientCommand);
    }
  }

  private static void restore(Path backup, Path directory) {
    String target = directory.resolve("restored").toString();
    int status = SnapshotCommand.run(List.of("restore", backup.toString(), "--data-dir=" + target));
    if (status != 0) {
      throw new IllegalStateException("the backup could not be restored");
    }
  }

  /// A member's name, data directory and URLs.
  private record MemberSpec(String name, Path data, String url, String peerUrl) {
    static MemberSpec create(Path directory, String name) throws IOException {
      return new MemberSpec(
          name,
          directory.resolve(name),
          "http://127.0.0.1:" + PortReservations.loopbackPort(),
          "http://127.0.0.1:" + PortReservations.loopbackPort());
    }

    String initialClusterEntry() {
      return name + "=" + peerUrl;
    }

    List<String> flags(String state, String initialCluster) {
      return List.of(
          "--name=" + name,
          "--data-dir=" + data,
          "--listen-client-urls=" + url,
          "--advertise-client-urls=" + url,
          "--listen-peer-urls=" + peerUrl,
          "--initial-advertise-peer-urls=" + peerUrl,
          "--initial-cluster=" + initialCluster,
          "--initial-cluster-state=" + state,
          "--snapshot-catchup-entries=" + CATCH_UP_ENTRIES);
    }
  }

  private static KvorumServer start(List<String> flags) throws Exception {
    if (ServerFlags.parse(flags, Map.of(), Optional::empty) instanceof CommandLine.Run run) {
      return KvorumServer.builder(run.settings())
          .features(Features.ALL)
          .onFailure(FatalErrorHandler.forProcess()::stop)
          .start();
    }
    throw new IllegalStateException("invalid flags: " + flags);
  }
}
