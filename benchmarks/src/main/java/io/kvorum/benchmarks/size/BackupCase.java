package io.kvorum.benchmarks.size;

import io.kvorum.benchmarks.cluster.MaintenanceOps;
import io.kvorum.benchmarks.load.BenchmarkKeys;
import io.kvorum.benchmarks.load.BulkWriter;
import io.kvorum.benchmarks.load.ProcessUsage;
import io.kvorum.benchmarks.size.SizeReport.Column;
import io.kvorum.e2e.OptionalProgram;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.ServerKind;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Backs up one member with `etcdctl`, and restores the file with the server's own tool. The sizes
/// are ones that etcd reaches within the memory limit. The keys are written out of order, and their
/// history is compacted.
record BackupCase(double scale) implements SizeSuite.SizeCase {
  @Override
  public String name() {
    return "backups";
  }

  @Override
  public void run(Contender contender, SizeReport report) throws IOException, InterruptedException {
    run(contender, Contents.SMALL_KEYS, scale, 100, report);
    // etcd keeps thousands of entries in memory, so larger transactions would exceed the limit.
    run(contender, Contents.PODS, 2 * scale, 2, report);
  }

  private static void run(
      Contender contender, Contents contents, double size, int putsPerTxn, SizeReport report)
      throws IOException, InterruptedException {
    Column column = report.addColumn(contender, contents.describe(size));
    try (Machine machine = new Machine(contender)) {
      ClusterMember source = machine.newCluster().start().member(0);
      BenchmarkKeys keys = BenchmarkKeys.of(contents.keys(size));
      new BulkWriter("fill", source.endpoint(), contents.values)
          .withScatteredOrder()
          .write(keys, keys.count(), putsPerTxn);
      MaintenanceOps.compact(source);
      ProcessUsage.awaitIdle(source.pid());
      Path file = machine.directory().resolve("backup.db");

      long startNanos = System.nanoTime();
      Processes.run(
          etcdTool("etcdctl"), "--endpoints=" + source.endpoint(), "snapshot", "save", "" + file);
      column.putSecondsSince("backup", startNanos);
      column.putMebibytes("backup", Files.size(file));
      source.wipe();

      ClusterMember target = machine.newCluster().member(0);
      startNanos = System.nanoTime();
      Processes.run(machine.limited(restoreCommand(contender.kind, file, target)));
      column.putSecondsSince("restore", startNanos);
      target.start();
      RevisionPoller.awaitLinearizableRead(target);
      column.putSecondsSince("from the file to the first read", startNanos);
    }
  }

  private static List<String> restoreCommand(ServerKind kind, Path file, ClusterMember member)
      throws IOException {
    List<String> command =
        new ArrayList<>(
            switch (kind) {
              case KVORUM -> ServerKind.snapshotCommand("restore");
              case ETCD -> List.of(etcdTool("etcdutl"), "snapshot", "restore");
            });
    command.add(file.toString());
    command.add("--name=" + member.name());
    command.add("--data-dir=" + member.dataDirectory());
    command.add("--initial-advertise-peer-urls=" + member.peerUrl());
    command.add(Cluster.initialClusterFlag(List.of(member)));
    return command;
  }

  private static String etcdTool(String name) {
    return OptionalProgram.ofEtcdRelease(name).require().toString();
  }
}
