package io.kvorum.e2e.nemesis;

import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// Reads what members have done from their logs, which unlike their metrics survive restarts.
final class MemberLogs {
  static final String REPAIR = "store_repair";
  static final String DISARM = "nospace_disarm";

  private static final Pattern ACTION = Pattern.compile("\"action\":\"(\\w+)\"");
  private static final Pattern LEADER_FOUND =
      Pattern.compile("\"raft status changed\".*\"leader\":\"\\p{XDigit}");

  private MemberLogs() {}

  /// Returns the number of automatic actions of each kind.
  static Map<String, Long> actions(List<ClusterMember> members) throws IOException {
    Map<String, Long> counts = new TreeMap<>();
    for (ClusterMember member : members) {
      ACTION
          .matcher(Files.readString(member.logFile()))
          .results()
          .forEach(action -> counts.merge(action.group(1), 1L, Long::sum));
    }
    return counts;
  }

  static long repairs(ClusterMember member) throws IOException {
    return actions(List.of(member)).getOrDefault(REPAIR, 0L);
  }

  static long installedSnapshots(ClusterMember member) throws IOException {
    return member.countLogLines("\"msg\":\"installed snapshot\"");
  }

  /// Returns how often the member has learned of a leader.
  static long leadersFound(ClusterMember member) throws IOException {
    return LEADER_FOUND.matcher(Files.readString(member.logFile())).results().count();
  }

  static long diskStalls(ClusterMember member) throws IOException {
    return member.countLogLines("\"msg\":\"disk is stalled");
  }

  /// Returns how often the member has said what keeps it from recovering.
  static long diagnoses(ClusterMember member) throws IOException {
    return member.countLogLines("StartupLoop")
        + member.countLogLines("\"msg\":\"waiting for a snapshot");
  }
}
