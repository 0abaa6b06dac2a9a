package io.kvorum.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kvorum.server.member.MemberResources;
import io.kvorum.server.member.StartupException;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Starts and stops members inside a long-lived process. No failure may leak a thread, file, lock
/// or socket.
@Tag("slow")
class MemberLifecycleIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /// Process-wide threads owned by Netty, gRPC and the JDK. The JDK has more in other thread
  /// groups.
  private static final List<String> SHARED_THREADS =
      List.of("globalEventExecutor", "grpc-", "ForkJoinPool", "CompletableFuture");

  @TempDir private Path directory;
  private EmbeddedMember member;

  @BeforeEach
  void choosePorts() throws IOException {
    member = EmbeddedMember.in(directory, "alone");
  }

  @AfterEach
  void assertNoLeakedFiles() throws IOException {
    assertThat(openFiles()).noneMatch(file -> file.startsWith(directory.toString()));
    assertThat(member.exitCodes()).isEmpty();
  }

  private AutoCloseable start(MemberResources resources) throws StartupException, IOException {
    var listeners = new MemberResources(_ -> {}, () -> {});
    var server = new KvorumServer(member.builder(List.of(member)), listeners);
    try {
      LocalMember started = LocalMember.start(server, resources, _ -> {});
      return () -> {
        try (listeners) {
          started.close();
        }
      };
    } catch (StartupException | RuntimeException e) {
      listeners.close();
      throw e;
    }
  }

  /// The process's threads and the number of event loops with native handles.
  private record ResourceSnapshot(Set<Thread> threads, long eventLoops) {
    static ResourceSnapshot now() throws IOException {
      return new ResourceSnapshot(
          liveThreads(), openFiles().stream().filter(file -> file.endsWith("[eventpoll]")).count());
    }
  }

  private static Set<Thread> liveThreads() {
    ThreadGroup own = Thread.currentThread().getThreadGroup();
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> own.equals(thread.getThreadGroup()))
        .filter(thread -> SHARED_THREADS.stream().noneMatch(thread.getName()::contains))
        .collect(Collectors.toSet());
  }

  /// Returns the targets of all open file descriptors.
  private static List<String> openFiles() throws IOException {
    List<String> open = new ArrayList<>();
    try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
      for (Path descriptor : descriptors.toList()) {
        if (Files.isSymbolicLink(descriptor)) { // the descriptor that listed them is closed by now
          open.add(Files.readSymbolicLink(descriptor).toString());
        }
      }
    }
    return open;
  }

  private static void assertNoLeaksSince(ResourceSnapshot before) throws Exception {
    assertNoNewThreadsSince(before.threads());
    assertThat(ResourceSnapshot.now().eventLoops()).isLessThanOrEqualTo(before.eventLoops());
  }

  private static void assertNoNewThreadsSince(Set<Thread> before) throws InterruptedException {
    for (Thread thread : liveThreads()) {
      if (!before.contains(thread)) {
        assertThat(thread.join(TIMEOUT)).as("%s exits", thread).isTrue();
      }
    }
  }

  private enum Fault {
    NONE,
    /// Startup fails right after this component is registered.
    START,
    /// The component closes and then throws.
    CLOSE
  }

  /// Injects a fault at the given component, counting from 1.
  private final class FaultyResources extends MemberResources {
    private final Fault fault;
    private final int faultyComponent;
    private int components;

    FaultyResources(Fault fault, int faultyComponent) {
      super(_ -> member.exitCodes().add(1), () -> member.exitCodes().add(0));
      this.fault = fault;
      this.faultyComponent = faultyComponent;
    }

    @Override
    public <T extends AutoCloseable> T add(T component) {
      components++;
      boolean isFaulty = components == faultyComponent;
      super.add(() -> {
        component.close();
        if (isFaulty && fault == Fault.CLOSE) {
          throw new IOException("cannot close " + component);
        }
      });
      if (isFaulty && fault == Fault.START) {
        throw new IllegalStateException("cannot go on after " + component);
      }
      return component;
    }
  }

  /// Starts and stops a member without faults and returns its number of components.
  private int countComponents() throws Exception {
    FaultyResources resources = new FaultyResources(Fault.NONE, 0);
    start(resources).close();
    return resources.components;
  }

  @Test
  void start_failsAfterEachComponent_leaksNothing() throws Exception {
    int components = countComponents();
    ResourceSnapshot before = ResourceSnapshot.now();

    for (int component = 1; component <= components; component++) {
      FaultyResources resources = new FaultyResources(Fault.START, component);
      assertThatThrownBy(() -> start(resources)).hasMessageStartingWith("cannot go on after");
      assertNoLeaksSince(before);
    }
  }

  @Test
  void close_eachComponentFails_closesAllOthers() throws Exception {
    int components = countComponents();
    ResourceSnapshot before = ResourceSnapshot.now();

    for (int component = 1; component <= components; component++) {
      AutoCloseable running = start(new FaultyResources(Fault.CLOSE, component));
      assertThatThrownBy(running::close)
          .satisfies(failure -> assertThat(failure.getSuppressed()).hasSize(1));
      assertNoLeaksSince(before);
    }
  }

  @Test
  void clientPortInUse_started_leaksNothing() throws Exception {
    countComponents();

    try (ServerSocket _ = new ServerSocket(member.clientPort())) {
      assertStartFails(String.valueOf(member.clientPort()));
    }
  }

  @Test
  void peerPortInUse_started_leaksNothing() throws Exception {
    countComponents();

    try (ServerSocket _ = new ServerSocket(member.peerPort())) {
      assertStartFails(String.valueOf(member.peerPort()));
    }
  }

  @Test
  void dataDirectoryInUse_started_doesNotAffectOtherMember() throws Exception {
    // The other member has its own thread group, because its pools start threads on demand.
    try (RunningMember _ = new RunningMember(directory)) {
      assertStartFails(member.data().toString());
    }
  }

  /// An embedding process can give up waiting for the other members.
  @ParameterizedTest
  @CsvSource({"false, waiting for the initial members", "true, joining the cluster"})
  void otherMemberAbsent_startInterrupted_leaksNothing(boolean needsOnlyAQuorum, String activity)
      throws Exception {
    EmbeddedMember joining = EmbeddedMember.in(directory, "joining");
    EmbeddedMember absent = EmbeddedMember.in(directory, "absent");
    Set<Thread> before = liveThreads();

    CompletableFuture<Throwable> failure = new CompletableFuture<>();
    try (ServerSocket listener = new ServerSocket(absent.peerPort())) {
      KvorumServer.Builder builder =
          joining
              .builder(List.of(joining, absent))
              .set("bootstrap-with-quorum", String.valueOf(needsOnlyAQuorum));
      Thread starter =
          Thread.ofPlatform().start(() -> failure.complete(catchThrowable(builder::start)));
      // The member first checks over HTTP whether it is already in the cluster. It then either
      // keeps asking, or sends Raft messages.
      int requests = 0;
      while (receivesHttpRequest(listener) && (needsOnlyAQuorum || requests < 4)) {
        requests++;
      }
      starter.interrupt();

      assertThat(failure.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
          .isInstanceOf(StartupException.class)
          .hasMessage("interrupted while " + activity);
    }

    assertNoNewThreadsSince(before);
    assertThat(joining.exitCodes()).isEmpty();
  }

  private static boolean receivesHttpRequest(ServerSocket listener) throws IOException {
    try (Socket connection = listener.accept()) {
      return connection.getInputStream().read() == 'G';
    }
  }

  private void assertStartFails(String expectedMessage) throws Exception {
    ResourceSnapshot before = ResourceSnapshot.now();

    assertThatThrownBy(() -> member.start(List.of(member)))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(expectedMessage);

    assertNoLeaksSince(before);
  }
}
