package io.kvorum.admin.doctor;

import static io.kvorum.proto.health.Finding.Severity.CRITICAL;
import static io.kvorum.proto.health.Finding.Severity.INFO;
import static io.kvorum.proto.health.Finding.Severity.OK;
import static io.kvorum.proto.health.Finding.Severity.WARNING;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.kvorum.archive.ArchiveFeature;
import io.kvorum.archive.ArchiveProvider;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.proto.health.Finding;
import io.kvorum.proto.health.Finding.Severity;
import io.kvorum.proto.health.MemberHealth;
import io.kvorum.replica.peer.PeerBroadcaster.MemberResponse;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.replica.proto.peer.ServerStatus;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.server.admission.Refusals;
import io.kvorum.server.health.ClusterReport;
import io.kvorum.server.health.DiagnosticCheck;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Each test changes the reports of a flawless cluster, in which n1 observes and n2 leads.
class DiagnosisTest {
  private static final List<DiagnosticCheck> FEATURE_CHECKS =
      new ArchiveFeature(ArchiveProvider.BUILT_IN).diagnosticChecks();
  private static final String FLAWLESS =
      """
      health {
        role: FOLLOWER disk_latency_micros: 1500 uptime_millis: 600000
        size_bytes: 1048576 quota_bytes: 104857600
      }
      raft {
        term: 7 leader_id: 2 election_timeout_millis: 1000
        commit_index: 900 earlier_commit_index: 800 applied_index: 900
      }
      disk { recent_syncs: 32 }
      history {
        revision: 4711 size_bytes: 2048 auto_compaction: true
        undo_window { oldest_revision: 17 age_millis: 86400000 }
      }
      backups { download_age_millis: 180000 }
      auth_enabled: true
      listeners { url: "https://0.0.0.0:2379" exposed: true tls: true }
      """;

  private final Map<Integer, Member.Builder> members = new TreeMap<>();
  private final Map<Integer, HealthReport.Builder> reports = new TreeMap<>();

  private final Map<Long, ServerStatus> statuses = new TreeMap<>();
  private final List<Long> connected = new ArrayList<>();

  DiagnosisTest() {
    add(1, 2, 3);
    change(2, "health { role: LEADER }");
  }

  private void add(int... ids) {
    for (int id : ids) {
      members.put(
          id,
          Member.newBuilder()
              .setId(id)
              .setName("n" + id)
              .addPeerUrls("https://10.0.0." + id + ":2380")
              .addClientUrls("https://10.0.0." + id + ":2379"));
      reports.put(id, HealthReport.newBuilder());
      change(id, FLAWLESS);
      change(id, "health { member { id: %d name: 'n%d' } }".formatted(id, id));
    }
  }

  private void change(int id, String text) {
    try {
      TextFormat.merge(text, reports.getOrDefault(id, HealthReport.newBuilder()));
    } catch (TextFormat.ParseException e) {
      throw new IllegalArgumentException(text, e);
    }
  }

  private void changeAll(String text) {
    reports.keySet().forEach(id -> change(id, text));
  }

  private void addLearner(int id) {
    add(id);
    members.computeIfPresent(id, (_, member) -> member.setLearner(true));
  }

  private void stop(Integer... ids) {
    List.of(ids).forEach(reports::remove);
  }

  private void loseLeader(long millisAgo) {
    changeAll(
        "health { role: CANDIDATE } raft { leader_id: 0 leaderless_millis: " + millisAgo + "}");
  }

  private static long days(int count) {
    return Duration.ofDays(count).toMillis();
  }

  private DoctorResponse diagnose() {
    return diagnose(/* isRoot= */ true);
  }

  private DoctorResponse diagnose(boolean isRoot) {
    ClusterReport cluster = cluster();
    return Diagnosis.of(
        cluster,
        Optional.empty(),
        isRoot,
        FEATURE_CHECKS.stream().map(it -> it.diagnose(cluster)).toList());
  }

  private ClusterReport cluster() {
    return new ClusterReport(
        "n1",
        members.entrySet().stream()
            .map(member ->
                new MemberResponse<>(
                    member.getValue().build(),
                    Optional.ofNullable(reports.get(member.getKey()))
                        .map(HealthReport.Builder::build)))
            .toList(),
        statuses,
        connected);
  }

  /// Returns the findings that are not OK, as `SEVERITY check`.
  private List<String> problems() {
    return diagnose().getFindingsList().stream()
        .filter(finding -> finding.getSeverity() != OK)
        .map(finding -> finding.getSeverity() + " " + finding.getCheck())
        .toList();
  }

  private Finding worst() {
    return diagnose().getFindings(0);
  }

  @Test
  void quorumOfNewerMembers_oneSpeaksAnOlderProtocol_onlyThatOneIsToBeRestarted() {
    stop(3);
    changeAll("protocol_mismatches { member_id: 3 peer_version: 4 own_version: 5 }");

    assertThat(problems()).containsExactly("WARNING quorum", "WARNING members");
    assertThat(diagnose().getFindings(1).getRemedy())
        .startsWith("Restart it with the build that n1 runs");
  }

