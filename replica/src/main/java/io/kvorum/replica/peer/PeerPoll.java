package io.kvorum.replica.peer;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.state.ClusterState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Asks all other members of the cluster the same question. Safe for any thread.
public final class PeerPoll {
  private final MemberId self;
  private final PeerCalls calls;
  private final Supplier<ClusterState> cluster;

  /// @param cluster the cluster's state as of the last applied batch
  public PeerPoll(MemberId self, PeerCalls calls, Supplier<ClusterState> cluster) {
    this.self = self;
    this.calls = calls;
    this.cluster = cluster;
  }

  /// Asks the other members. The result completes when each of them has answered or certainly will
  /// not. A member's answer is empty if it is not connected, does not know the question, or takes
  /// longer than `patience`.
  public <A extends PeerAnswer> CompletableFuture<NavigableMap<MemberId, Optional<A>>> ask(
      PeerQuestion<A> question, Duration patience) {
    NavigableMap<MemberId, CompletableFuture<Optional<A>>> asked = new TreeMap<>();
    for (MemberId peer : others()) {
      CompletableFuture<Optional<A>> answer = new CompletableFuture<>();
      asked.put(peer, answer);
      calls.ask(peer, question, patience, Runnable::run, completing(answer));
    }
    return CompletableFuture.allOf(asked.values().toArray(CompletableFuture[]::new))
        .thenApply(
            ignored -> {
              NavigableMap<MemberId, Optional<A>> answers = new TreeMap<>();
              for (Map.Entry<MemberId, CompletableFuture<Optional<A>>> peer : asked.entrySet()) {
                answers.put(peer.getKey(), peer.getValue().join());
              }
              return answers;
            });
  }

  private List<MemberId> others() {
    return cluster.get().membership().getMembersList().stream()
        .map(member -> new MemberId(member.getId()))
        .filter(member -> !member.equals(self))
        .toList();
  }

  private static <A extends PeerAnswer> PeerCalls.Callback<A> completing(
      CompletableFuture<Optional<A>> answer) {
    return new PeerCalls.Callback<>() {
      @Override
      public void answered(A given) {
        answer.complete(Optional.of(given));
      }

      @Override
      public void failed(CallFailure failure) {
        answer.complete(Optional.empty());
      }
    };
  }
}
