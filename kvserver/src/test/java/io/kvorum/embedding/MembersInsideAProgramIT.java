package io.kvorum.embedding;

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
import io.kvorum.server.KvorumServer;
import io.kvorum.server.Ports;
import io.kvorum.server.StartFailure;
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
class MembersInsideAProgramIT {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  /// Process-wide threads owned by Netty, gRPC and the JDK.
  private static final List<String> OF_THE_PROCESS =
      List.of("globalEventExecutor", "grpc-", "ForkJoinPool", "CompletableFuture");

  @TempDir private Path directory;
  private final BlockingQueue<Throwable> failures = new LinkedBlockingQueue<>();
  private Set<Thread> before = Set.of();

  /// A member's name and ports.
  private record Place(String name, int clientPort, int peerPort) {
    static Place named(String name) throws IOException {
      return new Place(name, Ports.free(), Ports.free());
    }

    String peerUrl() {
      return "http://127.0.0.1:" + peerPort;
    }
  }

  private static Set<Thread> liveThreads() {
    ThreadGroup own = Thread.currentThread().getThreadGroup();
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> own.equals(thread.getThreadGroup()))
        .filter(thread -> OF_THE_PROCESS.stream().noneMatch(thread.getName()::contains))
        .collect(Collectors.toSet());
  }

  @BeforeEach
  void rememberThreads() {
    before = liveThreads();
  }

  @AfterEach
  void membersLeaveNoThread() throws InterruptedException {
    for (Thread thread : liveThreads()) {
      if (!before.contains(thread)) {
        assertThat(thread.join(PATIENCE)).as("%s exits", thread).isTrue();
      }
    }
    assertThat(failures).isEmpty();
  }

  private KvorumServer start(Place place, Place... founders) throws StartFailure {
    Map<String, List<URI>> cluster = new TreeMap<>();
    for (Place founder : founders) {
      cluster.put(founder.name, List.of(URI.create(founder.peerUrl())));
    }
    return KvorumServer.builder()
        .name(place.name)
        .dataDir(directory.resolve(place.name))
        .listenClientUrls(URI.create("http://127.0.0.1:" + place.clientPort))
        .listenPeerUrls(URI.create(place.peerUrl()))
        .initialCluster(cluster)
        .unsafeNoFsync(true)
        .onFailure(failures::add)
        .onRemoval(() -> failures.add(new AssertionError("removed")))
        .start();
  }

  private static <T> T ask(Place place, Function<ManagedChannel, T> request) {
    ManagedChannel channel =
        Grpc.newChannelBuilderForAddress(
                "127.0.0.1", place.clientPort, InsecureChannelCredentials.create())
            .build();
    try {
      return request.apply(channel);
    } finally {
      channel.shutdownNow();
    }
  }

  private static long put(Place place) {
    PutRequest request = PutRequest.newBuilder().setKey(KEY).setValue(KEY).build();
    return ask(place, it -> KVGrpc.newBlockingStub(it).put(request).getHeader().getRevision());
  }

  @Test
  void twoMembersOfOneCluster_started_replicateToEachOther() throws Exception {
    Place one = Place.named("one");
    Place two = Place.named("two");

    try (ExecutorService starting = Executors.newSingleThreadExecutor()) {
      Callable<KvorumServer> second = () -> start(two, one, two);
      Future<KvorumServer> other = starting.submit(second);
      try (KvorumServer _ = start(one, one, two);
          KvorumServer _ = other.get(PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
        assertThat(put(one)).isEqualTo(2);
        RangeRequest request = RangeRequest.newBuilder().setKey(KEY).build();
        long found = ask(two, it -> KVGrpc.newBlockingStub(it).range(request).getCount());
        assertThat(found).isEqualTo(1);
      }
    }
  }

  @Test
  void portAndDirectoryInUse_started_isRefusedAndLeavesTheOthersAlone() throws Exception {
    Place one = Place.named("one");
    Place onItsDirectory = Place.named("one");
    Place onItsPort = new Place("two", one.clientPort, Ports.free());

    try (KvorumServer _ = start(one, one)) {
      assertThatThrownBy(() -> start(onItsDirectory, onItsDirectory))
          .isInstanceOf(StartFailure.class)
          .hasMessageContaining("data directory is in use");
      assertThatThrownBy(() -> start(onItsPort, onItsPort))
          .isInstanceOf(StartFailure.class)
          .hasMessageContaining(String.valueOf(one.clientPort));

      assertThat(put(one)).isEqualTo(2);
    }
  }

  /// An interrupt closes the `log` thread's files, which simulates a disk failure.
  @Test
  void diskOfOneBreaks_itsOwnerIsToldOnce_andCanCloseAndStartItAgain() throws Exception {
    Place one = Place.named("one");
    CompletableFuture<Throwable> unanswered = new CompletableFuture<>();
    try (KvorumServer _ = start(one, one)) {
      assertThat(put(one)).isEqualTo(2);

      liveThreads().stream()
          .filter(thread -> thread.getName().equals("log"))
          .forEach(Thread::interrupt);
      var _ = Thread.startVirtualThread(() -> unanswered.complete(catchThrowable(() -> put(one))));

      assertThat(failures.poll(PATIENCE.toSeconds(), TimeUnit.SECONDS))
          .isInstanceOf(IOException.class);
    }
    assertThat(unanswered.get(PATIENCE.toSeconds(), TimeUnit.SECONDS))
        .isInstanceOf(StatusRuntimeException.class);

    try (KvorumServer _ = start(one, one)) {
      assertThat(put(one)).isGreaterThan(2);
    }
  }
}