  private void assertOnlyProblem(Severity severity, String check, String message, String remedy) {
    assertThat(problems()).containsExactly(severity + " " + check);
    assertThat(diagnose().getSeverity()).isEqualTo(severity);
    assertThat(worst().getMessage()).contains(message);
    assertThat(worst().getRemedy()).contains(remedy);
  }

  @Test
  void oneClockIsFast_diagnosed_warnsAboutThatMember() {
    changeAll("clock_millis: 1000000");
    change(2, "clock_millis: 1002000");
    assertThat(problems()).isEmpty();

    change(2, "clock_millis: 1000000");
    change(3, "clock_millis: " + (1_000_000 + Duration.ofHours(8).toMillis()));

    assertOnlyProblem(WARNING, "clock", "The clock of n3 is 8 hours ahead of that of n2", "NTP");
    assertThat(ClockCheck.hasDrift(cluster(), 3)).isTrue();
    assertThat(ClockCheck.hasDrift(cluster(), 1)).isFalse();
  }

  @Test
  void leaderHasTheHighestPriorityOfTheVoters_diagnosed_listsThePriorities() {
    change(2, "health { leader_priority: 5 }");
    addLearner(4);
    change(4, "health { leader_priority: 9 }");

    assertThat(problems()).isEmpty();
    assertThat(diagnose().getFindingsList())
        .extracting(Finding::getMessage)
        .contains(
            "n2 leads with the highest priority. The priorities are 0 for n1, 5 for n2, and 0 for"
                + " n3.");
  }

  @Test
  void followerHasAHigherPriority_diagnosed_saysWhenLeadershipMoves() {
    change(3, "health { leader_priority: 5 }");

    assertOnlyProblem(INFO, "priority", "n2 leads without the highest priority", "ten seconds");
  }

  @Test
  void flawlessCluster_diagnosed_everyCheckPasses() {
    change(3, "certificates { endpoint: 'peer' remaining_millis: " + days(14) + "}");

    DoctorResponse response = diagnose();

    assertThat(response.getSeverity()).isEqualTo(OK);
    assertThat(response.getFailureTolerance()).isEqualTo(1);
    assertThat(response.getVerdict())
        .isEqualTo("The cluster is healthy. It can tolerate the failure of 1 voting member.");
    assertThat(response.getFindingsList())
        .map(finding -> finding.getCheck() + ": " + finding.getMessage() + finding.getRemedy())
        .containsExactly(
            "quorum: 3 of 3 voting members are available, and a quorum is 2.",
            "members: Every member responds.",
            "disk: The slowest disk syncs the log in 1.5 ms.",
            "leader: n2 is the leader in term 7.",
            "lag: No member that responds is more than 5 seconds behind.",
            "alarms: No alarm is active.",
            "quota: The store uses 1.0 MiB, which is 1% of the 100.0 MiB quota of n1.",
            "compaction: The history is compacted automatically.",
            "undo: Undo reaches back to revision 17, 24 hours ago.",
            "snapshot: A joining member downloads a snapshot of about 1.0 MiB before compression,"
                + " including 0 bytes for the undo window.",
            "refusals: No member that responds has refused a client in the last hour.",
            "backup: The latest known backup was downloaded from n1 3 minutes ago.",
            "certificates: The first certificate expires in 14 days.",
            "tls: All client and peer traffic that crosses the network uses TLS.",
            "auth: Authentication is enabled.");
  }

  @Test
  void oneUndoWindowCutShort_diagnosed_reportsThatOne() {
    change(3, "history { undo_window { oldest_revision: 40 age_millis: 600000 limit: DISK } }");

    assertThat(diagnose().getFindings(0).getMessage())
        .isEqualTo(
            "Undo reaches back to revision 40, 10 minutes ago. The undo window of n3 was cut short"
                + " to free disk space.");
    assertThat(diagnose(/* isRoot= */ false).getFindings(0).getMessage())
        .contains("For you, the history starts at the latest compaction.");
  }

  @Test
  void undoWindowsDiffer_diagnosed_showsTheLargestSnapshot() {
    change(2, "history { undo_window { size_bytes: 5242880 } }");
    change(3, "history { undo_window { size_bytes: 35651584 } }"); // too large to be sent

    assertThat(problems()).isEmpty();
    assertThat(diagnose().getFindingsList())
        .extracting(Finding::getMessage)
        .contains(
            "A joining member downloads a snapshot of about 6.0 MiB before compression, including"
                + " 5.0 MiB for the undo window.");
  }

