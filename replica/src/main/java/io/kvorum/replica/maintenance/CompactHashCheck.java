package io.kvorum.replica.maintenance;

import io.kvorum.mvcc.HashResult;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.peer.PeerResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/// Compares the members' hashes for one compaction (the compact-hash check, spec/operations.md
/// §5.9). Members that differ from the majority are considered corrupt. Stateless.
final class CompactHashCheck {
  private CompactHashCheck() {}

  /// The result of the comparison.
  sealed interface Result {
    /// All members have the same data.
    record Consistent() implements Result {}

    /// The available hashes match, but some members had no comparable hash. An earlier compaction
    /// might be conclusive.
    record Inconclusive() implements Result {}

    /// These members' hashes differ from the majority's.
    record MinorityMismatch(List<MemberId> members) implements Result {
      public MinorityMismatch {
        members = List.copyOf(members);
      }
    }

    /// The hashes differ and none has a majority.
    record NoMajority() implements Result {}
  }

  /// @param local the leader's hash for the compaction
  /// @param responses the responses from all other members
  static Result evaluate(
      MemberId leader,
      HashResult local,
      NavigableMap<MemberId, Optional<PeerResponse.Hash>> responses) {
    NavigableMap<Integer, List<MemberId>> byHash = new TreeMap<>();
    byHash.computeIfAbsent(local.hash(), key -> new ArrayList<>()).add(leader);
    for (Map.Entry<MemberId, Optional<PeerResponse.Hash>> peer : responses.entrySet()) {
      if (peer.getValue().orElse(null)
              instanceof PeerResponse.HashSuccess(HashResult remote, var currentRevision)
          && remote.compactRevision() == local.compactRevision()) {
        byHash.computeIfAbsent(remote.hash(), key -> new ArrayList<>()).add(peer.getKey());
      }
    }
    int members = responses.size() + 1;
    if (byHash.size() == 1) {
      return byHash.firstEntry().getValue().size() == members
          ? new Result.Consistent()
          : new Result.Inconclusive();
    }
    Optional<List<MemberId>> majority =
        byHash.values().stream().filter(group -> group.size() > members / 2).findFirst();
    return majority
        .<Result>map(majorityGroup -> new Result.MinorityMismatch(minority(byHash, majorityGroup)))
        .orElse(new Result.NoMajority());
  }

  private static List<MemberId> minority(
      NavigableMap<Integer, List<MemberId>> byHash, List<MemberId> majority) {
    return byHash.values().stream()
        .filter(group -> !group.equals(majority))
        .flatMap(List::stream)
        .sorted()
        .toList();
  }
}
