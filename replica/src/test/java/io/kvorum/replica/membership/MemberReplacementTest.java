package io.kvorum.replica.membership;

import static io.kvorum.replica.membership.MembershipCommands.MAX_BARRED_URLS;
import static io.kvorum.replica.membership.MembershipCommands.MAX_REPLACED_LEARNERS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.apply.ApplyFixture;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.MembershipError;
import io.kvorum.replica.command.Rejection;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.MemberAttributes;
import io.kvorum.replica.proto.command.MemberChange;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.state.ClusterState;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests how replacements are applied (raft-M16), and what the cluster remembers of removals. The
/// voters are the initial member and members 20 to 23.
class MemberReplacementTest {
  private static final long INITIAL = ApplyFixture.INITIAL_MEMBER.getId();

  @TempDir Path directory;
  private ApplyFixture fixture;

  @BeforeEach
  void open() {
    fixture = new ApplyFixture(directory);
    LongStream.rangeClosed(20, 23).forEach(id -> apply(add(id, url(id), false)));
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private static String url(long host) {
    return "http://host-" + host + ":2380";
  }

  private static MemberChange.Builder add(long id, String url, boolean isLearner) {
    return MemberChange.newBuilder()
        .setAdded(
            MemberChange.Added.newBuilder()
                .setId(id)
                .addPeerUrls(url)
                .setLearner(isLearner)
                .setMaxLearners(1));
  }

  private static MemberChange.Builder join(long id, String url) {
    MemberChange.Builder change = add(id, url, true);
    change.getAddedBuilder().setAutomatic(true);
    return change;
  }

  private static MemberChange.Builder replace(long oldId, long newId, String url) {
    return MemberChange.newBuilder()
        .setReplaced(
            MemberChange.Replaced.newBuilder().setOldId(oldId).setNewId(newId).addPeerUrls(url));
  }

  private static MemberChange.Builder remove(long id) {
    return MemberChange.newBuilder().setRemoved(id);
  }

  private void apply(MemberChange.Builder change) {
    fixture.executeSuccessfully(LogCommand.newBuilder().setMemberChange(change));
  }

  private void assertRejected(MemberChange.Builder change, MembershipError reason) {
    ClusterState before = state();
    assertThat(fixture.execute(LogCommand.newBuilder().setMemberChange(change)))
        .isEqualTo(new ApplyResult.Rejected(new Rejection.Membership(reason)));
    assertThat(state()).isEqualTo(before);
  }

  private ClusterState state() {
    return fixture.batchApplier.clusterState();
  }

  private List<MemberId> replacements() {
    return ClusterState.replacements(state().membership());
  }

  private static List<MemberId> ids(long... ids) {
    return LongStream.of(ids).mapToObj(MemberId::new).toList();
  }

  @Test
  void voter_replaced_hasASuccessorWithItsNameAfterARestart() {
    fixture.executeSuccessfully(
        LogCommand.newBuilder()
            .setMemberAttributes(
                MemberAttributes.newBuilder()
                    .setMemberId(20)
                    .setName("n2")
                    .addClientUrls("http://a:1")));

    apply(replace(20, 70, url(20)));
    fixture.close();
    fixture = new ApplyFixture(directory);

    assertThat(state().configurationAt(1))
        .isEqualTo(Configuration.of(ids(INITIAL, 21, 22, 23), ids(70)));
    assertThat(state().membership().getMembersList())
        .contains(
            Member.newBuilder()
                .setId(70)
                .setName("n2")
                .addPeerUrls(url(20))
                .setLearner(true)
                .setReplacement(true)
                .build());
    assertThat(state().isRemoved(new MemberId(20))).isTrue();
  }

  @Test
  void replacement_duplicatedOrOvertakenByARemoval_isRejected() {
    apply(replace(20, 70, url(20)));
    assertRejected(replace(20, 70, url(20)), MembershipError.MEMBER_NOT_FOUND);
    assertRejected(replace(20, 71, url(20)), MembershipError.MEMBER_NOT_FOUND);

    apply(remove(70));
    assertRejected(replace(70, 71, url(20)), MembershipError.MEMBER_NOT_FOUND);
  }

  @Test
  void replacement_withAnIdOrUrlThatIsTaken_isRejected() {
    apply(remove(23));

    assertRejected(replace(20, 21, url(20)), MembershipError.MEMBER_EXISTS);
    assertRejected(replace(20, 23, url(20)), MembershipError.MEMBER_EXISTS);
    assertRejected(replace(20, 70, url(21)), MembershipError.PEER_URL_EXISTS);
    assertRejected(replace(20, 70, url(23)), MembershipError.REMOVED_BY_OPERATOR);
  }

  @Test
  void secondVoter_replaced_waitsForThePromotionOrRemovalOfTheFirst() {
    apply(replace(20, 70, url(20)));
    assertRejected(replace(21, 71, url(21)), MembershipError.REPLACEMENT_IN_PROGRESS);

    apply(MemberChange.newBuilder().setPromoted(70));
    apply(replace(21, 71, url(21)));
    assertRejected(replace(22, 72, url(22)), MembershipError.REPLACEMENT_IN_PROGRESS);

    apply(remove(71));
    apply(replace(22, 72, url(22)));
    assertThat(replacements()).isEqualTo(ids(72));
  }

  @Test
  void oneOfTwoVoters_replaced_isRejected() {
    LongStream.of(21, 22, 23).forEach(id -> apply(remove(id)));

    assertRejected(replace(20, 70, url(20)), MembershipError.UNHEALTHY);
  }

  @Test
  void learnersAtTheLimit_replaced_onlyAVotersSuccessorIsMarked() {
    apply(add(30, url(30), true));
    apply(replace(20, 70, url(20)));

    apply(replace(70, 71, url(20)));
    apply(replace(30, 31, url(30)));

    assertThat(state().configurationAt(1).learners()).containsExactlyElementsOf(ids(31, 71));
    assertThat(replacements()).isEqualTo(ids(71));
    assertRejected(replace(71, 70, url(20)), MembershipError.MEMBER_EXISTS);
  }

  @Test
  void replacement_wipedOverAndOver_isRememberedUpToTheLimit() {
    apply(replace(20, 1_000, url(20)));

    LongStream.rangeClosed(1_000, 1_000 + MAX_REPLACED_LEARNERS)
        .forEach(id -> apply(replace(id, id + 1, url(20))));

    assertThat(state().membership().getRemovedList()).containsExactly(20L);
    assertThat(state().isRemoved(new MemberId(1_000))).isFalse();
    assertThat(state().isRemoved(new MemberId(1_001))).isTrue();
  }

  @Test
  void removedMember_joins_isRejectedUntilAnOperatorAddsIt() {
    apply(remove(20));
    assertRejected(join(70, url(20)), MembershipError.REMOVED_BY_OPERATOR);
    apply(join(30, url(30)));

    apply(add(70, url(20), false));

    apply(replace(70, 71, url(20)));
    assertThat(state().membership().getBarredPeerUrlsList()).isEmpty();
  }

  @Test
  void manyMembers_removed_onlyTheLatestUrlsAreBarred() {
    apply(remove(20));
    MemberChange.Builder wide = add(30, url(1_000), true);
    LongStream.range(1, MAX_BARRED_URLS)
        .forEach(host -> wide.getAddedBuilder().addPeerUrls(url(1_000 + host)));
    apply(wide);

    apply(remove(30));

    assertRejected(join(70, url(1_000)), MembershipError.REMOVED_BY_OPERATOR);
    apply(join(70, url(20)));
  }

  @Test
  void replacement_forcedAsSoleMember_losesItsMarkAndBarsNobody() {
    apply(remove(23));
    apply(replace(20, 70, url(20)));

    apply(MemberChange.newBuilder().setSoleMember(MemberChange.SoleMember.newBuilder().setId(70)));

    assertThat(state().membership().getMembersList())
        .containsExactly(Member.newBuilder().setId(70).addPeerUrls(url(20)).build());
    assertThat(state().membership().getBarredPeerUrlsList()).containsExactly(url(23));
  }
}
