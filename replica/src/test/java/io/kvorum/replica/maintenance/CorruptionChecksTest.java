package io.kvorum.replica.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.HashResult;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.maintenance.CompactHashCheck.Result;
import io.kvorum.replica.maintenance.PeriodicHashCheck.Mismatch;
import io.kvorum.replica.maintenance.PeriodicHashCheck.Reason;
import io.kvorum.replica.peer.PeerResponse;
import io.kvorum.replica.peer.PeerResponse.CompactedRevision;
import io.kvorum.replica.peer.PeerResponse.FutureRevision;
import io.kvorum.replica.peer.PeerResponse.HashSuccess;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests the corruption checks (spec/operations.md §5.9). Member 1 compares its hash with its
/// peers' at revision 40, after a compaction at 30. It is at revision 45 when it rehashes.
class CorruptionChecksTest {
  private static final MemberId ONE = new MemberId(1);
  private static final MemberId TWO = new MemberId(2);
  private static final MemberId THREE = new MemberId(3);
  private static final int GOOD = 7001;
  private static final int BAD = 6666;
  private static final HashSuccess BEFORE = hashed(GOOD, 30, 40, 40);
  private static final HashSuccess AFTER = hashed(7002, 30, 45, 45);
  private static final HashSuccess HEALTHY = hashed(GOOD, 30, 40, 43);

  private static HashSuccess hashed(
      int hash, long compactRevision, long revision, long currentRevision) {
    return new HashSuccess(new HashResult(hash, compactRevision, revision), currentRevision);
  }

  private static NavigableMap<MemberId, Optional<PeerResponse.Hash>> responses(
      Optional<PeerResponse.Hash> two, Optional<PeerResponse.Hash> three) {
    NavigableMap<MemberId, Optional<PeerResponse.Hash>> responses = new TreeMap<>();
    responses.put(TWO, two);
    responses.put(THREE, three);
    return responses;
  }

  private static Optional<Mismatch> periodic(PeerResponse.Hash two) {
    return PeriodicHashCheck.evaluate(
        ONE, BEFORE, AFTER, responses(Optional.of(two), Optional.of(HEALTHY)));
  }

  private static Result compaction(PeerResponse.Hash two, PeerResponse.Hash three) {
    return CompactHashCheck.evaluate(
        ONE, BEFORE.result(), responses(Optional.of(two), Optional.of(three)));
  }

  @Test
  void initialCheck_eachResponseType_hasDistinctResult() {
    HashResult local = BEFORE.result();

    assertThat(InitialCheckResult.compare(local, Optional.of(HEALTHY)))
        .isEqualTo(InitialCheckResult.MATCH);
    assertThat(InitialCheckResult.compare(local, Optional.of(hashed(BAD, 30, 40, 40))))
        .isEqualTo(InitialCheckResult.HASH_MISMATCH);
    assertThat(InitialCheckResult.compare(local, Optional.of(hashed(BAD, 31, 40, 40))))
        .isEqualTo(InitialCheckResult.COMPACT_REVISION_MISMATCH);
    assertThat(InitialCheckResult.compare(local, Optional.of(new FutureRevision(39))))
        .isEqualTo(InitialCheckResult.PEER_BEHIND);
    assertThat(InitialCheckResult.compare(local, Optional.of(new CompactedRevision(41))))
        .isEqualTo(InitialCheckResult.LOCAL_BEHIND);
    assertThat(InitialCheckResult.compare(local, Optional.empty()))
        .isEqualTo(InitialCheckResult.NO_RESPONSE);
  }

  @ParameterizedTest
  @EnumSource(InitialCheckResult.class)
  void initialCheck_anyResultButMismatch_allowsStartup(InitialCheckResult result) {
    assertThat(result.isInconsistent()).isEqualTo(result == InitialCheckResult.HASH_MISMATCH);
  }

  @Test
  void periodic_allHashesEqual_reportsNoMismatch() {
    assertThat(periodic(HEALTHY)).isEmpty();
    assertThat(periodic(hashed(GOOD, 30, 40, 45))).isEmpty();
  }

  @Test
  void periodic_differentHashAtSameCompactRevision_isMismatch() {
    assertThat(periodic(hashed(BAD, 30, 40, 43))).contains(new Mismatch(TWO, Reason.HASH_MISMATCH));
  }

