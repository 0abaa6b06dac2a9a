package io.kvorum.cli.warmup;

import io.kvorum.cli.features.Features;
import io.kvorum.common.PortReservations;
import io.kvorum.common.Threads;
import io.kvorum.replica.limits.MemoryDefaults;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.member.MemberResources;
import io.kvorum.server.member.StartupException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/// A leader and a follower on loopback ports, with the smallest budgets and without fsync.
final class ScratchCluster implements AutoCloseable {
  private static final List<String> NAMES = List.of("first", "second");
  private static final String HOST = "127.0.0.1";
  private static final long QUOTA_BYTES = 128L << 20;

  /// The members share the CPU with the JIT compilers, which must not cause an election.
  private static final int ELECTION_TIMEOUT_MILLIS = 1_500;

  private final MemberResources resources = new MemberResources(_ -> {}, () -> {});
  private final PortReservations ports = resources.add(new PortReservations());
  private final List<String> clientUrls = new ArrayList<>();

  /// The optional parts of the request path that the members use.
  ///
  /// @param clientSchemes `http`, `https`, or both
  record Options(List<String> clientSchemes, boolean hasPeerTls, boolean hasAuditLog) {}

  /// Blocks until both members serve, or until `stopped` completes. The cluster must be closed in
  /// any case.
  ///
  /// @param stopped receives any failure of a member
  void start(Path directory, Options options, CompletableFuture<Void> stopped) throws IOException {
    List<String> peerUrls = new ArrayList<>();
    for (String _ : NAMES) {
      peerUrls.add(newUrl(options.hasPeerTls() ? "https" : "http"));
    }
    String initialCluster =
        NAMES.stream()
            .map(name -> name + "=" + peerUrls.get(NAMES.indexOf(name)))
            .collect(Collectors.joining(","));
    List<KvorumServer.Builder> members = new ArrayList<>();
    for (String name : NAMES) {
      members.add(
          newMember(directory, name, options)
              .set("listen-peer-urls", peerUrls.get(NAMES.indexOf(name)))
              .set("initial-cluster", initialCluster)
              .onFailure(stopped::completeExceptionally));
    }
    List<Thread> starters =
        members.stream().map(it -> Threads.start("start", () -> start(it, stopped))).toList();
    var _ = stopped.whenComplete((_, _) -> starters.forEach(Thread::interrupt));
    starters.forEach(Threads::joinUninterruptibly);
  }

  private KvorumServer.Builder newMember(Path directory, String name, Options options)
      throws IOException {
    List<String> urls = new ArrayList<>();
    for (String scheme : options.clientSchemes()) {
      urls.add(newUrl(scheme));
    }
    clientUrls.addAll(urls);
    String budget = Long.toString(MemoryDefaults.MIN_BUDGET_BYTES);
    return KvorumServer.builder()
        .features(Features.ALL)
        .set("name", name)
        .dataDir(directory.resolve(name))
        .set("listen-client-urls", String.join(",", urls))
        .set("auto-tls", Boolean.toString(options.clientSchemes().contains("https")))
        .set("peer-auto-tls", Boolean.toString(options.hasPeerTls()))
        .set(
            "audit-log", options.hasAuditLog() ? directory.resolve(name + ".audit").toString() : "")
        .set("election-timeout", Integer.toString(ELECTION_TIMEOUT_MILLIS))
        .set("unsafe-no-fsync", "true")
        .set("bcrypt-cost", "4")
        .set("quota-backend-bytes", Long.toString(QUOTA_BYTES))
        .set("reserve-disk-space", "false")
        .set("kvorum-storage-memory-bytes", budget)
        .set("kvorum-read-memory-bytes", budget)
        .set("kvorum-network-memory-bytes", budget);
  }

  private String newUrl(String scheme) throws IOException {
    return scheme + "://" + HOST + ":" + ports.reserve(HOST, 0);
  }

  private void start(KvorumServer.Builder member, CompletableFuture<Void> stopped) {
    try {
      KvorumServer server = member.start();
      synchronized (resources) {
        resources.add(server);
      }
    } catch (StartupException | RuntimeException | Error e) {
      stopped.completeExceptionally(e);
    }
  }

  List<String> clientUrls() {
    return List.copyOf(clientUrls);
  }

  @Override
  public void close() {
    synchronized (resources) {
      resources.close();
    }
  }
}
