package io.kvorum.embedded;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.awaitility.core.ThrowingRunnable;

/// The programs that [LeakIT] runs. Each fails with an uncaught [AssertionError].
final class HostApplications {
  private HostApplications() {}

  /// Starts and closes a member the given number of times, after a warm-up.
  static final class Restarts {
    /// Over 500 starts, these allow for 4 KiB of heap and 32 KiB of native memory per start.
    private static final long HEAP_TOLERANCE_BYTES = 2 << 20;

    private static final long RESIDENT_TOLERANCE_BYTES = 16 << 20;

    private Restarts() {}

    public static void main(String[] args) throws IOException {
      int count = Integer.parseInt(args[0]);
      Set<Thread> threads = liveThreads();
      restart(2 + count / 10);
      eventually(() -> assertThat(threadsStartedSince(threads)).isEmpty());
      long heapBytes = liveHeapBytes();
      long residentBytes = residentBytes();
      int descriptors = list("/proc/self/fd").size();
      List<String> files = list(System.getProperty("java.io.tmpdir"));

      restart(count);

      eventually(() -> assertThat(threadsStartedSince(threads)).isEmpty());
      // Before the next GC, whose cleaners would close forgotten files.
      eventually(() -> assertThat(list("/proc/self/fd")).hasSizeLessThanOrEqualTo(descriptors));
      assertThat(list(System.getProperty("java.io.tmpdir"))).isSubsetOf(files);
      long heapGrowth = liveHeapBytes() - heapBytes;
      long residentGrowth = residentBytes() - residentBytes;
      System.out.println("growth in bytes: heap " + heapGrowth + ", resident " + residentGrowth);
      assertThat(heapGrowth).isLessThan(HEAP_TOLERANCE_BYTES);
      if (count >= 100) { // at first, the JIT compiler and malloc's free lists dominate
        assertThat(residentGrowth).isLessThan(RESIDENT_TOLERANCE_BYTES);
      }
    }

    private static void restart(int count) {
      for (int i = 0; i < count; i++) {
        try (TestCluster kvorum = TestCluster.start()) {
          put(kvorum.endpoints().getFirst(), "AAAA");
        }
      }
    }

    private static long liveHeapBytes() {
      System.gc();
      return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }

    private static long residentBytes() throws IOException {
      return Files.readAllLines(Path.of("/proc/self/status")).stream()
          .filter(line -> line.startsWith("RssAnon:"))
          .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10)
          .sum();
    }

    private static List<String> list(String directory) {
      return List.of(Objects.requireNonNull(new File(directory).list()));
    }
  }

  /// Checks the threads and system properties around a cluster with TLS and authentication, and a
  /// member that joins another. The argument is that member's data directory.
  static final class ThreadAudit {
    private ThreadAudit() {}

    public static void main(String[] args) {
      Set<Thread> before = liveThreads();
      Map<Object, Object> properties = Map.copyOf(System.getProperties());

      try (TestCluster secure =
          TestCluster.builder().name("a").members(3).tls().rootPassword("x").start()) {
        secure.follower().becomeLeader();
        secure.reset();
        assertOwnedByMembers(before, "a-[123]");
      }
      assertOwnedByMembers(before, "a-[123]");
      try (TestCluster first = TestCluster.builder().name("b").start();
          DurableMember second =
              DurableMember.builder()
                  .name("c")
                  .dataDirectory(Path.of(args[0]))
                  .peerUrl(URI.create("http://127.0.0.1:0"))
                  .join(first.endpoints().getFirst())
                  .start()) {
        put(second.endpoint(), "AAAA");
        assertOwnedByMembers(before, "a-[123]|b|c");
      }
      assertOwnedByMembers(before, "a-[123]|b|c");

      eventually(() -> assertThat(threadsStartedSince(before)).isEmpty());
      assertThat(System.getProperties().keySet())
          .filteredOn(key -> !key.equals("user.timezone")) // set by the JDK on first use
          .isSubsetOf(properties.keySet());
    }

    private static void assertOwnedByMembers(Set<Thread> before, String memberNames) {
      for (Thread thread : threadsStartedSince(before)) {
        ThreadGroup group = thread.getThreadGroup();
        if (group != null) { // or it has just exited
          assertThat(group.getName()).as("group of %s", thread).matches(memberNames);
          assertThat(thread.getName()).startsWith(group.getName() + "-");
          assertThat(thread.isDaemon()).as("%s is a daemon", thread).isTrue();
        }
      }
    }
  }

  /// Returns from `main` after the given number of large puts, while more are in flight.
  static final class ForgottenClose {
    private ForgottenClose() {}

    public static void main(String[] args) {
      TestCluster kvorum = TestCluster.start();
      String value = "AAAA".repeat(100_000);
      Thread.ofPlatform()
          .daemon()
          .start(() -> {
            while (true) {
              put(kvorum.endpoints().getFirst(), value);
            }
          });
      for (int i = Integer.parseInt(args[0]); i > 0; i--) {
        put(kvorum.endpoints().getFirst(), value);
      }
    }
  }

  /// Writes through the JSON gateway, because a client library would start threads of its own.
  private static void put(URI endpoint, String base64Value) {
    String body = "{\"key\":\"AAAA\",\"value\":\"" + base64Value + "\"}";
    String head =
        "POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: ";
    try (Socket socket = new Socket(endpoint.getHost(), endpoint.getPort())) {
      socket.getOutputStream().write((head + body.length() + "\r\n\r\n" + body).getBytes(US_ASCII));
      assertThat(new String(socket.getInputStream().readAllBytes(), US_ASCII))
          .startsWith("HTTP/1.1 200");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Set<Thread> liveThreads() {
    return new HashSet<>(Thread.getAllStackTraces().keySet());
  }

  /// Omits the daemon threads that the JDK shares: for cleaners, for `CompletableFuture`, and for
  /// the child process with which RocksDB detects musl.
  private static Set<Thread> threadsStartedSince(Set<Thread> before) {
    Set<Thread> threads = liveThreads();
    threads.removeAll(before);
    threads.removeIf(thread ->
        thread.getName().matches("(Cleaner-|ForkJoinPool|CompletableFuture|process reaper).*"));
    return threads;
  }

  private static void eventually(ThrowingRunnable assertion) {
    await()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(assertion);
  }
}
