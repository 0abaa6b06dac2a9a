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
public final class PeerBroadcaster {
  private final MemberId self;
  private final PeerRpc rpc;
  private final Supplier<ClusterState> cluster;

  /// @param cluster supplies the cluster state as of the last applied batch
  public PeerBroadcaster(MemberId self, PeerRpc rpc, Supplier<ClusterState> cluster) {
    this.self = self;
    this.rpc = rpc;
    this.cluster = cluster;
  }

  /// Sends the request to every other member. The future completes once each call has succeeded or
  /// failed. A member's entry is empty if it is disconnected, does not support the request, or does
  /// not respond within `timeout`.
  public <RespT extends PeerResponse>
      CompletableFuture<NavigableMap<MemberId, Optional<RespT>>> broadcast(
          PeerRequest<RespT> request, Duration timeout) {
    NavigableMap<MemberId, CompletableFuture<Optional<RespT>>> futures = new TreeMap<>();
    for (MemberId peer : otherMembers()) {
      CompletableFuture<Optional<RespT>> response = new CompletableFuture<>();
      futures.put(peer, response);
      rpc.call(peer, request, timeout, Runnable::run, newCallback(response));
    }
    return CompletableFuture.allOf(futures.values().toArray(CompletableFuture[]::new))
        .thenApply(
            ignored -> {
              NavigableMap<MemberId, Optional<RespT>> responses = new TreeMap<>();
              for (Map.Entry<MemberId, CompletableFuture<Optional<RespT>>> peer :
                  futures.entrySet()) {
                responses.put(peer.getKey(), peer.getValue().join());
              }
              return responses;
            });
  }

  private List<MemberId> otherMembers() {
    return cluster.get().membership().getMembersList().stream()
        .map(member -> new MemberId(member.getId()))
        .filter(member -> !member.equals(self))
        .toList();
  }

  private static <RespT extends PeerResponse> PeerRpc.Callback<RespT> newCallback(
      CompletableFuture<Optional<RespT>> response) {
    return new PeerRpc.Callback<>() {
      @Override
      public void onResponse(RespT value) {
        response.complete(Optional.of(value));
      }

      @Override
      public void onFailure(CallFailure failure) {
        response.complete(Optional.empty());
      }
    };
  }
}
