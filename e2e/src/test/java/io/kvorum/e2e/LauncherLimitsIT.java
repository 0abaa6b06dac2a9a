package io.kvorum.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Runs the launcher in the cgroup `/a/b/c` of a fake `/proc`, on 16 cores and 64 GiB, with a
/// `java` that prints its options.
@EnabledOnOs(OS.LINUX)
class LauncherLimitsIT {
  private static final Path ROOT = Path.of(System.getProperty("kvorum.root", ".")).toAbsolutePath();
  private static final String HOST =
      """
      cd "$0"
      mount -t tmpfs none /proc
      mkdir -p /proc/self bin v2/a/b/c v2/other v1/b/c
      echo 'MemTotal: 67108864 kB' >/proc/meminfo
      printf '2:pids:/other\\n1:cpu,memory:/a/b/c\\n0::/a/b/c\\n' >/proc/self/cgroup
      echo "7 1 0:7 / $PWD/v2 rw shared:9 - cgroup2 cgroup2 rw" >/proc/self/mountinfo
      echo "8 1 0:8 /a $PWD/v1 rw - cgroup cgroup rw,cpu,memory" >>/proc/self/mountinfo
      echo max >v2/a/b/c/memory.max
      echo 100000 >v1/b/cpu.cfs_period_us
      echo 'echo "$@"' >bin/java
      echo 'echo "${OMP_NUM_THREADS:-16}"' >bin/nproc
      chmod +x bin/*
      echo "$3" >"$2"
      OMP_NUM_THREADS=1 PATH=$PWD/bin:$PATH KVORUM_JAVA_HOME=$PWD "$1" server
      """;

  @BeforeAll
  static void requireNamespaces() throws Exception {
    assumeTrue(Processes.run("sh", "-c", "unshare -rm true || echo failed").isEmpty());
  }

  @ParameterizedTest
  @CsvSource({
    "v2/other/memory.max, 419430400, -Xmx1024m -XX:+UseG1GC",
    "v2/a/b/c/memory.max, 419430400, -Xmx100m -Dkvorum.memory.limit=419430400",
    "v2/a/memory.max, 419430400, -Xmx100m -Dkvorum.memory.limit=419430400",
    "v2/memory.max, 419430400, -Xmx100m",
    "v2/a/b/memory.high, 419430400, -Xmx100m",
    "v2/a/b/cpu.max, 250000 100000, -XX:ActiveProcessorCount=3 -XX:+UseSerialGC",
    "v2/a/cpu.max, 50000 100000, -XX:ActiveProcessorCount=1 -XX:TieredStopAtLevel=1",
    "v1/b/memory.limit_in_bytes, 419430400, -Xmx100m",
    "v1/memory.limit_in_bytes, 9223372036854771712, -Xmx1024m",
    "v1/memory.stat, hierarchical_memory_limit 419430400, -Xmx100m",
    "v1/b/cpu.cfs_quota_us, 500000, -XX:ActiveProcessorCount=5",
    "v1/b/cpu.cfs_quota_us, -1, -XX:+UseG1GC",
  })
  void limitInSomeCgroup_launched_appliesIfAboveTheProcess(
      String file, String limit, String expected, @TempDir Path directory) throws Exception {
    String launcher = ROOT.resolve("deploy/distribution/kvorum").toString();

    String options =
        Processes.run(
            "unshare", "-rm", "sh", "-ec", HOST, directory.toString(), launcher, file, limit);

    assertThat(options.split("\\s+")).contains(expected.split(" "));
  }
}
