package io.kvorum.benchmarks.size;

import static io.kvorum.common.PortReservations.loopbackPort;
import static io.kvorum.e2e.Polling.await;

import io.grpc.StatusRuntimeException;
import io.kvorum.benchmarks.DiskUsage;
import io.kvorum.benchmarks.cluster.MaintenanceOps;
import io.kvorum.benchmarks.emulation.Volume;
import io.kvorum.benchmarks.kubernetes.ControlPlane;
import io.kvorum.benchmarks.kubernetes.Shape;
import io.kvorum.benchmarks.kubernetes.Stats;
import io.kvorum.benchmarks.load.ProcessUsage;
import io.kvorum.benchmarks.size.SizeReport.Column;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import io.kvorum.e2e.proxy.TcpProxy;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.MemberPromoteRequest;
import io.kvorum.proto.etcd.SnapshotRequest;
import io.kvorum.proto.etcd.SnapshotResponse;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Takes three members with a large store through an operator's routine, under 4 MB/s of
/// Kubernetes' writes. Reports the duration of each event, and what the clients saw meanwhile.
record LargeClusterCase(double scale) implements SizeSuite.SizeCase {
  private static final double GIGABYTES = 20;

  /// What etcd's default quota allows. Three copies of 20 GB would take 70 GB of disk.
  private static final double ETCD_GIGABYTES = 2;

  private static final double BYTES_PER_SECOND = 4e6;
  private static final int POD_BYTES = 10_000;
  private static final double LINK_BITS_PER_SECOND = 1e9;
  private static final Duration ABSENCE = Duration.ofMinutes(5);
  private static final Duration WARM_UP = Duration.ofSeconds(30);
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  @Override
  public String name() {
    return "cluster";
  }

  @Override
  public void run(Contender contender, SizeReport report) throws IOException, InterruptedException {
    if (contender == Contender.ETCD) {
      return; // it keeps its log in memory, and does not survive the bulk load within the limit
    }
    double size = scale * (contender == Contender.KVORUM ? GIGABYTES : ETCD_GIGABYTES);
    try (Machine machine = new Machine(contender)) {
      new Run(machine, size * 1e9, report.addColumn(contender, Contents.PODS.describe(size)))
          .run(contender, absence(scale));
    }
  }

  /// Measures only the absence, of a follower on a cloud volume.
  record OnVolume(double scale) implements SizeSuite.SizeCase {
    private static final double GIGABYTES = 10;

    @Override
    public String name() {
      return "catch-up";
    }

    @Override
    public void run(Contender contender, SizeReport report)
        throws IOException, InterruptedException {
      if (contender != Contender.KVORUM) {
        return; // etcd fails within the limit, and reads nothing from the volume without one
      }
      double size = scale * GIGABYTES;
      try (Machine machine = new Machine(contender)) {
        new Run(machine, size * 1e9, report.addColumn(contender, Contents.PODS.describe(size)))
            .runOnVolume(absence(scale));
      }
    }
  }

  private static Duration absence(double scale) {
    return Duration.ofMillis((long) (ABSENCE.toMillis() * scale));
  }

  @FunctionalInterface
  private interface Event {
    void run() throws IOException, InterruptedException;
  }

  private static final class Run {
    private final Machine machine;
    private final Cluster cluster;
    private final double storeBytes;
    private final Shape shape;
    private final Column column;

    Run(Machine machine, double storeBytes, Column column) throws IOException {
      this.machine = machine;
      this.cluster = machine.newCluster();
      this.storeBytes = storeBytes;
      this.shape = Shape.writingFourMegabytes((int) (storeBytes / POD_BYTES));
      this.column = column;
    }

    private void startTwoMembers() throws IOException, InterruptedException {
      ClusterMember first = cluster.start().member(0);
      ControlPlane.grow(first.endpoint(), Shape.small(0), shape);
      column.putMebibytes("data directory", DiskUsage.allocatedBytes(first.dataDirectory()));
      join(machine.addLearner(cluster));
    }

    void runOnVolume(Duration absence) throws IOException, InterruptedException {
      startTwoMembers();
      ClusterMember third = machine.addLearner(cluster);
      try (Volume volume = new Volume(third.directory().resolve("disk"));
          third) {
        volume.mount(Optional.empty());
        join(third);
        third.stop();
        volume.mount(Optional.of(Volume.STANDARD));
        third.start();
        try (ControlPlane load = startLoad(cluster.endpoints())) {
          measure("nothing happens", load, () -> Thread.sleep(WARM_UP));
          measureAbsence(third, absence, load);
        }
      }
    }

    void run(Contender contender, Duration absence) throws IOException, InterruptedException {
      startTwoMembers();
      List<String> voters = cluster.endpoints();
      ClusterMember third = machine.addLearner(cluster);
      try (TcpProxy _ = putBehindSlowLink(third)) {
        try (ControlPlane load = startLoad(voters)) {
          measure("an empty member joins", load, () -> join(third));
          column.put("an empty member joins: snapshots", (double) third.receivedSnapshots());
        }
        try (ControlPlane load = startLoad(cluster.endpoints())) {
          measure("nothing happens", load, () -> Thread.sleep(WARM_UP));
          measureAbsence(third, absence, load);
          measure("compaction", load, () -> MaintenanceOps.compact(cluster.leader()));
          measure("backup", load, () -> discardBackup(third));
          if (contender == Contender.KVORUM) {
            measureArchiveAndScrub(load);
          }
        }
      }
    }

