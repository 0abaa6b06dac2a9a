package io.kvorum.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Checks the collector and heap size that the launcher chooses, as reported by a real JVM.
@EnabledOnOs(OS.LINUX)
class LauncherErgonomicsIT {
  private static final Path ROOT = Path.of(System.getProperty("kvorum.root", "."));

  @ParameterizedTest
  @CsvSource({
    "-XX:ActiveProcessorCount=1, Serial, 512",
    "-XX:ActiveProcessorCount=3, Serial, 512",
    "-XX:ActiveProcessorCount=4, G1, 1024",
    "-XX:ActiveProcessorCount=64, G1, 1024",
    "-XX:ActiveProcessorCount=64 -XX:+UseSerialGC -Xmx300m, Serial, 300",
    "-XX:ActiveProcessorCount=2 -XX:+UseParallelGC, Parallel, 512",
  })
  void ampleMemory_coresOrOverridesGiven_choosesCollectorAndHeap(
      String options, String collector, long heapMib) throws Exception {
    long memoryBytes =
        ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
    assumeTrue(memoryBytes >> 20 >= 4 * heapMib);

    String flags =
        Processes.run(
            "env",
            "KVORUM_HOME=" + ROOT.resolve("cli/target/dist"),
            "KVORUM_JAVA_HOME=" + System.getProperty("java.home"),
            "KVORUM_JAVA_OPTS=" + options + " -XX:+PrintCommandLineFlags --version",
            ROOT.resolve("deploy/distribution/kvorum").toString(),
            "server");

    assertThat(flags.split("\\s+"))
        .contains("-XX:+Use" + collector + "GC", "-XX:MaxHeapSize=" + (heapMib << 20));
  }

  @ParameterizedTest
  @CsvSource({
    "ETCD_NAME=n1, --max-request-bytes=104857600",
    "ETCD_MAX_REQUEST_BYTES=104857600, --name=n1",
    "ETCD_CONFIG_FILE=FILE, --name=n1",
    "ETCD_NAME=n1, --config-file=FILE"
  })
  void ampleMemory_largeRequestsAllowed_raisesTheHeap(
      String variable, String flag, @TempDir Path directory) throws Exception {
    long memoryBytes =
        ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
    assumeTrue(memoryBytes >= 2L << 30);
    Path file =
        Files.writeString(
            directory.resolve("member.yaml"), "{name: n1, max-request-bytes: 0x6400000}");

    String flags =
        Processes.run(
            "env",
            variable.replace("=FILE", "=" + file),
            "KVORUM_HOME=" + ROOT.resolve("cli/target/dist"),
            "KVORUM_JAVA_HOME=" + System.getProperty("java.home"),
            "KVORUM_JAVA_OPTS=-XX:ActiveProcessorCount=2 -XX:+PrintCommandLineFlags --version",
            ROOT.resolve("deploy/distribution/kvorum").toString(),
            "server",
            flag.replace("=FILE", "=" + file));

    assertThat(flags.split("\\s+")).contains("-XX:MaxHeapSize=" + (909L << 20));
  }
}
