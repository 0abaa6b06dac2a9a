package io.kvorum.server;

import static io.kvorum.server.RunningMember.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.MoveLeaderRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.server.member.WarmUpLoad;
import io.netty.channel.Channel;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/// Restarts a member of a busy cluster, with a load that ends only when the test says so (decision
/// 36). All clients share one address.
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init") // initialized by start
class WarmUpIT {
  private static final String WARMING_UP = "503 [-]state failed: the member is warming up";
  private static final RangeRequest GET =
      RangeRequest.newBuilder().setKey(RunningMember.bytes("key")).build();

  private static final WarmUpLoad FORBIDDEN =
      (_, _, _) -> {
        throw new AssertionError("warming up");
      };

  private List<RunningMember> members;
  private RunningMember leader;
  private RunningMember follower;
  private RunningMember restarted;
  private long restartedId;

  private static final class ManualLoad implements WarmUpLoad.Run {
    final CompletableFuture<Void> finished = new CompletableFuture<>();
    volatile boolean isClosed;

    @Override
    public CompletableFuture<Void> finished() {
      return finished;
    }

    @Override
    public void close() {
      isClosed = true;
    }
  }

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    members = RunningMember.cluster(directory, 3, it -> it.set("unsafe-no-fsync", "true"));
    leader = members.get(0);
    follower = members.get(1);
    restarted = members.get(2);
    restartedId = restarted.id();
  }

  @AfterAll
  void stop() {
    members.forEach(RunningMember::close);
  }

  /// Restarts the third member, and keeps the leader busy until the load has started.
  private ManualLoad restart(String timeout, boolean refusesClients) throws Exception {
    leader.becomeLeader();
    restarted.stop();
    keepLeaderBusy();
    var started = new CompletableFuture<ManualLoad>().orTimeout(1, TimeUnit.MINUTES);
    WarmUpLoad load =
        (_, _, _) -> {
          started.complete(new ManualLoad());
          return Optional.of(started.join());
        };
    restarted.launch(it ->
        it.set("warm-up-timeout", timeout)
            .set("warm-up-refuse-clients", String.valueOf(refusesClients))
            .warmUp(load));
    while (!started.isDone()) {
      keepLeaderBusy();
    }
    return started.join();
  }

  /// That is enough calls for five seconds.
  private void keepLeaderBusy() {
    for (int i = 0; i < 300; i++) {
      var _ = leader.kv().range(GET.toBuilder().setSerializable(true).build());
    }
  }

  private ManualLoad restartAndAwaitWarmUp() throws Exception {
    return restartAndAwaitWarmUp(false);
  }

  private ManualLoad restartAndAwaitWarmUp(boolean refusesClients) throws Exception {
    ManualLoad load = restart("1h", refusesClients);
    eventually(() -> assertThat(restarted.getWithStatus("/readyz")).startsWith(WARMING_UP));
    return load;
  }

  private void assertServes(ManualLoad load) throws Exception {
    var _ = restarted.server();
    assertThat(restarted.metric("kvorum_server_state{state=\"serving\"}")).isOne();
    assertThat(load.isClosed).isTrue();
  }

  @Test
  void warmingUp_isToldToRefuseClients_isLiveButRefusesThemUntilItIsWarm() throws Exception {
    ManualLoad load = restartAndAwaitWarmUp(true);

    assertThat(restarted.getWithStatus("/livez")).startsWith("200");
    assertThatThrownBy(this::getOnNewConnection).isInstanceOf(StatusRuntimeException.class);
    assertThat(restarted.post("/v3/kv/put", "{\"key\":\"YQ==\"}").statusCode()).isEqualTo(503);
    assertThat(restarted.getWithStatus("/readyz")).startsWith(WARMING_UP);

    load.finished.complete(null);
    assertServes(load);
  }

  @Test
  void warmingUp_isElected_handsOverAndGoesOn() throws Exception {
    ManualLoad load = restartAndAwaitWarmUp();
    long term = leader.status().getRaftTerm();

    var _ =
        MaintenanceGrpc.newBlockingStub(leader.channel())
            .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(restartedId).build());

    eventually(() -> {
      assertThat(leader.status().getRaftTerm()).isGreaterThan(term + 1);
      assertThat(leader.status().getLeader()).isIn(leader.id(), follower.id());
    });
    assertThat(restarted.getWithStatus("/readyz")).startsWith(WARMING_UP);
    load.finished.complete(null);
    assertServes(load);
  }

  /// The remaining member can be elected, and can commit, only with the vote of the one that warms
  /// up.
  @Test
  void warmingUp_theLeaderCrashes_votesAndServes() throws Exception {
    ManualLoad load = restartAndAwaitWarmUp();

    leader.server().admin().crash();
    try {
      assertServes(load);
      eventually(() -> assertThat(follower.put("key", "value")).isPositive());
    } finally {
      leader.stop();
      leader.launch();
      var _ = leader.server();
    }
  }

  @Test
  void warmingUp_grpcClientConnects_isServedOnItsFirstConnection() throws Exception {
    ManualLoad load = restartAndAwaitWarmUp();

    assertThat(getOnNewConnection().getHeader().getMemberId()).isEqualTo(restartedId);

    assertServes(load);
  }

  /// A channel that stayed open would connect again, and end the next test's warm-up.
  private RangeResponse getOnNewConnection() {
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(restarted.endpoint()).usePlaintext().build();
    try {
      return KVGrpc.newBlockingStub(channel).withDeadlineAfter(Duration.ofMinutes(1)).range(GET);
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void warmingUp_gatewayIsCalled_serves_butAProbeChangesNothing() throws Exception {
    ManualLoad load = restartAndAwaitWarmUp();

    assertThat(restarted.getWithStatus("/readyz")).startsWith(WARMING_UP);
    assertThat(restarted.post("/v3/kv/range", "{\"key\":\"YQ==\"}").statusCode()).isEqualTo(200);

    assertServes(load);
  }

  /// That client would go on sending its calls here.
  @Test
  void clientConnectedWhileTheMemberWasCutOff_memberCatchesUp_servesAtOnce() throws Exception {
    AtomicBoolean isCutOff = new AtomicBoolean(true);
    ServerHooks partition =
        new ServerHooks() {
          @Override
          public void onPeerChannel(Channel channel) {
            if (isCutOff.get()) {
              var _ = channel.close();
            }
          }
        };
    leader.becomeLeader();
    restarted.stop();
    restarted.launch(
        it -> it.set("warm-up-refuse-clients", "true").hooks(partition).warmUp(FORBIDDEN));
    eventually(() -> {
      restarted.channel().resetConnectBackoff();
      assertThat(restarted.status().getLeader()).isZero();
    });

    keepLeaderBusy();
    isCutOff.set(false);

    eventually(() -> {
      keepLeaderBusy();
      assertThat(restarted.getWithStatus("/readyz")).startsWith("200");
    });
  }

  @Test
  void loadNeverEnds_timeoutPasses_serves() throws Exception {
    assertServes(restart("100ms", false));
  }

  @Test
  void loadFails_serves() throws Exception {
    ManualLoad load = restartAndAwaitWarmUp();

    load.finished.completeExceptionally(new IOException("no such program"));

    assertServes(load);
  }

  @Test
  void loneMemberOrNewCluster_starts_doesNotWarmUp(@TempDir Path directory) throws Exception {
    for (int size : List.of(1, 3)) {
      List<RunningMember> others =
          RunningMember.cluster(
              directory.resolve("of" + size),
              size,
              it -> it.set("unsafe-no-fsync", "true").warmUp(FORBIDDEN));
      try {
        others.getLast().stop();
        others.getLast().launch(); // nor does a member of a quiet cluster
        assertThat(others.getLast().server().admin().status().leader()).isPresent();
      } finally {
        others.forEach(RunningMember::close);
      }
    }
  }
}
