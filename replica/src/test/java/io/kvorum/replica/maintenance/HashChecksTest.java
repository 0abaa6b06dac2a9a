package io.kvorum.replica.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.HashResult;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.maintenance.CompactHashCheck.Verdict;
import io.kvorum.replica.maintenance.PeriodicHashCheck.Reason;
import io.kvorum.replica.maintenance.PeriodicHashCheck.Suspect;
import io.kvorum.replica.peer.PeerResponse;
import io.kvorum.replica.peer.PeerResponse.CompactedRevision;
import io.kvorum.replica.peer.PeerResponse.FutureRevision;
import io.kvorum.replica.peer.PeerResponse.Hashed;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests the corruption checks (spec/operations.md §5.9). Member 1 compares its hash with its
/// peers' at revision 40, after a compaction at 30. It is at revision 45 when it rehashes.
class HashChecksTest {
  private static final MemberId ONE = new MemberId(1);
  private static final MemberId TWO = new MemberId(2);
  private static final MemberId THREE = new MemberId(3);
  private static final int GOOD = 7001;
  private static final int BAD = 6666;
  private static final Hashed BEFORE = hashed(GOOD, 30, 40, 40);
  private static final Hashed AFTER = hashed(7002, 30, 45, 45);
  private static final Hashed HEALTHY = hashed(GOOD, 30, 40, 43);

  private static Hashed hashed(
      int hash, long compactRevision, long revision, long currentRevision) {
    return new Hashed(new HashResult(hash, compactRevision, revision), currentRevision);
  }

  private static NavigableMap<MemberId, Optional<PeerResponse.Hash>> responses(
      Optional<PeerResponse.Hash> two, Optional<PeerResponse.Hash> three) {
    NavigableMap<MemberId, Optional<PeerResponse.Hash>> responses = new TreeMap<>();
    responses.put(TWO, two);
    responses.put(THREE, three);
    return responses;
  }

  private static Optional<Suspect> periodic(PeerResponse.Hash two) {
    return PeriodicHashCheck.evaluate(
        ONE, BEFORE, AFTER, responses(Optional.of(two), Optional.of(HEALTHY)));
  }

  private static Verdict compaction(PeerResponse.Hash two, PeerResponse.Hash three) {
    return CompactHashCheck.evaluate(
        ONE, BEFORE.result(), responses(Optional.of(two), Optional.of(three)));
  }

  @Test
  void initialCheck_eachResponseType_hasDistinctResult() {
    HashResult own = BEFORE.result();

    assertThat(InitialCheckResult.compare(own, Optional.of(HEALTHY)))
        .isEqualTo(InitialCheckResult.MATCH);
    assertThat(InitialCheckResult.compare(own, Optional.of(hashed(BAD, 30, 40, 40))))
        .isEqualTo(InitialCheckResult.HASH_MISMATCH);
    assertThat(InitialCheckResult.compare(own, Optional.of(hashed(BAD, 31, 40, 40))))
        .isEqualTo(InitialCheckResult.COMPACT_REVISION_MISMATCH);
    assertThat(InitialCheckResult.compare(own, Optional.of(new FutureRevision(39))))
        .isEqualTo(InitialCheckResult.PEER_BEHIND);
    assertThat(InitialCheckResult.compare(own, Optional.of(new CompactedRevision(41))))
        .isEqualTo(InitialCheckResult.LOCAL_BEHIND);
    assertThat(InitialCheckResult.compare(own, Optional.empty()))
        .isEqualTo(InitialCheckResult.NO_RESPONSE);
  }

  @ParameterizedTest
  @EnumSource(InitialCheckResult.class)
  void initialCheck_anyResultButMismatch_allowsStartup(InitialCheckResult finding) {
    assertThat(finding.isInconsistent()).isEqualTo(finding == InitialCheckResult.HASH_MISMATCH);
  }

  @Test
  void periodic_allHashesEqual_noMemberIsSuspected() {
    assertThat(periodic(HEALTHY)).isEmpty();
    assertThat(periodic(hashed(GOOD, 30, 40, 45))).isEmpty();
  }

  @Test
  void periodic_otherHashAtTheSameCompaction_isSuspected() {
    assertThat(periodic(hashed(BAD, 30, 40, 43))).contains(new Suspect(TWO, Reason.HASH_MISMATCH));
  }

