package io.kvorum.e2e.cluster;

import static io.kvorum.e2e.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.e2e.ServerKind;
import io.kvorum.proto.etcd.RangeRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Restarts a real member of a busy cluster, so that it warms up with the real load (decision 36).
@Tag("full")
class RestartWarmUpIT {
  private static final RangeRequest GET =
      RangeRequest.newBuilder()
          .setKey(ByteString.copyFromUtf8("key"))
          .setSerializable(true)
          .build();

  @TempDir private Path directory;

  @Test
  void memberWarmsUp_isKilledAndWarmsUpAgain_leavesNoTrace() throws Exception {
    try (Cluster cluster = Cluster.builder(directory).stableLeader().start()) {
      ClusterMember leader = cluster.leader();
      ClusterMember member = cluster.followers().getFirst();
      Path auditLog = directory.resolve("audit.log");
      member.setCommand(withC2(ServerKind.KVORUM.command()));
      member.addFlags(
          "--audit-log=" + auditLog, "--warm-up-timeout=30s", "--warm-up-refuse-clients");

      ProcessHandle orphan = restartUntilItsLoadRuns(member, leader);
      member.kill();
      await("the load to exit").until(() -> !isRunning(orphan));

      long readyLines = member.countLogLines("ready to serve client requests");
      ProcessHandle load = restartUntilItsLoadRuns(member, leader);
      assertThat(member.process().get("/readyz")).contains("warming up");
      assertThat(load.onExit()).succeedsWithin(Duration.ofMinutes(2));
      member.awaitHealthy();

      assertThat(member.countLogLines("its load has ended")).isOne();
      assertThat(member.countLogLines("ready to serve client requests")).isEqualTo(readyLines + 1);
      assertThat(member.process().metric("etcd_mvcc_put_total")).isZero();
      assertThat(member.process().get("/metrics").lines())
          .filteredOn(line -> line.startsWith("grpc_server_started_total"))
          .isNotEmpty()
          .allMatch(line -> line.matches(".* 0(\\.0)?"));
      assertThat(auditLog).isEmptyFile();
      assertThat(member.status().getHeader().getRevision()).isOne();
      try (var files = Files.walk(member.dataDirectory())) {
        assertThat(files).noneMatch(file -> file.endsWith("warm-up"));
      }
    }
  }

  private static List<String> withC2(List<String> server) {
    List<String> command = new ArrayList<>(server);
    command.add(command.indexOf("-cp"), "-XX:TieredStopAtLevel=4");
    return command;
  }

  /// An orphan remains as a zombie until some ancestor reaps it, and a zombie has no command.
  private static boolean isRunning(ProcessHandle process) {
    return process.info().command().isPresent();
  }

  /// Keeps the leader busy meanwhile.
  private static ProcessHandle restartUntilItsLoadRuns(ClusterMember member, ClusterMember leader)
      throws IOException, InterruptedException {
    member.stop();
    Runnable reads =
        () -> {
          for (int i = 0; i < 500; i++) {
            var _ = leader.kv().range(GET);
          }
        };
    reads.run();
    member.start();
    ProcessHandle server = ProcessHandle.of(member.pid()).orElseThrow();
    Callable<List<ProcessHandle>> loads =
        () -> {
          reads.run();
          return server.children().filter(RestartWarmUpIT::isLoad).toList();
        };
    return await("the load to start").until(loads, it -> !it.isEmpty()).getFirst();
  }

  private static boolean isLoad(ProcessHandle process) {
    return process.info().command().filter(command -> command.endsWith("/java")).isPresent();
  }
}
