package io.kvorum.server.health;

import io.kvorum.proto.health.MemberRef;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.peer.PeerBroadcaster.MemberResponse;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.replica.proto.peer.ServerStatus;
import io.kvorum.replica.proto.storage.Member;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/// The health reports that one member has collected.
///
/// @param observer the name of that member
/// @param members every member in its configuration
/// @param statuses by member ID, what the members that sent no report have said at their peer URLs
/// @param connected the IDs of the members that sent no report, but are connected to the observer
public record ClusterReport(
    String observer,
    List<MemberResponse<HealthReport>> members,
    Map<Long, ServerStatus> statuses,
    List<Long> connected) {
  public ClusterReport {
    members = List.copyOf(members);
    statuses = Collections.unmodifiableMap(new TreeMap<>(statuses));
    connected = List.copyOf(connected);
  }

  public ClusterReport(String observer, List<MemberResponse<HealthReport>> members) {
    this(observer, members, Map.of(), List.of());
  }

  /// Returns the status of a member that is running, although it has sent no report.
  public Optional<ServerStatus> statusOf(Member member) {
    return Optional.ofNullable(statuses.get(member.getId()));
  }

  /// Returns the reports of the members that responded.
  public List<HealthReport> reports() {
    return members.stream().flatMap(member -> member.response().stream()).toList();
  }

  /// Returns the applied indexes of the members that responded.
  public Map<MemberId, Long> appliedIndexes() {
    Map<MemberId, Long> indexes = new TreeMap<>();
    for (MemberResponse<HealthReport> member : members) {
      member
          .response()
          .map(report -> report.getRaft().getAppliedIndex())
          .ifPresent(index -> indexes.put(new MemberId(member.member().getId()), index));
    }
    return indexes;
  }

  /// Returns the members that did not respond.
  public List<Member> unreachable() {
    return members.stream()
        .filter(member -> member.response().isEmpty())
        .map(MemberResponse::member)
        .toList();
  }

  /// Returns whether a member has told any of the others that it is repairing its store.
  public boolean isRepairing(Member member) {
    return reports().stream()
        .anyMatch(report -> report.getRepairingPeersList().contains(member.getId()));
  }

  /// Returns what any of the others has reported about a member's incompatible peer protocol.
  public Optional<HealthReport.ProtocolMismatch> protocolMismatch(Member member) {
    return reports().stream()
        .flatMap(report -> report.getProtocolMismatchesList().stream())
        .filter(mismatch -> mismatch.getMemberId() == member.getId())
        .findFirst();
  }

  /// Returns whether a member is still connected, and has only missed the deadline for its report.
  /// If it has stopped for good, its connection will time out.
  public boolean isSlow(Member member) {
    return connected.contains(member.getId()) && !isRepairing(member);
  }

  /// Returns the same report without the learners.
  public ClusterReport voters() {
    return new ClusterReport(
        observer,
        members.stream().filter(member -> !member.member().getLearner()).toList(),
        statuses,
        connected);
  }

  /// Returns the settings of all members, including those that did not respond.
  public SettingsComparison settings() {
    return new SettingsComparison(members.stream().map(MemberResponse::member).toList());
  }

  public QuorumStatus quorum() {
    return new QuorumStatus(voters());
  }

  /// Returns the report with the latest replicated state.
  public Optional<HealthReport> mostRecent() {
    return reports().stream()
        .max(Comparator.comparingLong(report -> report.getRaft().getAppliedIndex()));
  }

  /// Returns the highest value of a figure among the reports, or 0 if there are none.
  public long max(ToLongFunction<HealthReport> figure) {
    return reports().stream().mapToLong(figure).max().orElse(0);
  }

  /// Returns the number of entries that are known to be committed and that a member has not
  /// applied.
  public long lagEntries(HealthReport report) {
    long commitIndex = max(other -> other.getRaft().getCommitIndex());
    return Math.max(0, commitIndex - report.getRaft().getAppliedIndex());
  }

  /// Returns whether a member has yet to apply an entry that a healthy one would have applied.
  public boolean isLagging(HealthReport report) {
    long dueIndex = max(other -> other.getRaft().getEarlierCommitIndex());
    return report.getRaft().getAppliedIndex() < dueIndex;
  }

  /// Identifies a member, which has no name if it has never started or has been removed.
  public MemberRef ref(long id) {
    String name =
        members.stream()
            .map(MemberResponse::member)
            .filter(member -> member.getId() == id)
            .map(Member::getName)
            .findFirst()
            .orElse("");
    return MemberRef.newBuilder().setId(id).setName(name).build();
  }

  /// Returns how to refer to a member in a sentence.
  public String name(long id) {
    String name = ref(id).getName();
    return name.isEmpty() ? new MemberId(id).toString() : name;
  }

  public static String name(HealthReport report) {
    return report.getHealth().getMember().getName();
  }
}
