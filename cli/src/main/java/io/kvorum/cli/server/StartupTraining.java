package io.kvorum.cli.server;

import io.grpc.Channel;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.kvorum.cli.config.CommandLine;
import io.kvorum.cli.config.ServerFlags;
import io.kvorum.cli.snapshot.SnapshotCommand;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.MemberAddRequest;
import io.kvorum.proto.etcd.SnapshotRequest;
import io.kvorum.proto.etcd.SnapshotResponse;
import io.kvorum.server.KvorumServer;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;

/// The training run that populates the JVM's startup cache when the launcher is built. It
/// bootstraps a cluster in the given directory and serves clients for a few seconds, then restores
/// a backup, adds a learner and sends it a snapshot. The JVM records the loaded classes and the hot
/// methods.
///
/// The first argument is the directory. The remaining ones are a client command line, run with
/// `ETCDCTL_ENDPOINTS` set to the first member's address, so that `kvorum ctl` is trained as well.
public final class StartupTraining {
  private static final File DEV_NULL = new File("/dev/null");
  private static final int CATCH_UP_ENTRIES = 10; // small enough that the learner needs a snapshot

  private StartupTraining() {}

  public static void main(String[] args) throws Exception {
    // Otherwise the members would keep running after a failure and hang the build.
    Thread.currentThread().setUncaughtExceptionHandler(FatalErrorHandler.forProcess());
    Path directory = Path.of(args[0]);
    MemberSpec first = MemberSpec.create(directory, "first");
    String httpsUrl = "https://127.0.0.1:" + findFreePort();
    List<String> flags = new ArrayList<>(first.flags("new", first.initialClusterEntry()));
    flags.add("--listen-client-urls=" + first.url() + "," + httpsUrl);
    flags.add("--auto-tls");
    ServerCommand.main(flags.toArray(String[]::new));
    var _ = ServerFlags.defaultHost(); // also called when a member is started without flags
    requestHttpEndpoints(first.url());
    trustAllCertificates();
    requestHttpEndpoints(httpsUrl);
    String authority = URI.create(first.url()).getAuthority();
    run(TrainingLoad.command(authority), authority);
    if (args.length > 1) {
      run(List.of(args).subList(1, args.length), authority);
    }
    ManagedChannel channel =
        Grpc.newChannelBuilder(authority, InsecureChannelCredentials.create()).build();
    restore(backup(channel, directory), directory);
    MemberSpec second = MemberSpec.create(directory, "second");
    MemberAddRequest learner =
        MemberAddRequest.newBuilder().addPeerURLs(second.peerUrl()).setIsLearner(true).build();
    var _ = ClusterGrpc.newBlockingStub(channel).memberAdd(learner);
    try (KvorumServer _ =
        start(
            second.flags(
                "existing", first.initialClusterEntry() + "," + second.initialClusterEntry()))) {
      requestHttpEndpoints(second.url());
    }
    channel.shutdownNow();
    System.exit(0);
  }

  private static void run(List<String> clientCommand, String authority)
      throws IOException, InterruptedException {
    ProcessBuilder builder = new ProcessBuilder(clientCommand).inheritIO().redirectInput(DEV_NULL);
    builder.environment().put("ETCDCTL_ENDPOINTS", authority);
    if (builder.start().waitFor() != 0) {
      throw new IllegalStateException("command failed: " + clientCommand);
    }
  }

  private static Path backup(Channel channel, Path directory) throws IOException {
    Path file = directory.resolve("backup.db");
    try (OutputStream output = Files.newOutputStream(file)) {
      Iterator<SnapshotResponse> chunks =
          MaintenanceGrpc.newBlockingStub(channel).snapshot(SnapshotRequest.getDefaultInstance());
      while (chunks.hasNext()) {
        chunks.next().getBlob().writeTo(output);
      }
    }
    return file;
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
          "http://127.0.0.1:" + findFreePort(),
          "http://127.0.0.1:" + findFreePort());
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

  private static int findFreePort() throws IOException {
    try (ServerSocket probe = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return probe.getLocalPort();
    }
  }

  private static KvorumServer start(List<String> flags) throws Exception {
    if (ServerFlags.parse(flags, Map.of(), Optional::empty) instanceof CommandLine.Run run) {
      return run.builder().onFailure(FatalErrorHandler.forProcess()::stop).start();
    }
    throw new IllegalStateException("invalid flags: " + flags);
  }

  private static void trustAllCertificates() throws GeneralSecurityException {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
    HttpsURLConnection.setDefaultSSLSocketFactory(context.getSocketFactory());
  }

  /// Sends a request to each HTTP endpoint. Status codes are ignored because a learner reports that
  /// it is not ready.
  private static void requestHttpEndpoints(String url) throws IOException {
    for (String path : List.of("/health", "/readyz", "/version", "/metrics")) {
      var _ =
          ((HttpURLConnection) URI.create(url + path).toURL().openConnection()).getResponseCode();
    }
  }
}