    private static TcpProxy putBehindSlowLink(ClusterMember member) throws IOException {
      int port = loopbackPort();
      member.addFlags("--listen-peer-urls=http://127.0.0.1:" + port);
      TcpProxy proxy =
          TcpProxy.start(
              new InetSocketAddress(
                  InetAddress.getLoopbackAddress(), URI.create(member.peerUrl()).getPort()),
              new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      proxy.throttle(LINK_BITS_PER_SECOND);
      return proxy;
    }

    private ControlPlane startLoad(List<String> endpoints) throws InterruptedException {
      ControlPlane load = new ControlPlane(endpoints, shape);
      load.setRate(shape.requestsPerSecond());
      Thread.sleep(WARM_UP);
      return load;
    }

    private void measure(String name, ControlPlane load, Event event)
        throws IOException, InterruptedException {
      var _ = load.takeStats();
      long startNanos = System.nanoTime();
      event.run();
      column.putSecondsSince(name, startNanos);
      Thread.sleep(Duration.ofSeconds(5)); // until the event's last requests have timed out
      Stats stats = load.takeStats();
      column.put(name + ": writes, p99, ms", Stats.millis(stats.writes(), 99));
      column.put(name + ": requests", (double) stats.successes() + stats.failures());
      column.put(name + ": failed requests", (double) stats.failures());
    }

    private void join(ClusterMember learner) throws IOException, InterruptedException {
      learner.start();
      RevisionPoller.awaitCurrent(learner, cluster.leader());
      MemberPromoteRequest request = MemberPromoteRequest.newBuilder().setID(learner.id()).build();
      await(learner.name() + " to be promoted")
          .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
          .untilAsserted(() -> cluster.leader().cluster().memberPromote(request));
    }

    private void measureAbsence(ClusterMember member, Duration absence, ControlPlane load)
        throws IOException, InterruptedException {
      measure(
          "a member is away",
          load,
          () -> {
            member.stop();
            Thread.sleep(absence);
          });
      measure(
          "it returns",
          load,
          () -> {
            member.start();
            RevisionPoller.awaitCurrent(member, cluster.leader());
          });
      column.put("it returns: snapshots", (double) member.receivedSnapshots());
    }

    private void discardBackup(ClusterMember member) throws IOException {
      long startNanos = System.nanoTime();
      Iterator<SnapshotResponse> chunks =
          MaintenanceGrpc.newBlockingStub(member.channel())
              .snapshot(SnapshotRequest.getDefaultInstance());
      long bytes = chunks.next().getBlob().size();
      column.putSecondsSince("backup: until its first message", startNanos);
      while (chunks.hasNext()) {
        bytes += chunks.next().getBlob().size();
      }
      column.putMebibytes("backup", bytes);
      column.putMebibytes(
          "backup: peak resident memory", ProcessUsage.of(member.pid()).peakBytes());
    }

    /// One member archives, as with a bucket, while the load replaces a tenth of the store's size.
    /// Another one scrubs meanwhile. Both are restarted with the flags that start this work at
    /// once.
    private void measureArchiveAndScrub(ControlPlane load)
        throws IOException, InterruptedException {
      ClusterMember archiver = cluster.followers().getFirst();
      ClusterMember scrubber = cluster.followers().getLast();
      Path archive = Files.createDirectories(machine.directory().resolve("archive"));
      long endNanos = System.nanoTime() + (long) (storeBytes / 10 / BYTES_PER_SECOND * 1e9);
      measure(
          "a base of the archive",
          load,
          () -> {
            archiver.stop();
            archiver.restart("--archive=" + archive);
            while (bytesOf(archive.toFile(), "bases") == 0) {
              pause(archiver);
            }
          });
      measure(
          "scrub",
          load,
          () -> {
            scrubber.stop();
            scrubber.restart("--scrub-interval=1s");
            while (scrubber.countLogLines("finished scrub") == 0) {
              pause(scrubber);
            }
          });
      Thread.sleep(Duration.ofNanos(endNanos - System.nanoTime()));
      double changedTenths =
          1 + (System.nanoTime() - endNanos) / 1e9 * BYTES_PER_SECOND / (storeBytes / 10);
      column.put("archive: writes since it began, % of the store", 10 * changedTenths);
      column.putMebibytes("archive: bases", bytesOf(archive.toFile(), "bases"));
      column.putMebibytes("archive: segments", bytesOf(archive.toFile(), "changes"));
    }

    private static void pause(ClusterMember member) throws IOException, InterruptedException {
      var _ = member.pid(); // throws if it has exited
      Thread.sleep(POLL_INTERVAL);
    }

    /// Returns the size of the complete objects of one kind. Their names begin with a revision.
    private static long bytesOf(File file, String kind) {
      File[] children = file.listFiles();
      if (children != null) {
        return Stream.of(children).mapToLong(child -> bytesOf(child, kind)).sum();
      }
      return file.getPath().matches(".*/" + kind + "/\\d{19}-.*") ? file.length() : 0;
    }
  }
}
