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

/// Compares the members' hashes for one compaction (the compact-hash check, spec/operations.md
/// §5.9). Members that differ from the majority are considered corrupt. Stateless.
final class CompactionRule {
  private CompactionRule() {}

  /// The result of the comparison.
  sealed interface Verdict {
    /// All members have the same data.
    record Same() implements Verdict {}

    /// The available hashes match, but some members had no comparable hash. An earlier compaction
    /// might be conclusive.
    record Incomplete() implements Verdict {}

    /// These members' hashes differ from the majority's.
    record Minority(List<MemberId> members) implements Verdict {
      public Minority {
        members = List.copyOf(members);
      }
    }

    /// The hashes differ and none has a majority.
    record NoMajority() implements Verdict {}
  }

  /// @param own the leader's hash for the compaction
  /// @param answers the responses from all other members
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