  @Test
  void oneMemberStartedANewUndoWindow_diagnosed_namesOneThatReachesFurther() {
    change(2, "history { undo_window { size_bytes: 35651584 } }");
    change(3, "history { undo_window { oldest_revision: 40 age_millis: 600000 } }");

    assertThat(diagnose().getFindings(0).getMessage())
        .isEqualTo(
            "Undo reaches back to revision 40, 10 minutes ago. The undo window of n3 is much"
                + " shorter than that of n2, which reaches revision 17. That is normal after a"
                + " snapshot.");
  }

  private void refuse(int id, String reason, long count, Duration age) {
    change(
        id,
        "refusals { reason: '%s' count: %d age_millis: %d tenant: 'user alice' }"
            .formatted(reason, count, age.toMillis()));
  }

  @Test
  void ongoingRefusals_diagnosed_warnsAndNamesTheTenant() {
    refuse(3, "overload", 17, Duration.ofSeconds(59));

    assertOnlyProblem(
        WARNING,
        "refusals",
        "n3 rejected a call because it was overloaded. It has done so 17 times since it started,"
            + " most recently 59 seconds ago, to user alice.",
        "kvorum ctl top");
  }

  @Test
  void refusals_diagnosedWithoutTheRootRole_hidesTheTenant() {
    refuse(3, "memory", 17, Duration.ofSeconds(5));

    DoctorResponse response = diagnose(/* isRoot= */ false);

    assertThat(response.getFindings(0).getMessage()).endsWith("most recently 5 seconds ago.");
    assertThat(response.toString()).doesNotContain("alice");
  }

  @Test
  void everyReason_diagnosed_warnsOnlyAboutShortages() {
    for (Refusals.Reason reason : Refusals.Reason.values()) {
      refuse(1, reason.label(), 5000, Duration.ZERO);
    }

    assertThat(problems()).hasSameSizeAs(Refusals.Reason.values());
    assertThat(diagnose().getFindingsList())
        .filteredOn(finding -> finding.getSeverity() == WARNING)
        .map(Finding::getMessage)
        .satisfiesExactly(
            message -> assertThat(message).contains("memory for clients was full"),
            message -> assertThat(message).contains("overloaded"),
            message -> assertThat(message).contains("other clients held"),
            message -> assertThat(message).contains("connection limit"),
            message -> assertThat(message).contains("to free the memory or disk space"));
  }

  @Test
  void pastRefusals_diagnosed_areNotedForAnHour() {
    refuse(1, "memory", 17, Duration.ofHours(1));
    refuse(3, "connections", 1, Duration.ofMinutes(1));

    assertOnlyProblem(INFO, "refusals", "n3 refused or closed a connection", "leaks connections");
  }

  @Test
  void throttledWrites_diagnosed_areNotedOnlyIfThereAreMany() {
    refuse(1, "throttled", 99, Duration.ZERO);
    refuse(3, "throttled", 100, Duration.ZERO);

    assertOnlyProblem(INFO, "refusals", "n3 delayed a write", "kvorum ctl top");
  }

  @Test
  void versionedBucket_diagnosed_namesTheLifecycleRule() {
    change(2, archive(500, 1000, "versioned: true"));

    assertOnlyProblem(INFO, "backup", "has versioning", "NoncurrentVersionExpiration");
  }

  @Test
  void archiveWithoutRecipients_diagnosed_isANote() {
    change(2, archive(500, 1000, ""));
    members.keySet().forEach(id -> publish(id, "archive", "s3://b", "archive-recipients", ""));

    assertOnlyProblem(INFO, "backup", "archive is not encrypted", "--archive-recipients");
  }

  @Test
  void newerReleaseHasAnotherReason_diagnosed_isANote() {
    refuse(3, "novel", 17, Duration.ZERO);

    assertOnlyProblem(INFO, "refusals", "n3 refused a client (novel)", "log");
  }

  @Test
  void oneOfThreeDown_diagnosed_noOtherCanFail() {
    stop(3);

    DoctorResponse response = diagnose();

    assertThat(problems()).containsExactly("WARNING quorum", "WARNING members");
    assertThat(response.getFailureTolerance()).isZero();
    assertThat(response.getVerdict())
        .endsWith("cannot tolerate the failure of another voting member.");
    assertThat(response.getFindings(1).getMessage())
        .isEqualTo("Member n3 does not respond to n1 at https://10.0.0.3:2380.");
    assertThat(response.getFindings(1).getRemedy()).contains("`kvorum ctl member remove 3`");
    assertThat(response.getMembers(2).getRole()).isEqualTo(MemberHealth.Role.UNREACHABLE);
    assertThat(response.getMembers(2).getMember().getName()).isEqualTo("n3");
    assertThat(response.getMembers(2).getClientUrlsList()).containsExactly("https://10.0.0.3:2379");
  }

  @Test
  void connectedMemberSendsNoReport_diagnosed_isSlowRatherThanDown() {
    add(4, 5);
    stop(3, 4);
    connected.add(3L);

    DoctorResponse response = diagnose();

    assertThat(response.getMembersList())
        .extracting(MemberHealth::getSlow)
        .containsExactly(false, false, true, false, false);
    assertThat(response.getFindingsList())
        .extracting(Finding::getMessage)
        .contains("Member n3 is slow: it is connected to n1, but did not respond in time.");
  }

