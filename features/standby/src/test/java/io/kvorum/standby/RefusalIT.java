package io.kvorum.standby;

import static io.kvorum.server.RunningMember.bytes;
import static io.kvorum.server.RunningMember.eventually;
import static io.kvorum.standby.StandbyFixture.keys;
import static io.kvorum.standby.StandbyFixture.localKeys;
import static io.kvorum.standby.StandbyFixture.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.core.RpcClient;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.SnapshotRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.standby.PromoteRequest;
import io.kvorum.proto.standby.PromoteRequest.Action;
import io.kvorum.proto.standby.StandbyGrpc;
import io.kvorum.server.RunningMember;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// What the members of a standby refuse once it can no longer follow its source.
@Tag("slow")
class RefusalIT {
  private static final String LACKS_USERS = "lacks the current users of its source";
  private static final String NOT_FOLLOWING = "does not follow its source";
  private static final RangeRequest LINEARIZABLE =
      RangeRequest.newBuilder().setKey(bytes("k")).build();
  private static final RangeRequest SERIALIZABLE =
      LINEARIZABLE.toBuilder().setSerializable(true).build();

  @TempDir private Path directory;
  private StandbyFixture fixture;
  private List<RunningMember> members;
  private RunningMember follower;
  private RpcClient standby;

  @BeforeEach
  void start() throws Exception {
    fixture = new StandbyFixture(directory);
    fixture.put("k", "secret");
    members = fixture.startAnonymousStandby();
    long leader = members.getFirst().status().getLeader();
    follower = members.get(members.getFirst().id() == leader ? 1 : 0);
    standby = fixture.connectAnonymously(follower);
    fixture.awaitCaughtUp(standby);
  }

  @AfterEach
  void stop() throws Exception {
    fixture.stop();
  }

  private static void assertRefusesClients(RunningMember member) throws Exception {
    eventually(() ->
        assertThatThrownBy(() -> member.kv().range(SERIALIZABLE))
            .hasMessageContaining(LACKS_USERS));
    var maintenance = MaintenanceGrpc.newBlockingStub(member.channel());
    assertThatThrownBy(() -> maintenance.snapshot(SnapshotRequest.getDefaultInstance()).next())
        .hasMessageContaining(LACKS_USERS);
    assertThat(member.getWithStatus("/readyz")).startsWith("503");
  }

  @Test
  void source_enablesAuth_standbyRefusesClientsUntilItHasTheUsers() throws Exception {
    var watch = WatchGrpc.newBlockingV2Stub(follower.channel()).watch();
    var create = WatchCreateRequest.newBuilder().setKey(bytes("k"));
    watch.write(WatchRequest.newBuilder().setCreateRequest(create).build());
    assertThat(watch.read(1, TimeUnit.MINUTES).getCreated()).isTrue();

    fixture.enableAuth();

    for (RunningMember member : members) {
      assertRefusesClients(member);
    }
    watch.write(WatchRequest.newBuilder().setCreateRequest(create.setStartRevision(1)).build());
    assertThatThrownBy(() -> watch.read(1, TimeUnit.MINUTES)).hasMessageContaining(LACKS_USERS);
    members.forEach(RunningMember::stop);
    members.forEach(member -> member.launch(builder -> builder.set("standby-user", "root:pw")));
    eventually(() -> assertThat(follower.getWithStatus("/readyz")).startsWith("200"));
    fixture.awaitCaughtUp(fixture.connect(follower));
    assertThatThrownBy(() -> localKeys(standby)).hasMessageContaining("user name is empty");
  }

  @Test
  void sourceHasEnabledAuth_anonymousClientForcesAPromotion_succeedsOnlyOnceTheSourceIsGone()
      throws Exception {
    fixture.enableAuth();
    assertRefusesClients(follower);
    var force = PromoteRequest.newBuilder().setAction(Action.FORCE).setRevisionBump(1).build();
    assertThatThrownBy(() -> StandbyGrpc.newBlockingStub(follower.channel()).promote(force))
        .hasMessageContaining(LACKS_USERS);

    fixture.source.stop();

    assertRefusesClients(follower);
    eventually(() -> request(standby, Action.FORCE));
    assertThat(keys(standby, 0)).hasSize(1);
  }

  @Test
  void source_dies_standbyServesNoLinearizableReadUntilItIsPromoted() throws Exception {
    fixture.source.stop();

    for (RunningMember member : members) {
      eventually(() ->
          assertThatThrownBy(() -> member.kv().range(LINEARIZABLE))
              .hasMessageContaining(NOT_FOLLOWING));
      assertThatThrownBy(() -> member.kv().txn(txnOf(LINEARIZABLE)))
          .hasMessageContaining(NOT_FOLLOWING);
      assertThat(member.kv().range(SERIALIZABLE).getCount()).isOne();
      assertThat(member.kv().txn(txnOf(SERIALIZABLE)).getResponsesCount()).isOne();
      assertThat(member.getWithStatus("/readyz")).startsWith("200");
    }
    request(standby, Action.FORCE);
    assertThat(follower.kv().range(LINEARIZABLE).getCount()).isOne();
  }

  private static TxnRequest txnOf(RangeRequest range) {
    return TxnRequest.newBuilder()
        .addSuccess(RequestOp.newBuilder().setRequestRange(range))
        .build();
  }
}
