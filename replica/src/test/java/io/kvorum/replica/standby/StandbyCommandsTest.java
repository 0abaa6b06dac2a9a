package io.kvorum.replica.standby;

import static io.kvorum.replica.apply.ApplyFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.proto.standby.PromoteRequest;
import io.kvorum.proto.standby.PromoteRequest.Action;
import io.kvorum.proto.standby.StandbyStatus.Phase;
import io.kvorum.replica.apply.ApplyFixture;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.command.StandbyError;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.MemberChange;
import io.kvorum.replica.proto.command.StandbyStep;
import io.kvorum.replica.proto.storage.SourceSnapshot;
import io.kvorum.replica.proto.storage.StandbyRecord;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StandbyCommandsTest {
  private static final Rejection OUT_OF_ORDER = new Rejection.Standby(StandbyError.OUT_OF_ORDER);

  @TempDir private Path directory;
  private ApplyFixture member;

  @BeforeEach
  void open() {
    member = new ApplyFixture(directory);
  }

  @AfterEach
  void close() {
    member.close();
  }

  private StandbyRecord record() {
    return member.batchApplier.clusterState().standby().orElseThrow();
  }

  private static LogCommand.Builder command(StandbyStep.Builder step) {
    return LogCommand.newBuilder().setStandbyStep(step);
  }

  private LogCommand.Builder next(StandbyStep.Builder step) {
    return command(step.setSequence(record().getNextStep()));
  }

  private void run(LogCommand.Builder command) {
    var _ = member.executeSuccessfully(command);
  }

  private void followEmptySource() {
    run(command(StandbyStep.newBuilder().setBegin(true)));
    run(rebase(1));
  }

  private LogCommand.Builder rebase(long revision) {
    var snapshot = SourceSnapshot.newBuilder().setRevision(revision);
    return next(
        StandbyStep.newBuilder()
            .setRebase(
                StandbyStep.Rebase.newBuilder().setSnapshot(snapshot).setRevision(revision)));
  }

  private static Event put(String key, long createRevision, long revision, long version) {
    return Event.newBuilder()
        .setKv(
            KeyValue.newBuilder()
                .setKey(bytes(key))
                .setCreateRevision(createRevision)
                .setModRevision(revision)
                .setVersion(version))
        .build();
  }

  private LogCommand.Builder revisions(Event... events) {
    return next(
        StandbyStep.newBuilder()
            .setRevisions(StandbyStep.Revisions.newBuilder().addAllEvents(List.of(events))));
  }

  private LogCommand.Builder stage(Event event) {
    return next(StandbyStep.newBuilder().setStage(StandbyStep.Chunk.newBuilder().addEvents(event)));
  }

  private LogCommand.Builder fence(long attempt, StandbyStep.Fence.State state) {
    return next(
        StandbyStep.newBuilder()
            .setFence(StandbyStep.Fence.newBuilder().setAttempt(attempt).setState(state)));
  }

  private static LogCommand.Builder request(Action action, long attempt) {
    return LogCommand.newBuilder()
        .setPromotion(
            PromoteRequest.newBuilder().setAction(action).setAttempt(attempt).setRevisionBump(100));
  }

  private void drain() {
    run(request(Action.FENCE, record().getAttempt()));
    run(fence(record().getAttempt(), StandbyStep.Fence.State.RAISING));
    run(fence(record().getAttempt(), StandbyStep.Fence.State.DRAINED));
  }

  @Test
  void clusterWithAKey_begins_isRejected() {
    var _ = member.put("a", "1");

    assertThat(member.executeRejected(command(StandbyStep.newBuilder().setBegin(true))))
        .isEqualTo(new Rejection.Standby(StandbyError.IN_USE));
  }

  @Test
  void step_proposedTwice_isAppliedOnce() {
    followEmptySource();
    LogCommand.Builder step = revisions(put("a", 2, 2, 1));
    run(step.clone());

    assertThat(member.executeRejected(step)).isEqualTo(OUT_OF_ORDER);
    assertThat(record().getPhase()).isEqualTo(Phase.FOLLOWING);
  }

  @Test
  void revision_lastEventContradictsTheCopy_stopsWithoutAnyOfIt() {
    followEmptySource();

    run(revisions(put("a", 2, 2, 1), put("b", 3, 3, 1), put("a", 2, 3, 7)));

    assertThat(record().getPhase()).isEqualTo(Phase.STOPPED);
    assertThat(member.keys()).containsExactly("a");
    assertThat(member.store.currentRevision()).isEqualTo(2);
  }

  @Test
  void stagedRevision_acrossARestart_appearsAtOnce() {
    followEmptySource();
    run(stage(put("a", 2, 2, 1)));
    member.close();
    open();
    assertThat(member.keys()).isEmpty();

    LogCommand.Builder rest = revisions(put("b", 2, 2, 1));
    rest.getStandbyStepBuilder().getRevisionsBuilder().setContinuesStaged(true);
    run(rest);

    assertThat(member.keys()).containsExactly("a", "b");
    assertThat(member.store.currentRevision()).isEqualTo(2);
  }

  @Test
  void forcedPromotion_duringALoad_waitsForItsEnd() {
    followEmptySource();
    run(revisions(put("old", 2, 2, 1)));
    run(stage(put("new", 5, 8, 3)));
    assertThat(member.keys()).containsExactly("old");
    run(rebase(9));

    assertThat(member.executeRejected(request(Action.FORCE, 0)))
        .isEqualTo(new Rejection.Standby(StandbyError.COPYING));
    while (record().hasLoad()) {
      run(next(StandbyStep.newBuilder().setLoad(1)));
    }
    run(request(Action.FORCE, 0));

    assertThat(member.keys()).containsExactly("new");
    assertThat(member.store.compactedRevision()).isEqualTo(109);
    assertThat(member.put("k", "v")).isEqualTo(110);
  }

  @Test
  void abortedAttempt_itsRequestsArriveLate_haveNoEffect() {
    followEmptySource();
    drain();
    run(request(Action.ABORT, 0));
    assertThat(member.executeRejected(request(Action.FENCE, 0))).isEqualTo(OUT_OF_ORDER);
    run(request(Action.FENCE, 1));
    run(fence(1, StandbyStep.Fence.State.RAISING));

    assertThat(member.executeRejected(fence(0, StandbyStep.Fence.State.DRAINED)))
        .isEqualTo(OUT_OF_ORDER);
    assertThat(member.executeRejected(fence(1, StandbyStep.Fence.State.LIFTED)))
        .isEqualTo(OUT_OF_ORDER);
    run(fence(1, StandbyStep.Fence.State.DRAINED));
    assertThat(member.executeRejected(request(Action.COMMIT, 0))).isEqualTo(OUT_OF_ORDER);
  }

  @Test
  void drainedStandby_receivesAnotherRevision_cannotCommit() {
    followEmptySource();
    drain();

    run(revisions(put("a", 2, 2, 1)));

    assertThat(member.executeRejected(request(Action.COMMIT, 0))).isEqualTo(OUT_OF_ORDER);
  }

  @Test
  void fenceAndCommit_requestOrStepAlone_changeNoPhase() {
    followEmptySource();
    assertThat(member.executeRejected(fence(0, StandbyStep.Fence.State.RAISING)))
        .isEqualTo(OUT_OF_ORDER);
    run(request(Action.FENCE, 0));
    assertThat(record().getPhase()).isEqualTo(Phase.FOLLOWING);
    drain();

    assertThat(member.executeRejected(fence(0, StandbyStep.Fence.State.CONFIRMED)))
        .isEqualTo(OUT_OF_ORDER);
    run(request(Action.COMMIT, 0));
    assertThat(record().getPhase()).isEqualTo(Phase.DRAINED);

    run(fence(0, StandbyStep.Fence.State.CONFIRMED));
    assertThat(record().getPhase()).isEqualTo(Phase.PROMOTED);
  }

  @Test
  void standby_forcedIntoANewCluster_keepsItsSourcesRevision() {
    followEmptySource();
    run(revisions(put("a", 2, 2, 1)));
    var sole = MemberChange.SoleMember.newBuilder().setId(7).setRevisionBump(100);

    run(LogCommand.newBuilder().setMemberChange(MemberChange.newBuilder().setSoleMember(sole)));

    assertThat(member.store.currentRevision()).isEqualTo(2);
  }

  @Test
  void drainedStandby_commitsUnconfirmed_bumpsAndCompactsTheRevision() {
    followEmptySource();
    run(revisions(put("a", 2, 2, 1)));
    drain();

    run(request(Action.COMMIT_UNCONFIRMED, 0));

    assertThat(member.store.compactedRevision()).isEqualTo(102);
    assertThat(member.put("k", "v")).isEqualTo(103);
    assertThat(record().getPromotion().getSourceRevision()).isEqualTo(2);
  }

  @Test
  void committedPromotion_abort_isRejected() {
    followEmptySource();
    drain();
    run(request(Action.COMMIT_UNCONFIRMED, 0));

    assertThat(member.executeRejected(request(Action.ABORT, 0)))
        .isEqualTo(new Rejection.Standby(StandbyError.NOT_A_STANDBY));
  }

  @Test
  void lease_outlivesItsTtlOnTheStandby_getsAllOfItAtThePromotion() {
    member.becomeLeader(4);
    followEmptySource();
    var lease = LeaseGrantRequest.newBuilder().setID(7).setTTL(10);
    run(
        next(
            StandbyStep.newBuilder().setLeases(StandbyStep.Leases.newBuilder().addGranted(lease))));
    member.tick(Duration.ofHours(1));
    drain();

    run(request(Action.COMMIT_UNCONFIRMED, 0));

    member.tick(Duration.ofSeconds(9));
    assertThat(member.store.leaseCount()).isOne();
    member.tick(Duration.ofSeconds(5));
    assertThat(member.store.leaseCount()).isZero();
  }
}