  @Test
  void memberWaitingWithAStaleDirectory_diagnosed_isShownWithItsStateAndKept() {
    stop(3);
    statuses.put(
        3L,
        ServerStatus.newBuilder().setState("replacing").setDescription("waiting for room").build());

    DoctorResponse response = diagnose();

    assertThat(response.getFindings(0).getMessage()).contains("n3 is running but not connected");
    assertThat(response.getFindings(1).getMessage())
        .isEqualTo("Member n3 is running, but is not connected to n1. It is waiting for room.");
    assertThat(response.getFindings(1).getRemedy()).startsWith("Do not remove it");
    assertThat(response.getMembers(2).getState()).isEqualTo("replacing");
  }

  @Test
  void memberWithAForkedHistory_stopped_isStillKept() {
    change(1, "rejections { member_id: 3 reason: 'forked history' }");
    stop(3);

    DoctorResponse response = diagnose();

    assertThat(problems()).containsExactly("WARNING quorum", "WARNING members");
    assertThat(response.getFindings(1).getMessage()).endsWith("rejected n1: forked history.");
    assertThat(response.getFindings(1).getRemedy()).startsWith("Do not remove it");
  }

  @Test
  void servingMember_rejectedByOnePeer_isReported() {
    change(2, "rejections { member_id: 3 reason: 'stale epoch' }");

    assertOnlyProblem(WARNING, "members", "It was rejected by n3: stale epoch", "Do not remove it");
  }

  @Test
  void oneOfFiveDown_diagnosed_oneMoreCanFail() {
    add(4, 5);
    stop(5);

    assertThat(problems()).containsExactly("WARNING members");
    assertThat(diagnose().getVerdict()).endsWith("the failure of 1 more voting member.");
  }

  @Test
  void learners_diagnosed_doNotCountTowardTheQuorum() {
    addLearner(4);
    addLearner(5);
    stop(5);

    assertOnlyProblem(WARNING, "members", "Learner n5 does not respond", "member remove 5");
    assertThat(diagnose().getFailureTolerance()).isEqualTo(1);
    assertThat(diagnose().getMembers(3).getLearner()).isTrue();
  }

  @Test
  void replacement_diagnosed_isANoteUntilItStopsResponding() {
    addLearner(4);
    members.computeIfPresent(4, (_, member) -> member.setReplacement(true));

    assertOnlyProblem(INFO, "members", "Learner n4 has replaced", "The leader promotes it");
    stop(4);
    assertOnlyProblem(WARNING, "members", "but does not respond", "No other voting member");
  }

  @Test
  void addedMemberNeverStarted_diagnosed_isNamedById() {
    addLearner(26);
    members.computeIfPresent(26, (_, member) -> member.clearName());
    stop(26);

    assertOnlyProblem(WARNING, "members", "1a was added with https://10.0.0.26:2380", "remove 1a");
  }

  @Test
  void singleMember_diagnosed_isHealthyWithANote() {
    stop(1, 3);
    members.keySet().retainAll(List.of(2));

    assertOnlyProblem(INFO, "quorum", "only 1 voting member", "--join");
    assertThat(diagnose().getVerdict()).startsWith("The cluster is healthy.");
  }

  @Test
  void observerAlone_diagnosed_doesNotClaimThatTheClusterIsDown() {
    stop(2, 3);
    loseLeader(60_000);

    assertThat(problems()).containsExactly("CRITICAL quorum", "WARNING members", "WARNING members");
    assertThat(diagnose().getFailureTolerance()).isEqualTo(-1);
    assertThat(diagnose().getVerdict())
        .isEqualTo(
            "n1 cannot reach a quorum: either the cluster is down, or n1 is cut off from it.");
    assertThat(worst().getMessage())
        .startsWith(
            "1 of 3 voting members is available, and a quorum is 2: n2 and n3 do not respond.");
  }

  @Test
  void twoOfFourDown_diagnosed_quorumIsCertainlyLost() {
    add(4);
    stop(2, 3);
    loseLeader(60_000);

    assertThat(diagnose().getVerdict()).startsWith("The cluster has lost its quorum");
    assertThat(worst().getRemedy()).contains("--force-new-cluster");
  }

  @Test
  void observerReachesOnlyTheLeader_diagnosed_quorumIsNotDeclaredLost() {
    add(4, 5);
    stop(3, 4, 5);

    assertThat(diagnose().getSeverity()).isEqualTo(WARNING);
    assertThat(diagnose().getFailureTolerance()).isZero();
    assertThat(diagnose().getVerdict()).contains("still has a leader");
  }

  @Test
  void noMemberResponds_diagnosed_doesNotThrow() {
    stop(1, 2, 3);

    assertThat(diagnose().getFailureTolerance()).isEqualTo(-2);
  }

