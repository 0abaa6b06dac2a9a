package io.kvorum.replica.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.apply.ApplyFixture;
import io.kvorum.replica.apply.RecordingApplyListener.Notification;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.MembershipError;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.MemberAddresses;
import io.kvorum.replica.proto.command.MemberChange;
import io.kvorum.replica.state.ClusterState;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests how configuration entries are applied (raft-M2).
class MemberChangeTest {
  private static final MemberId LEARNER = new MemberId(70);
  private static final MemberId INITIAL_MEMBER = new MemberId(ApplyFixture.INITIAL_MEMBER.getId());

  @TempDir Path directory;
  private ApplyFixture fixture;

  @BeforeEach
  void open() {
    fixture = new ApplyFixture(directory);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private static LogCommand.Builder addCommand(long id, String url, boolean learner) {
    return LogCommand.newBuilder()
        .setMemberChange(
            MemberChange.newBuilder()
                .setAdded(
                    MemberChange.Added.newBuilder()
                        .setId(id)
                        .addPeerUrls(url)
                        .setLearner(learner)
                        .setMaxLearners(1)));
  }

  private static LogCommand.Builder removeCommand(long id) {
    return LogCommand.newBuilder().setMemberChange(MemberChange.newBuilder().setRemoved(id));
  }

  private static LogCommand.Builder promoteCommand(long id) {
    return LogCommand.newBuilder().setMemberChange(MemberChange.newBuilder().setPromoted(id));
  }

  private void assertRejected(LogCommand.Builder command, MembershipError rejection) {
    assertThat(fixture.execute(command))
        .isEqualTo(new ApplyResult.Rejected(new Rejection.Membership(rejection)));
  }

  private List<Configuration> configurations() {
    return fixture.listener.all.stream()
        .filter(Notification.Configured.class::isInstance)
        .map(notification -> ((Notification.Configured) notification).configuration())
        .toList();
  }

  @Test
  void learner_addedPromotedRemoved_changesTheConfigurationEachTime() {
    MemberId added = new MemberId(70);

    fixture.executeSuccessfully(addCommand(70, "http://10.0.0.7:2380", true));
    fixture.executeSuccessfully(promoteCommand(70));
    fixture.executeSuccessfully(removeCommand(70));

    assertThat(configurations())
        .containsExactly(
            Configuration.of(List.of(INITIAL_MEMBER), List.of(added)),
            Configuration.ofVoters(List.of(INITIAL_MEMBER, added)),
            Configuration.ofVoters(List.of(INITIAL_MEMBER)));
    assertThat(fixture.batchApplier.clusterState().isRemoved(added)).isTrue();
  }

  @Test
  void invalidChange_changesNothingButIsStillReported() {
    fixture.executeSuccessfully(addCommand(70, "http://10.0.0.7:2380", true));
    fixture.executeSuccessfully(removeCommand(70));
    var before = fixture.batchApplier.clusterState();

    assertRejected(
        addCommand(INITIAL_MEMBER.value(), "http://10.0.0.8:2380", false),
        MembershipError.MEMBER_EXISTS);
    assertRejected(addCommand(70, "http://10.0.0.7:2380", false), MembershipError.MEMBER_EXISTS);
    assertRejected(
        addCommand(71, ApplyFixture.INITIAL_MEMBER.getPeerUrls(0), false),
        MembershipError.PEER_URL_EXISTS);
    assertRejected(removeCommand(70), MembershipError.MEMBER_NOT_FOUND);
    assertRejected(removeCommand(INITIAL_MEMBER.value()), MembershipError.NOT_ENOUGH_STARTED);
    assertRejected(promoteCommand(INITIAL_MEMBER.value()), MembershipError.NOT_A_LEARNER);
    assertRejected(promoteCommand(99), MembershipError.MEMBER_NOT_FOUND);

    assertThat(fixture.batchApplier.clusterState()).isEqualTo(before);
    assertThat(configurations()).hasSize(2 + 7);
    assertThat(configurations().getLast())
        .isEqualTo(Configuration.ofVoters(List.of(INITIAL_MEMBER)));
  }

  private static LogCommand.Builder forceSoleMemberCommand(long id, String url) {
    return LogCommand.newBuilder()
        .setMemberChange(
            MemberChange.newBuilder()
                .setSoleMember(MemberChange.SoleMember.newBuilder().setId(id).addPeerUrls(url)));
  }

  @Test
  void learner_forcedAsSoleMember_becomesVoter_andOthersStayRemoved() {
    fixture.executeSuccessfully(addCommand(70, "http://10.0.0.7:2380", true));
    fixture.executeSuccessfully(addCommand(71, "http://10.0.0.8:2380", false));

    fixture.executeSuccessfully(forceSoleMemberCommand(70, "http://elsewhere:2380"));

    ClusterState state = fixture.batchApplier.clusterState();
    assertThat(configurations().getLast()).isEqualTo(Configuration.ofVoters(List.of(LEARNER)));
    assertThat(state.membership().getMembers(0).getPeerUrlsList())
        .containsExactly("http://10.0.0.7:2380");
    assertThat(state.membership().getRemovedList()).containsExactly(INITIAL_MEMBER.value(), 71L);
    assertRejected(addCommand(71, "http://10.0.0.9:2380", false), MembershipError.MEMBER_EXISTS);

    fixture.executeSuccessfully(forceSoleMemberCommand(70, "http://elsewhere:2380"));
    assertThat(fixture.batchApplier.clusterState()).as("after reapplying").isEqualTo(state);
  }

  @Test
  void removedMember_forcedAsSoleMember_isMemberAgain() {
    fixture.executeSuccessfully(addCommand(70, "http://10.0.0.7:2380", false));
    fixture.executeSuccessfully(removeCommand(70));

    fixture.executeSuccessfully(forceSoleMemberCommand(70, "http://10.0.0.70:2380"));

    ClusterState state = fixture.batchApplier.clusterState();
    assertThat(configurations().getLast()).isEqualTo(Configuration.ofVoters(List.of(LEARNER)));
    assertThat(state.membership().getMembers(0).getPeerUrlsList())
        .containsExactly("http://10.0.0.70:2380");
    assertThat(state.membership().getRemovedList()).containsExactly(INITIAL_MEMBER.value());
  }

  @Test
  void secondLearner_exceedsLimit_isRejected() {
    fixture.executeSuccessfully(addCommand(70, "http://10.0.0.7:2380", true));

    assertRejected(addCommand(71, "http://10.0.0.8:2380", true), MembershipError.TOO_MANY_LEARNERS);
  }

  @Test
  void addresses_changed_areReportedAndSurviveRestart() {
    fixture.executeSuccessfully(
        LogCommand.newBuilder()
            .setMemberAddresses(
                MemberAddresses.newBuilder()
                    .setMemberId(INITIAL_MEMBER.value())
                    .addPeerUrls("http://10.0.0.99:2380")));

    assertThat(fixture.listener.all).hasAtLeastOneElementOfType(Notification.Membership.class);
    fixture.close();
    fixture = new ApplyFixture(directory);
    assertThat(fixture.batchApplier.clusterState().membership().getMembers(0).getPeerUrlsList())
        .containsExactly("http://10.0.0.99:2380");
  }
}
