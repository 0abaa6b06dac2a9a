package io.kvorum.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.adoption.AdoptionPolicy.Peer;
import io.kvorum.adoption.AdoptionPolicy.Step;
import io.kvorum.replica.proto.peer.AdoptionDecision;
import io.kvorum.replica.proto.peer.AdoptionReport;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.proto.storage.Membership;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Member 1 has the most up-to-date log, although that of member 2 is longer.
class AdoptionPolicyTest {
  private static final Membership MEMBERS =
      Membership.newBuilder()
          .addMembers(member(1))
          .addMembers(member(2))
          .addMembers(member(3))
          .addMembers(member(4).setLearner(true))
          .build();

  private final AdoptionReport.Builder first = report(1).setLastTerm(5).setLastIndex(30);
  private final AdoptionReport.Builder second = report(2).setLastTerm(4).setLastIndex(35);
  private final AdoptionReport.Builder third = report(3).setLastTerm(5).setLastIndex(29);
  private final SortedMap<String, Peer> others = new TreeMap<>();

  private static Member.Builder member(long id) {
    return Member.newBuilder().setId(id).addPeerUrls("url" + id);
  }

  private static AdoptionReport.Builder report(long id) {
    return AdoptionReport.newBuilder()
        .setClusterId(77)
        .setMemberId(id)
        .setAppliedIndex(20)
        .setRevision(12)
        .putKeyHashes(12, 0xabc)
        .setMembership(MEMBERS);
  }

  private Step decide(AdoptionReport.Builder self, AdoptionReport.Builder... waiting) {
    SortedMap<String, Peer> peers = new TreeMap<>(others);
    for (AdoptionReport.Builder report : waiting) {
      peers.put("url" + report.getMemberId(), new Peer.Waiting(report.build()));
    }
    return AdoptionPolicy.decide(self.build(), peers);
  }

  private static void assertWaits(Step step, String reason) {
    assertThat(step)
        .isInstanceOfSatisfying(
            Step.Wait.class, wait -> assertThat(wait.reason()).contains(reason));
  }

  private AdoptionDecision decision() {
    first.setConvertedRevision(18);
    return ((Step.Install) decide(first, second.setEtcdDisabled(true), third.setEtcdDisabled(true)))
        .decision();
  }

  @Test
  void allVotersWaiting_decided_eachConvertsBeforeAnyDisablesEtcd() {
    third.clearKeyHashes();

    assertThat(decide(third, first, second)).isEqualTo(new Step.Convert(MEMBERS, Set.of(12L)));
    assertWaits(decide(second, first, third), "member 3 at url3 is converting");
  }

  @Test
  void keysDifferAtTheSameRevision_decided_nobodyDisablesEtcd() {
    first.setConvertedRevision(18).putKeyHashes(12, 0xbad);

    assertWaits(
        decide(second, first, third), "[[member 2 at url2, member 3 at url3], [member 1 at url1]]");
  }

  @Test
  void voterLacksARevision_decided_isNotComparedThere() {
    first.putKeyHashes(9, 0);
    second.putKeyHashes(9, 0xdef);
    third.setAppliedIndex(15).setRevision(9).putKeyHashes(9, 0xdef).putKeyHashes(12, 0);

    assertThat(decide(second, first, third)).isEqualTo(new Step.DisableEtcd());
  }

  @Test
  void sourceHasConverted_decided_othersDisableEtcdBeforeItInstalls() {
    first.setConvertedRevision(18);

    assertThat(decide(second, first, third)).isEqualTo(new Step.DisableEtcd());
    assertWaits(decide(first, second.setEtcdDisabled(true), third), "member 3 at url3 has yet to");
    assertWaits(decide(second, first, third), "is waiting for the others");
    assertThat(decide(first, second, third.setEtcdDisabled(true))).isInstanceOf(Step.Install.class);
  }

  @Test
  void voterAbsent_decided_waitsAndSaysWhy() {
    first.setConvertedRevision(18);

    assertWaits(decide(second, first), "member 3 at url3 does not respond");
    assertWaits(decide(second, first, third.setClusterId(78)), "on another data directory");
    others.put("url3", new Peer.Etcd());
    assertWaits(decide(second, first), "member 3 at url3 is still running etcd");
  }

  @Test
  void learnerRunsEtcd_decided_waits() {
    others.put("url4", new Peer.Etcd());

    assertWaits(decide(first, second, third), "member 4 at url4 is still running etcd");
  }

  @Test
  void peerHasAppliedPromotion_decided_requiresTheNewVoter() {
    first.setMembershipChangeIndex(21);
    third.setAppliedIndex(21).setMembership(MEMBERS.toBuilder().setMembers(3, member(4)));

    assertWaits(decide(first, second, third), "member 4 at url4 does not respond");
  }

  @Test
  void membershipChangeAppliedNowhere_decided_waits() {
    first.setMembershipChangeIndex(21);

    assertWaits(decide(first, second, third), "during a membership change");
  }

  @Test
  void sameIndexWithAnotherRevision_decided_waits() {
    assertWaits(decide(first, second.setRevision(11), third), "contradict");
  }

  @Test
  void conversionBehindPeersDatabase_decided_nobodyDisablesEtcd() {
    third.setAppliedIndex(29).setRevision(19);
    first.setConvertedRevision(18);

    assertWaits(decide(second, first, third), "contradict");
  }

  @Test
  void decisionMade_unchangedMemberStarts_installs() {
    AdoptionDecision decision = decision();
    others.put("url1", new Peer.Decided(decision));

    assertThat(decide(second)).isEqualTo(new Step.Install(decision));
    assertThat(decide(report(4))).isEqualTo(new Step.Install(decision));
  }

  @Test
  void decisionMade_directoryUsedByEtcdSince_waits() {
    others.put("url3", new Peer.Decided(decision()));

    assertWaits(decide(second.setLastTerm(6)), "has since been used by etcd");
    assertWaits(decide(first), "or rolled back");
  }
}