  @Test
  void briefElection_diagnosed_isOnlyANote() {
    loseLeader(5000);

    assertOnlyProblem(INFO, "leader", "electing a leader", "again");
  }

  @Test
  void endlessElection_diagnosed_isCritical() {
    loseLeader(17_000);
    change(3, "raft { leaderless_millis: 100 }");

    assertOnlyProblem(CRITICAL, "leader", "no leader for 17 seconds", "--election-timeout");
  }

  @Test
  void oneMemberCutOffFromTheLeader_diagnosed_isNamed() {
    change(3, "raft { leader_id: 0 leaderless_millis: 9000 }");

    assertOnlyProblem(WARNING, "leader", "n3 has had no leader for 9 seconds", "between it and n2");
  }

  @Test
  void slowDisk_diagnosed_namesMemberAndLatency() {
    change(3, "health { disk_latency_micros: 230000 } disk { recent_syncs: 5 }");

    assertOnlyProblem(
        WARNING, "disk", "n3 is slow: the median of its last 5 syncs is 230 ms", "--wal-dir");
  }

  @Test
  void fewSlowSyncs_diagnosed_areIgnored() {
    change(3, "health { disk_latency_micros: 230000 } disk { recent_syncs: 4 }");

    assertThat(problems()).isEmpty();
  }

  @Test
  void stalledDisk_diagnosed_countsAsAFailure() {
    change(3, "disk { stalled_millis: 12000 }");

    assertThat(problems()).containsExactly("CRITICAL disk", "WARNING quorum");
    assertThat(worst().getMessage()).contains("n3 is stalled", "12 seconds");
    assertThat(diagnose().getFailureTolerance()).isZero();
  }

  @Test
  void majorityStalled_diagnosed_quorumIsLostDespiteTheLeader() {
    change(1, "disk { stalled_millis: 3000 }");
    change(3, "disk { stalled_millis: 3000 }");

    assertThat(diagnose().getVerdict()).startsWith("The cluster has lost its quorum");
    assertThat(worst().getMessage()).contains("n1 and n3 have stalled disks");
  }

  @Test
  void fsyncDisabled_diagnosed_isANote() {
    changeAll("disk { sync_disabled: true }");

    assertOnlyProblem(INFO, "disk", "n1, n2, and n3 do not sync", "--unsafe-no-fsync");
  }

  @Test
  void followerManyEntriesButFewSecondsBehind_diagnosed_isHealthy() {
    change(2, "raft { commit_index: 90800 applied_index: 90000 }");
    change(3, "raft { applied_index: 800 }");

    assertThat(problems()).isEmpty();
    assertThat(diagnose().getMembersList())
        .map(MemberHealth::getLagEntries)
        .containsExactly(89_900L, 800L, 90_000L);
  }

  @Test
  void followerUnawareOfOldCommits_diagnosed_isLagging() {
    change(3, "raft { commit_index: 799 earlier_commit_index: 799 applied_index: 799 }");

    assertThat(problems()).containsExactly("WARNING quorum", "WARNING lag");
    assertThat(diagnose().getFailureTolerance()).isZero();
    assertThat(worst().getMessage()).contains("2 of 3", "n3 has yet to catch up");
    assertThat(diagnose().getFindings(1).getMessage())
        .contains("n3 is more than 5 seconds behind, with 101 ");
  }

  @Test
  void followerOnlySlowToApply_diagnosed_isAvailable() {
    change(3, "raft { applied_index: 799 }");

    assertOnlyProblem(WARNING, "lag", "n3 is more than 5 seconds behind, with 101 ", "ctl top");
    assertThat(diagnose().getFailureTolerance()).isOne();
  }

  @Test
  void oneVoterDownAndOneBehind_leaderCommitsNothing_quorumIsLostUntilItCatchesUp() {
    changeAll("raft { earlier_commit_index: 900 }");
    change(1, "raft { commit_index: 5 earlier_commit_index: 5 applied_index: 5 }");
    stop(3);

    assertThat(diagnose().getVerdict()).contains("cannot accept writes");
    assertThat(worst().getRemedy()).contains("catch up").doesNotContain("force");
  }

  @Test
  void receiverWithoutRoom_diagnosed_namesTheDiskAndPromisesNoCatchUp() {
    change(
        3,
        """
        health { state: 'serving' state_description: 'unable to receive a snapshot' }
        raft { commit_index: 5 earlier_commit_index: 5 applied_index: 5 }
        disk { data_space { nearly_full: true free_bytes: 1048576 recovery_bytes: 2097152 } }
        """);

    assertThat(diagnose().toString())
        .contains("Member n3 is unable to receive a snapshot.", "Make room on its data disk")
        .doesNotContain("by itself", "can tolerate");
  }

  @Test
  void oneMemberWithSmallerQuota_diagnosed_isNamed() {
    change(3, "health { quota_bytes: 1310720 }");

    assertOnlyProblem(WARNING, "quota", "80% of the 1.3 MiB quota of n3", "--quota-backend-bytes");
  }

