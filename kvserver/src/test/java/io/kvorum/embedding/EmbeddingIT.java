package io.kvorum.embedding;

import static io.kvorum.common.PortReservations.loopbackPort;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.server.EmbeddedMember;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.member.StartupException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Starts members as described in the `io.kvorum.server` package documentation. No test may leak
/// threads.
class EmbeddingIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  /// Process-wide threads owned by Netty, gRPC and the JDK.
  private static final List<String> SHARED_THREADS =
      List.of("globalEventExecutor", "grpc-", "ForkJoinPool", "CompletableFuture");

  @TempDir private Path directory;
  private final BlockingQueue<Throwable> failures = new LinkedBlockingQueue<>();
  private Set<Thread> before = Set.of();

  /// A member's name and ports.
  private record Address(String name, int clientPort, int peerPort) {
    static Address named(String name) throws IOException {
      return new Address(name, loopbackPort(), loopbackPort());
    }

    String peerUrl() {
      return "http://127.0.0.1:" + peerPort;
    }
  }

  private static Set<Thread> liveThreads() {
    ThreadGroup own = Thread.currentThread().getThreadGroup();
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> own.equals(thread.getThreadGroup()))
        .filter(thread -> SHARED_THREADS.stream().noneMatch(thread.getName()::contains))
        .collect(Collectors.toSet());
  }

  @BeforeEach
  void recordThreads() {
    before = liveThreads();
  }

  @AfterEach
  void assertNoLeakedThreads() throws InterruptedException {
    for (Thread thread : liveThreads()) {
      if (!before.contains(thread)) {
        assertThat(thread.join(TIMEOUT)).as("%s exits", thread).isTrue();
      }
    }
    assertThat(failures).isEmpty();
  }

  private KvorumServer start(Address address, Address... initialMembers) throws StartupException {
    Map<String, List<URI>> cluster = new TreeMap<>();
    for (Address initialMember : initialMembers) {
      cluster.put(initialMember.name, List.of(URI.create(initialMember.peerUrl())));
    }
    return KvorumServer.builder()
        .set("name", address.name)
        .dataDir(directory.resolve(address.name))
        .set("listen-client-urls", "http://127.0.0.1:" + address.clientPort)
        .set("listen-peer-urls", address.peerUrl())
        .set("initial-cluster", EmbeddedMember.initialCluster(cluster))
        .set("unsafe-no-fsync", "true")
        .onFailure(failures::add)
        .onRemoval(() -> failures.add(new AssertionError("removed")))
        .start();
  }

  private static <T> T call(Address address, Function<ManagedChannel, T> request) {
    ManagedChannel channel =
        Grpc.newChannelBuilderForAddress(
                "127.0.0.1", address.clientPort, InsecureChannelCredentials.create())
            .build();
    try {
      return request.apply(channel);
    } finally {
      channel.shutdownNow();
    }
  }

  private static long put(Address address) {
    PutRequest request = PutRequest.newBuilder().setKey(KEY).setValue(KEY).build();
    return call(address, it -> KVGrpc.newBlockingStub(it).put(request).getHeader().getRevision());
  }

  @Test
  void twoMemberCluster_started_replicatesWrites() throws Exception {
    Address one = Address.named("one");
    Address two = Address.named("two");

    try (ExecutorService starting = Executors.newSingleThreadExecutor()) {
      Callable<KvorumServer> second = () -> start(two, one, two);
      Future<KvorumServer> other = starting.submit(second);
      try (KvorumServer _ = start(one, one, two);
          KvorumServer _ = other.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        assertThat(put(one)).isEqualTo(2);
        RangeRequest request = RangeRequest.newBuilder().setKey(KEY).build();
        long found = call(two, it -> KVGrpc.newBlockingStub(it).range(request).getCount());
        assertThat(found).isEqualTo(1);
      }
    }
  }

  @Test
  void portAndDirectoryInUse_started_failsWithoutAffectingOthers() throws Exception {
    Address one = Address.named("one");
    Address sameDirectory = Address.named("one");
    Address samePort = new Address("two", one.clientPort, loopbackPort());

    try (KvorumServer _ = start(one, one)) {
      assertThatThrownBy(() -> start(sameDirectory, sameDirectory))
          .isInstanceOf(StartupException.class)
          .hasMessageContaining("data directory is in use");
      assertThatThrownBy(() -> start(samePort, samePort))
          .isInstanceOf(StartupException.class)
          .hasMessageContaining(String.valueOf(one.clientPort));

      assertThat(put(one)).isEqualTo(2);
    }
  }

  /// An interrupt closes the `log` thread's files, which simulates a disk failure.
  @Test
  void diskFailure_ownerIsNotifiedOnce_andCanCloseAndRestartMember() throws Exception {
    Address one = Address.named("one");
    CompletableFuture<Throwable> pending = new CompletableFuture<>();
    try (KvorumServer _ = start(one, one)) {
      assertThat(put(one)).isEqualTo(2);

      liveThreads().stream()
          .filter(thread -> thread.getName().equals("log"))
          .forEach(Thread::interrupt);
      var _ = Thread.startVirtualThread(() -> pending.complete(catchThrowable(() -> put(one))));

      assertThat(failures.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
          .isInstanceOf(IOException.class);
    }
    assertThat(pending.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
        .isInstanceOf(StatusRuntimeException.class);

    try (KvorumServer _ = start(one, one)) {
      assertThat(put(one)).isGreaterThan(2);
    }
  }
}