  @Test
  void periodic_differentHashAtDifferentCompactRevision_isNotMismatch() {
    assertThat(periodic(hashed(BAD, 29, 40, 43))).isEmpty();
  }

  @Test
  void periodic_revisionAheadOfLeader_isMismatch() {
    assertThat(periodic(hashed(GOOD, 30, 40, 46)))
        .contains(new Mismatch(TWO, Reason.REVISION_AHEAD));
  }

  @Test
  void periodic_compactRevisionAheadOfLeader_isMismatch() {
    assertThat(periodic(hashed(BAD, 31, 40, 43)))
        .contains(new Mismatch(TWO, Reason.COMPACTION_AHEAD));
    assertThat(periodic(new CompactedRevision(41)))
        .contains(new Mismatch(TWO, Reason.COMPACTION_AHEAD));
  }

  @Test
  void periodic_leaderCompactsConcurrently_reportsNoMismatch() {
    HashSuccess after = hashed(7002, 41, 45, 45);

    assertThat(
            PeriodicHashCheck.evaluate(
                ONE,
                BEFORE,
                after,
                responses(Optional.of(new CompactedRevision(41)), Optional.of(HEALTHY))))
        .isEmpty();
  }

  @Test
  void periodic_peerLaggingOrUnresponsive_isNotMismatch() {
    assertThat(periodic(new FutureRevision(39))).isEmpty();
    assertThat(
            PeriodicHashCheck.evaluate(
                ONE, BEFORE, AFTER, responses(Optional.empty(), Optional.empty())))
        .isEmpty();
  }

  @Test
  void periodic_twoMembersDiffer_onlyFirstIsReported() {
    Optional<PeerResponse.Hash> bad = Optional.of(hashed(BAD, 30, 40, 43));

    assertThat(PeriodicHashCheck.evaluate(ONE, BEFORE, AFTER, responses(bad, bad)))
        .contains(new Mismatch(TWO, Reason.HASH_MISMATCH));
  }

  @Test
  void periodic_localHashChangesWithoutWrite_isReportedFirst() {
    HashSuccess after = hashed(BAD, 30, 40, 40);

    assertThat(
            PeriodicHashCheck.evaluate(
                ONE,
                BEFORE,
                after,
                responses(Optional.of(hashed(BAD, 30, 40, 40)), Optional.of(HEALTHY))))
        .contains(new Mismatch(ONE, Reason.LOCAL_HASH_CHANGED));
  }

  @Test
  void compaction_allHashesEqual_isConsistent() {
    assertThat(compaction(HEALTHY, HEALTHY)).isEqualTo(new Result.Consistent());
  }

  @Test
  void compaction_oneMemberDiffers_isTheMinorityEvenIfItLeads() {
    HashSuccess bad = hashed(BAD, 30, 40, 43);

    assertThat(compaction(bad, HEALTHY)).isEqualTo(new Result.MinorityMismatch(List.of(TWO)));
    assertThat(compaction(bad, bad)).isEqualTo(new Result.MinorityMismatch(List.of(ONE)));
  }

  @Test
  void compaction_allHashesDiffer_hasNoMajority() {
    assertThat(compaction(hashed(BAD, 30, 40, 43), hashed(BAD + 1, 30, 40, 43)))
        .isEqualTo(new Result.NoMajority());
  }

  @Test
  void compaction_oneDiffersAndOneIsUnresponsive_hasNoMajority() {
    assertThat(
            CompactHashCheck.evaluate(
                ONE,
                BEFORE.result(),
                responses(Optional.of(hashed(BAD, 30, 40, 43)), Optional.empty())))
        .isEqualTo(new Result.NoMajority());
  }

  @Test
  void compaction_oneMemberLacksHash_isInconclusive() {
    assertThat(compaction(new CompactedRevision(50), HEALTHY)).isEqualTo(new Result.Inconclusive());
    assertThat(compaction(hashed(BAD, 29, 40, 43), HEALTHY)).isEqualTo(new Result.Inconclusive());
    assertThat(
            CompactHashCheck.evaluate(
                ONE, BEFORE.result(), responses(Optional.empty(), Optional.of(HEALTHY))))
        .isEqualTo(new Result.Inconclusive());
  }
}