  @Test
  void quotaAlmostReached_diagnosed_isCritical() {
    changeAll("health { size_bytes: 99614720 }");

    assertOnlyProblem(CRITICAL, "quota", "95.0 MiB, which is 95%", "kvorum ctl du");
  }

  @Test
  void noQuota_diagnosed_isHealthy() {
    changeAll("health { quota_bytes: 0 }");

    assertThat(problems()).isEmpty();
  }

  @Test
  void noSpaceAlarm_diagnosed_givesTheCommands() {
    changeAll("alarms { memberID: 3 alarm: NOSPACE }");
    change(3, "health { size_bytes: 990 quota_bytes: 1000 }");

    assertThat(worst().getMessage()).contains("NOSPACE alarm is active for n3");
    assertThat(worst().getRemedy()).contains("ctl compaction 0s`");
  }

  @Test
  void noSpaceAlarm_spaceAlreadyFreed_doesNotAskToDeleteMore() {
    changeAll("alarms { memberID: 3 alarm: NOSPACE }");

    assertOnlyProblem(CRITICAL, "alarms", "NOSPACE alarm is active for n3", "has room again");
  }

  @Test
  void corruptAlarm_diagnosed_givesTheCommands() {
    changeAll("alarms { memberID: 2 alarm: CORRUPT }");

    assertOnlyProblem(CRITICAL, "alarms", "CORRUPT alarm is active for n2", "hashkv --cluster");
  }

  @Test
  void alarmAlreadyDisarmedElsewhere_diagnosed_isIgnored() {
    change(1, "alarms { memberID: 3 alarm: NOSPACE } raft { applied_index: 899 }");

    assertThat(problems()).isEmpty();
  }

  @Test
  void automaticActions_diagnosed_areNotedForADay() {
    change(1, "actions { count: 1 age_millis: " + days(1) + " description: 'slept' }");
    change(3, "actions { count: 4 age_millis: 300000 description: 'tidied up' }");

    assertThat(problems()).containsExactly("INFO actions");
    assertThat(worst().getMessage())
        .isEqualTo("n3 tidied up. It did so 5 minutes ago, and 4 times since it started.");
  }

  @Test
  void smallHistoryNeverCompacted_diagnosed_isANote() {
    change(3, "history { auto_compaction: false }");

    assertOnlyProblem(
        INFO,
        "compaction",
        "never been compacted, and takes 2.0 KiB. Automatic compaction is off on n3.",
        "--auto-compaction-retention");
  }

  @Test
  void largeHistoryThatKubernetesCompacts_diagnosed_isHealthy() {
    changeAll("history { auto_compaction: false size_bytes: 26214400 }");
    changeAll("history { compact_revision: 4000 uncompacted_millis: 290000 }");
    change(3, "history { compact_revision: 17 uncompacted_millis: " + days(9) + "}");

    assertThat(problems()).isEmpty();
  }

  @Test
  void largeHistoryNoLongerCompacted_oneMemberRestarted_isAWarning() {
    changeAll("history { auto_compaction: false size_bytes: 26214400 compact_revision: 4000 }");
    change(3, "history { uncompacted_millis: " + days(9) + "}");

    assertOnlyProblem(WARNING, "compaction", "for at least 9 days, and takes 25.0 MiB", "=8h");
  }

  @Test
  void sharedDiskNearlyFull_diagnosed_isOneWarning() {
    change(
        3,
        "disk { data_space { nearly_full: true free_bytes: 1048576 recovery_bytes: 83886080 } }");
    change(3, "disk { log_space { nearly_full: true } }");

    assertOnlyProblem(
        WARNING,
        "disk",
        "data disk of n3 is nearly full: 1.0 MiB is free, and it needs 80.0 MiB",
        "Enlarge");
  }

  @Test
  void putsRejectedForDiskSpace_diagnosed_isCritical() {
    changeAll("disk { rejects_growth: true }");

    assertOnlyProblem(CRITICAL, "disk", "Puts are rejected", "resume automatically");
  }

  @Test
  void repairingMember_diagnosed_isNotTakenForOneThatIsDown() {
    stop(3);
    change(2, "repairing_peers: 3");
    statuses.put(3L, ServerStatus.newBuilder().setDescription("at 1 of 2 GiB").build());

    assertThat(diagnose().getFindingsList())
        .map(Finding::getMessage)
        .anyMatch(
            message -> message.matches("Member n3 has a damaged store.* It is at 1 of 2 GiB."));
  }

  @Test
  void featureFailed_diagnosed_namesItAndItsMember() {
    change(2, "feature_failures { feature: 'archive' exception: 'AssertionError' count: 3 }");

    assertOnlyProblem(WARNING, "features", "archive feature of n2 has failed 3 times", "log");
  }