  @Test
  void periodic_otherHashAtAnotherCompaction_isNotSuspected() {
    assertThat(periodic(hashed(BAD, 29, 40, 43))).isEmpty();
  }

  @Test
  void periodic_largerRevisionThanTheLeaders_isSuspected() {
    assertThat(periodic(hashed(GOOD, 30, 40, 46)))
        .contains(new Suspect(TWO, Reason.REVISION_AHEAD));
  }

  @Test
  void periodic_largerCompactRevisionThanTheLeaders_isSuspected() {
    assertThat(periodic(hashed(BAD, 31, 40, 43)))
        .contains(new Suspect(TWO, Reason.COMPACTION_AHEAD));
    assertThat(periodic(new CompactedRevision(41)))
        .contains(new Suspect(TWO, Reason.COMPACTION_AHEAD));
  }

  @Test
  void periodic_leaderCompactsConcurrently_noMemberIsSuspected() {
    Hashed after = hashed(7002, 41, 45, 45);

    assertThat(
            PeriodicHashCheck.evaluate(
                ONE,
                BEFORE,
                after,
                responses(Optional.of(new CompactedRevision(41)), Optional.of(HEALTHY))))
        .isEmpty();
  }

  @Test
  void periodic_peerIsBehindOrDoesNotRespond_isNotSuspected() {
    assertThat(periodic(new FutureRevision(39))).isEmpty();
    assertThat(
            PeriodicHashCheck.evaluate(
                ONE, BEFORE, AFTER, responses(Optional.empty(), Optional.empty())))
        .isEmpty();
  }

  @Test
  void periodic_twoMembersDiffer_onlyTheFirstIsSuspected() {
    Optional<PeerResponse.Hash> bad = Optional.of(hashed(BAD, 30, 40, 43));

    assertThat(PeriodicHashCheck.evaluate(ONE, BEFORE, AFTER, responses(bad, bad)))
        .contains(new Suspect(TWO, Reason.HASH_MISMATCH));
  }

  @Test
  void periodic_ownHashChangesWithoutAWrite_isSuspectedFirst() {
    Hashed after = hashed(BAD, 30, 40, 40);

    assertThat(
            PeriodicHashCheck.evaluate(
                ONE,
                BEFORE,
                after,
                responses(Optional.of(hashed(BAD, 30, 40, 40)), Optional.of(HEALTHY))))
        .contains(new Suspect(ONE, Reason.LOCAL_HASH_CHANGED));
  }

  @Test
  void compaction_allHashesAreEqual_allMembersHaveTheSameData() {
    assertThat(compaction(HEALTHY, HEALTHY)).isEqualTo(new Verdict.Same());
  }

  @Test
  void compaction_oneMemberDiffers_isTheMinorityEvenIfItLeads() {
    Hashed bad = hashed(BAD, 30, 40, 43);

    assertThat(compaction(bad, HEALTHY)).isEqualTo(new Verdict.Minority(List.of(TWO)));
    assertThat(compaction(bad, bad)).isEqualTo(new Verdict.Minority(List.of(ONE)));
  }

  @Test
  void compaction_allHashesDiffer_hasNoMajority() {
    assertThat(compaction(hashed(BAD, 30, 40, 43), hashed(BAD + 1, 30, 40, 43)))
        .isEqualTo(new Verdict.NoMajority());
  }

  @Test
  void compaction_oneDiffersAndOneIsUnresponsive_hasNoMajority() {
    assertThat(
            CompactHashCheck.evaluate(
                ONE,
                BEFORE.result(),
                responses(Optional.of(hashed(BAD, 30, 40, 43)), Optional.empty())))
        .isEqualTo(new Verdict.NoMajority());
  }

  @Test
  void compaction_oneMemberHasNoHashOfIt_isIncomplete() {
    assertThat(compaction(new CompactedRevision(50), HEALTHY)).isEqualTo(new Verdict.Incomplete());
    assertThat(compaction(hashed(BAD, 29, 40, 43), HEALTHY)).isEqualTo(new Verdict.Incomplete());
    assertThat(
            CompactHashCheck.evaluate(
                ONE, BEFORE.result(), responses(Optional.empty(), Optional.of(HEALTHY))))
        .isEqualTo(new Verdict.Incomplete());
  }
}
