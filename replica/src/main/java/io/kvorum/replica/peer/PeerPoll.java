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

/// Broadcasts a request to all other members and collects the responses. Thread-safe.
public final class PeerPoll {
  private final MemberId self;
  private final PeerCalls calls;
  private final Supplier<ClusterState> cluster;

  /// @param cluster supplies the cluster state as of the last applied batch
  public PeerPoll(MemberId self, PeerCalls calls, Supplier<ClusterState> cluster) {
    this.self = self;
    this.calls = calls;
    this.cluster = cluster;
  }

  /// Sends the request to every other member. The future completes once each call has succeeded or
  /// failed. A member's entry is empty if it is disconnected, does not support the request, or does
  /// not respond within `patience`.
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