  @Test
  void noBackupKnown_diagnosed_admitsWhatItCannotSee() {
    reports.values().forEach(HealthReport.Builder::clearBackups);

    assertOnlyProblem(INFO, "backup", "cannot be seen from here", "--archive");
  }

  @Test
  void onlyOldDownloads_diagnosed_reportsTheNewest() {
    changeAll("backups { download_age_millis: " + days(40) + "}");
    change(2, "backups { download_age_millis: " + days(9) + "}");

    assertOnlyProblem(WARNING, "backup", "downloaded from n2 9 days ago", "snapshot save");
  }

  @Test
  void archiveFailing_diagnosed_isAWarningDespiteADownload() {
    change(
        3,
        archive(7_200_000, 7_300_000, "error: 'cannot write to the archive: the bucket is gone'"));

    assertOnlyProblem(
        WARNING,
        "backup",
        "n3 cannot write to the archive: the bucket is gone. A restore would lose 2 hours",
        "--archive");
  }

  @Test
  void followerCannotReachTheBucket_diagnosed_isAWarningBeforeItLeads() {
    change(1, archive(500, 1000, "interval_millis: 1000"));
    change(
        2,
        "backups { base_interval_millis: 3600000 error: 'cannot list the archive: no credentials'"
            + " }");

    assertOnlyProblem(
        WARNING, "backup", "n2 cannot list the archive: no credentials.", "--archive");
  }

  @Test
  void basesMissed_diagnosed_areOverdueAfterThreeIntervals() {
    change(2, archive(10_800_000, 10_800_000, ""));
    change(3, archive(14_400_000, 14_400_000, ""));

    assertOnlyProblem(WARNING, "backup", "archive of n3 is behind", "snapshot save");
  }

  @Test
  void changesLate_diagnosed_areBehindAfterAMinute() {
    change(2, archive(63_000, 100_000, "interval_millis: 1000"));
    change(3, archive(70_000, 100_000, "interval_millis: 1000"));

    assertOnlyProblem(WARNING, "backup", "archive of n3 is behind", "snapshot save");
  }

  @Test
  void archiveHasAGap_diagnosed_isAWarning() {
    change(1, archive(500, 1000, "interval_millis: 1000 gap: 'x'"));

    assertOnlyProblem(WARNING, "backup", "n1 has found a gap", "snapshot list");
  }

  @Test
  void writerCannotListTheBucket_diagnosed_saysThatTheLossIsUnknown() {
    change(
        3,
        "backups { base_interval_millis: 3600000 archive_age_millis: 2592000000"
            + " error: 'cannot list the archive: refused' }");

    assertOnlyProblem(
        WARNING, "backup", "refused. It cannot verify what a restore would lose.", "--archive");
  }

  @Test
  void noCompleteChainListed_diagnosed_isAWarning() {
    change(3, "backups { base_interval_millis: 3600000 archive_age_millis: 5000 }");

    assertOnlyProblem(WARNING, "backup", "not found a complete backup", "again");
  }

  @Test
  void archiveWithoutAWriter_diagnosed_isAWarning() {
    change(3, "backups { base_interval_millis: 3600000 }");

    assertOnlyProblem(WARNING, "backup", "No member that responds writes", "--archive");
  }

  @Test
  void memberThatIsDownHadAnotherSetting_diagnosed_namesItAndTheMembers() {
    change(2, archive(500, 1000, ""));
    publish(1, "archive", "s3://b", "archive-keep", "100");
    publish(2, "archive", "s3://b", "archive-keep", "100");
    publish(3, "archive", "s3://b", "archive-keep", "24");
    stop(3);

    assertThat(problems()).contains("WARNING settings", "WARNING backup");
    assertThat(diagnose().getFindingsList())
        .extracting(Finding::getMessage)
        .contains(
            "The members disagree about --archive-keep: 100 on n1 and n2; 24 on n3.",
            "Nothing is pruned from the archive, because the members disagree about"
                + " --archive-keep.");
  }

  @Test
  void settingsDifferWithoutAnArchive_diagnosed_saysNothingAboutPruning() {
    publish(1, "archive", "", "cors", "*");
    publish(2, "archive", "", "cors", "");

    assertOnlyProblem(WARNING, "settings", "--cors: unset on n2; * on n1.", "one at a time");
  }

  @Test
  void memberHasNotPublishedItsSettings_diagnosed_saysThatPruningWaitsForIt() {
    change(2, archive(500, 1000, ""));
    publish(1, "archive", "s3://b", "archive-recipients", "the keys 1");
    publish(2, "archive", "s3://b", "archive-recipients", "the keys 1");

    assertOnlyProblem(WARNING, "backup", "until the settings of n3 are known", "Start it");
  }

  @Test
  void newerReleaseHasAnotherSetting_diagnosed_isNotADifference() {
    publish(1, "cors", "");
    publish(2, "cors", "");
    publish(3, "cors", "", "new", "true");

    assertThat(problems()).isEmpty();
  }

