package io.kvorum.benchmarks.calls;

import io.grpc.netty.GrpcSslContexts;
import io.kvorum.benchmarks.DiskProbe;
import io.kvorum.benchmarks.ResultFiles;
import io.kvorum.benchmarks.load.ProcessUsage;
import io.kvorum.e2e.CertificateFiles;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.TestCertificateAuthority;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The suite `benchmarks/compare calls`. One member of each server first has a small store, and
/// then a large, aged one.
///
/// @param scale multiplies the size of the large store
/// @param nameFilter selects rows by [Row#name]
public record CallsSuite(long seed, double scale, int rounds, Pattern nameFilter) {
  private static final int SMALL_STORE_KEYS = 10_000;
  private static final int LARGE_STORE_KEYS = 1_000_000;
  private static final Duration ROUND_TIME = Duration.ofMillis(150);
  static final String QUOTA_BYTES = Long.toString(32L << 30);

  /// Runs the suite, and returns whether the servers' responses were the same in every row.
  public boolean run(ResultFiles files) throws IOException, InterruptedException {
    System.out.println(files.command()); // has the seed, for a run that fails
    System.setProperty("http.maxConnections", "64"); // that the gateway's client keeps alive
    Path directory = Files.createTempDirectory("compare");
    CertificateFiles certificates =
        new TestCertificateAuthority("compare")
            .issueTo(directory.resolve("certificates"), "n1", "127.0.0.1");
    SslContext tls =
        GrpcSslContexts.forClient()
            .trustManager(certificates.trustedCas().toFile())
            .keyManager(certificates.certificate().toFile(), certificates.key().toFile())
            .build();
    CallsReport report = new CallsReport();
    try (RowTimer timer = new RowTimer(seed, rounds, ROUND_TIME)) {
      try (Cluster kvorumCluster = start(ServerKind.KVORUM, directory, certificates);
          Cluster etcdCluster = start(ServerKind.ETCD, directory, certificates);
          Server kvorum = connect(kvorumCluster, tls);
          Server etcd = connect(etcdCluster, tls)) {
        for (Store store : stores()) {
          boolean isFirst = store.name.equals("small");
          StoreRun run =
              new StoreRun(
                  kvorum, etcd, store, write(store, kvorum, etcd), timer, nameFilter, report);
          run.timeReads(isFirst ? Call.Scope.SERIAL : Call.Scope.ONCE);
          run.timeWrites();
          if (isFirst) {
            run.timeOtherCalls();
          }
        }
      }
      for (ServerKind kind : ServerKind.values()) {
        Directories.delete(directory.resolve(kind.name()));
      }
      new EmbeddedRun(stores().getFirst(), directory.resolve("embedded"))
          .time(timer, nameFilter, report);
    }
    report.printSummary(DiskProbe.syncMillis(directory));
    files.write("calls", report.rows());
    Directories.delete(directory); // retained for debugging after a failure
    return !report.hasDifferences();
  }

  private List<Store> stores() {
    return List.of(
        new Store("small", SMALL_STORE_KEYS, seed),
        new Store("large", (int) Math.max(SMALL_STORE_KEYS, LARGE_STORE_KEYS * scale), seed));
  }

  private static Cluster start(ServerKind kind, Path directory, CertificateFiles certificates)
      throws IOException {
    return Cluster.builder(directory.resolve(kind.name()))
        .size(1)
        .server(kind)
        .extraTlsPort()
        .flags("--quota-backend-bytes=" + QUOTA_BYTES)
        .flags(certificates.flags().stream().filter(flag -> !flag.startsWith("--peer-")).toList())
        .start();
  }

  private static Server connect(Cluster cluster, SslContext tls) throws IOException {
    ClusterMember member = cluster.leader();
    Server server = new Server(member.pid(), member.clientPort(), member.tlsPort(), tls);
    Accounts.create(server.client());
    return server;
  }

  /// Writes a store to both servers at once. Earlier writes have left their revisions apart, so the
  /// one that is behind first catches up.
  private static Store.Revisions write(Store store, Server kvorum, Server etcd)
      throws IOException, InterruptedException {
    System.out.printf(
        Locale.ROOT, "writing the %s store, with %,d objects%n", store.name, store.objects.count());
    long revision = Math.max(kvorum.revision(), etcd.revision());
    List<Store.Revisions> written =
        Stream.of(kvorum, etcd)
            .map(server ->
                CompletableFuture.supplyAsync(
                    () -> {
                      server.advanceTo(revision);
                      return store.writeTo(server.client());
                    },
                    Thread::startVirtualThread))
            .toList()
            .stream()
            .map(CompletableFuture::join)
            .toList();
    if (!written.getFirst().equals(written.getLast())) {
      throw new IOException("the servers' revisions differ: " + written);
    }
    ProcessUsage.awaitIdle(kvorum.pid);
    ProcessUsage.awaitIdle(etcd.pid);
    return written.getFirst();
  }
}
