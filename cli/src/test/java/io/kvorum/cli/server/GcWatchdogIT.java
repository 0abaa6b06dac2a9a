package io.kvorum.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("full")
class GcWatchdogIT {
  private final GcWatchdog watchdog = new GcWatchdog();

  @Test
  void fullHeap_repeatedlySuspendedDuringGc_doesNotTrigger() {
    for (int i = 0; i < 100; i++) {
      assertThat(watchdog.sample(0.9999, 0.95)).isFalse();
      assertThat(watchdog.sample(0.1, 0.95)).isFalse();
    }
  }

  @Test
  void heapWithHeadroom_pausesInflatedByBusyHost_doesNotTrigger() {
    for (int i = 0; i < 100; i++) {
      assertThat(watchdog.sample(0.99, 0.5)).isFalse();
    }
  }

  @Test
  void runningMember_heapAlmostFullOfLiveObjects_logsReasonAndExits(@TempDir Path directory)
      throws Exception {
    Path output = directory.resolve("output");
    String client = "http://127.0.0.1:0";
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Xms128m",
                "-Xmx128m",
                "-XX:SurvivorRatio=1000", // all free memory can be allocated
                "-cp",
                System.getProperty("java.class.path"),
                Leak.class.getName(),
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=" + client,
                "--advertise-client-urls=" + client,
                "--listen-peer-urls=http://127.0.0.1:0")
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();

    try {
      assertThat(process.waitFor()).isEqualTo(FatalErrorHandler.EXIT_INTERNAL_ERROR);
      assertThat(output).content().contains("the JVM is thrashing in garbage collection");
    } finally {
      process.destroyForcibly();
    }
  }

  /// Runs a member and leaks memory until a full GC is needed every few allocations.
  static final class Leak {
    private static final long FREE_BYTES = 2 << 20;

    private Leak() {}

    public static void main(String[] flags) {
      ServerCommand.start(flags, System.getenv());
      Runtime heap = Runtime.getRuntime();
      Queue<Object> live = new ConcurrentLinkedQueue<>();
      do {
        while (heap.freeMemory() > FREE_BYTES / 2) {
          for (int i = 0; i < 1000; i++) {
            live.add(heap);
          }
        }
        System.gc();
      } while (heap.freeMemory() > FREE_BYTES);
      while (true) {
        live.add(live.remove());
      }
    }
  }
}