  private void publish(int id, String... namesAndValues) {
    Member.Builder member = requireNonNull(members.get(id));
    for (int i = 0; i < namesAndValues.length; i += 2) {
      member.addSettingsBuilder().setName(namesAndValues[i]).setValue(namesAndValues[i + 1]);
    }
  }

  private static String archive(long ageMillis, long baseAgeMillis, String fields) {
    return "backups { base_interval_millis: 3600000 restorable: true archive_age_millis: %d base_age_millis: %d %s }"
        .formatted(ageMillis, baseAgeMillis, fields);
  }

  @Test
  void clientCertificateAboutToExpire_diagnosed_isAWarning() {
    change(1, "certificates { endpoint: 'client' remaining_millis: " + days(13) + "}");

    assertOnlyProblem(
        WARNING, "certificates", "client certificate of n1 expires in 13 days", "--cert-file");
  }

  @Test
  void peerCertificateExpired_diagnosed_isCritical() {
    change(3, "certificates { endpoint: 'peer' remaining_millis: -10800000 }");

    assertOnlyProblem(
        CRITICAL, "certificates", "peer certificate of n3 expired 3 hours ago", "--peer-cert-file");
  }

  @Test
  void certificateFilesInvalid_diagnosed_isAWarning() {
    change(
        3,
        "certificates { endpoint: 'peer' files_invalid: true remaining_millis: " + days(90) + "}");

    assertOnlyProblem(WARNING, "certificates", "of n3 cannot be reloaded", "correct the files");
  }

  @Test
  void plaintextClientUrlExposed_diagnosed_isAWarning() {
    change(2, "listeners { url: 'http://10.0.0.2:2381' exposed: true }");

    assertOnlyProblem(WARNING, "tls", "to n2 (http://10.0.0.2:2381).", "--listen-client-urls");
  }

  @Test
  void plaintextPeerUrlExposed_diagnosed_isAWarning() {
    change(2, "listeners { url: 'http://10.0.0.2:2380' exposed: true peer: true }");

    assertOnlyProblem(WARNING, "tls", "Peer traffic", "--peer-cert-file");
  }

  @Test
  void peerTlsWithoutClientCertificates_diagnosed_isAWarning() {
    change(2, "listeners { url: 'https://10.0.0.2:2380' exposed: true peer: true tls: true }");

    assertOnlyProblem(WARNING, "tls", "n2 (https://10.0.0.2:2380)", "--peer-client-cert-auth");
  }

  @Test
  void loopbackOnlyWithoutTlsOrAuth_diagnosed_hasOnlyNotes() {
    reports.values().forEach(HealthReport.Builder::clearListeners);
    changeAll("auth_enabled: false listeners { url: 'http://127.0.0.1:2379' }");

    assertThat(problems()).containsExactly("INFO tls", "INFO auth");
  }

  @Test
  void loopbackOnlyWithoutTls_diagnosed_remedyIncludesTheUrls() {
    reports.values().forEach(HealthReport.Builder::clearListeners);
    changeAll("listeners { url: 'http://127.0.0.1:2379' }");

    assertOnlyProblem(INFO, "tls", "TLS is off", "use https in the listen and advertise URLs");
  }

  @Test
  void authOff_diagnosed_remedySaysHowToAuthenticateAfterward() {
    changeAll("auth_enabled: false");

    assertOnlyProblem(WARNING, "auth", "Authentication is off", "need `--user root`");
  }

  @Test
  void exposedWithoutAuth_diagnosed_isAWarning() {
    changeAll("auth_enabled: false");

    assertOnlyProblem(
        WARNING, "auth", "anyone who can reach n1 (https://0.0.0.0:2379)", "auth enable");
  }

  @Test
  void clientCertificatesInsteadOfAuth_diagnosed_isANote() {
    reports.values().forEach(report -> report.getListenersBuilder(0).setMutualTls(true));
    changeAll("auth_enabled: false");

    assertOnlyProblem(INFO, "auth", "any client with a trusted certificate", "auth enable");
  }

  @Test
  void clientCertificatesOnLoopback_diagnosed_blamesNoLocalProcess() {
    reports.values().forEach(HealthReport.Builder::clearListeners);
    changeAll(
        "auth_enabled: false listeners { url: 'https://127.0.0.1:2379' tls: true mutual_tls: true"
            + " }");

    assertOnlyProblem(INFO, "auth", "so any client with a trusted certificate can", "auth enable");
  }

  @Test
  void clientCertificatesExceptOnOneLocalUrl_diagnosed_namesThatUrl() {
    reports.values().forEach(report -> report.getListenersBuilder(0).setMutualTls(true));
    changeAll("auth_enabled: false");
    change(2, "listeners { url: 'http://127.0.0.1:2379' }");

    assertOnlyProblem(
        INFO, "auth", "any local process at n2 (http://127.0.0.1:2379)", "auth enable");
  }
}
