package io.kvorum.replica.maintenance;

import io.kvorum.mvcc.HashResult;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.peer.PeerAnswer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// Compares the members' hashes at one compaction (spec/operations.md §5.9, the compact-hash
/// check): those that differ from the majority have wrong data. Pure.
final class CompactionRule {
  private CompactionRule() {}

  /// The result of the comparison.
  sealed interface Verdict {
    /// All members have the same data.
    record Same() implements Verdict {}

    /// The hashes that could be compared are equal, but some members had none. An earlier
    /// compaction may tell more.
    record Incomplete() implements Verdict {}

    /// The data of these members differs from that of the majority.
    record Minority(List<MemberId> members) implements Verdict {
      public Minority {
        members = List.copyOf(members);
      }
    }

    /// The data differs, and no majority shows which is right.
    record NoMajority() implements Verdict {}
  }

  /// @param own the leader's hash at the compaction
  /// @param answers the answers of all other members
  static Verdict judge(
      MemberId leader, HashResult own, NavigableMap<MemberId, Optional<PeerAnswer.Hash>> answers) {
    NavigableMap<Integer, List<MemberId>> byHash = new TreeMap<>();
    byHash.computeIfAbsent(own.hash(), key -> new ArrayList<>()).add(leader);
    for (Map.Entry<MemberId, Optional<PeerAnswer.Hash>> peer : answers.entrySet()) {
      if (peer.getValue().orElse(null) instanceof PeerAnswer.Hashed(HashResult theirs, var head)
          && theirs.compactRevision() == own.compactRevision()) {
        byHash.computeIfAbsent(theirs.hash(), key -> new ArrayList<>()).add(peer.getKey());
      }
    }
    int members = answers.size() + 1;
    if (byHash.size() == 1) {
      return byHash.firstEntry().getValue().size() == members
          ? new Verdict.Same()
          : new Verdict.Incomplete();
    }
    Optional<List<MemberId>> majority =
        byHash.values().stream().filter(same -> same.size() > members / 2).findFirst();
    return majority
        .<Verdict>map(right -> new Verdict.Minority(others(byHash, right)))
        .orElse(new Verdict.NoMajority());
  }

  private static List<MemberId> others(
      NavigableMap<Integer, List<MemberId>> byHash, List<MemberId> majority) {
    return byHash.values().stream()
        .filter(same -> !same.equals(majority))
        .flatMap(List::stream)
        .sorted()
        .toList();
  }
}
