package io.kvorum.server;

import static io.kvorum.server.config.Settings.DIVERGENCE_CHECK_INTERVAL;
import static io.kvorum.server.config.Settings.SCRUB_INTERVAL;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.data.DiskSpaceMonitor;
import io.kvorum.replica.integrity.CorruptionLatch;
import io.kvorum.replica.integrity.DivergenceMonitor;
import io.kvorum.replica.integrity.Scrubber;
import io.kvorum.replica.maintenance.CorruptAlarm;
import io.kvorum.replica.proto.peer.PeerStateHashesRequest;
import io.kvorum.replica.proto.peer.PeerStateHashesResponse;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.replica.state.StateHashes.Sample;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.peer.AdminFanOut;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Connects a member's [DivergenceMonitor] and [Scrubber] to its replica and its peers.
final class IntegrityChecks implements AutoCloseable {
  private final AdminFanOut.Method<PeerStateHashesRequest, PeerStateHashesResponse> method;
  private final DivergenceMonitor monitor;
  private final Scrubber scrubber;

  IntegrityChecks(
      MemberConfig config,
      Replica replica,
      AdminFanOut fanOut,
      DiskSpaceMonitor disks,
      LongSupplier nanoClock,
      Lifecycle lifecycle) {
    Supplier<Set<MemberId>> voters =
        () ->
            ClusterState.toConfiguration(replica.clusterState().membership().getMembersList())
                .voters();
    this.monitor =
        new DivergenceMonitor(
            new DivergenceMonitor.Sources(
                replica.self(), replica.applier()::stateHashes, voters, this::poll),
            new DivergenceMonitor.Options(
                config.get(DIVERGENCE_CHECK_INTERVAL), config.isAutoRepairEnabled()),
            new CorruptAlarm(replica::clusterState, replica.proposals()),
            lifecycle::fail,
            nanoClock.getAsLong());
    this.scrubber =
        new Scrubber(
            replica.storage(),
            monitor,
            new CorruptionLatch(
                replica.self(),
                voters,
                replica.peers().connections()::isConnectedFor,
                lifecycle::fail),
            config.get(SCRUB_INTERVAL),
            new Scrubber.Sources(
                replica::clusterState,
                () -> disks.dataSpace().isNearlyFull(),
                nanoClock,
                InstantSource.system()),
            lifecycle::fail);
    this.method =
        fanOut.register(
            "StateHashes",
            PeerStateHashesRequest.parser(),
            PeerStateHashesResponse.parser(),
            request -> CompletableFuture.completedFuture(encode(monitor.samples())));
  }

  DivergenceMonitor monitor() {
    return monitor;
  }

  Scrubber scrubber() {
    return scrubber;
  }

  private CompletableFuture<Map<MemberId, List<Sample>>> poll() {
    return method
        .callAll(PeerStateHashesRequest.getDefaultInstance())
        .thenApply(
            responses -> {
              Map<MemberId, List<Sample>> samples = new TreeMap<>();
              for (AdminFanOut.MemberResponse<PeerStateHashesResponse> each : responses) {
                MemberId member = new MemberId(each.member().getId());
                each.response().ifPresent(response -> samples.put(member, decode(response)));
              }
              return samples;
            });
  }

  private static PeerStateHashesResponse encode(List<Sample> samples) {
    PeerStateHashesResponse.Builder response = PeerStateHashesResponse.newBuilder();
    for (Sample sample : samples) {
      response.addSamples(
          PeerStateHashesResponse.Sample.newBuilder()
              .setLastIndex(sample.lastIndex())
              .setLength(sample.length())
              .setHash(sample.hash()));
    }
    return response.build();
  }

  private static List<Sample> decode(PeerStateHashesResponse response) {
    return response.getSamplesList().stream()
        .map(sample -> new Sample(sample.getLastIndex(), sample.getLength(), sample.getHash()))
        .toList();
  }

  /// Called a few times per second.
  void tick(long nowNanos) {
    monitor.tick(nowNanos);
    scrubber.tick();
  }

  @Override
  public void close() {
    scrubber.close();
  }
}
