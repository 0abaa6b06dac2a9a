package io.kvorum.server.recovery.repair;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.common.ErrorMessages;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.raft.snapshot.SnapshotSender;
import io.kvorum.replica.peer.PeerMethod;
import io.kvorum.replica.proto.peer.RepairRequest;
import io.kvorum.replica.proto.peer.RepairResponse;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.server.transport.peer.PeerService;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Serves the peers whose stores are damaged: stops counting them as healthy, and sends a verified
/// snapshot to one that asks for it.
///
/// Thread-safe.
public final class RepairSource {
  static final PeerMethod<RepairRequest, RepairResponse> METHOD =
      new PeerMethod<>("Repair", RepairRequest.parser(), RepairResponse.parser());

  private final Supplier<RaftStatus> raft;
  private final Supplier<ClusterState> cluster;
  private final PeerService peers;
  private final SnapshotSender sender;
  private final Verifier verifier;

  /// At most one for each member. A finished transfer stays until its result has been reported.
  @GuardedBy("this")
  private final Map<MemberId, CompletableFuture<Void>> transfers = new HashMap<>();

  /// Checks that a checkpoint is intact, and that a majority confirms its state (raft-S12).
  @FunctionalInterface
  public interface Verifier {
    /// Blocks until the checkpoint has been verified.
    void verify(Path checkpoint, long index) throws IOException;
  }

  public RepairSource(
      Supplier<RaftStatus> raft,
      Supplier<ClusterState> cluster,
      PeerService peers,
      SnapshotSender sender,
      Verifier verifier) {
    this.raft = raft;
    this.cluster = cluster;
    this.peers = peers;
    this.sender = sender;
    this.verifier = verifier;
  }

  /// Starts to serve the peers' requests.
  public void register() {
    peers
        .rpc()
        .register(
            METHOD,
            (request, executor, reply) ->
                reply.respond(RepairResponse.newBuilder().setRejection(serve(request)).build()));
  }

  /// Returns the reason for rejecting it, which is empty if there is none.
  private synchronized String serve(RepairRequest request) {
    Configuration configuration = configuration();
    transfers.keySet().retainAll(configuration.members());
    if (configuration.members().stream().noneMatch(id -> id.value() == request.getMemberId())) {
      return "it does not know this member";
    }
    MemberId peer = new MemberId(request.getMemberId());
    if (peers.onPeerRepairing(peer)) {
      // The result of an earlier repair is of no interest.
      transfers.computeIfPresent(peer, (key, earlier) -> earlier.isDone() ? null : earlier);
    }
    if (!request.getWantsSnapshot()) {
      return "";
    }
    CompletableFuture<Void> transfer = transfers.get(peer);
    if (transfer == null) {
      return startTransfer(peer, request.getMinIndex(), configuration.voters());
    }
    if (!transfer.isDone()) {
      return "";
    }
    transfers.remove(peer);
    return transfer.isCompletedExceptionally()
        ? ErrorMessages.of(transfer.exceptionNow())
        : "it has already sent a snapshot";
  }

  /// Refuses early if the verification, which reads the whole store, is bound to fail.
  @GuardedBy("this")
  private String startTransfer(MemberId peer, long minIndex, Set<MemberId> voters) {
    RaftStatus status = raft.get();
    if (!RepairPolicy.isMajority(
        voters,
        voter -> voter.equals(status.self()) || peers.connections().uptime(voter).isPresent())) {
      return "no majority can confirm its state, because too many voters are down or damaged";
    }
    if (status.appliedIndex() < minIndex) {
      return "it is behind this member's log";
    }
    transfers.put(peer, sender.sendForRepair(peer, minIndex, this::verify));
    return "";
  }

  private long verify(Path checkpoint, long index) throws IOException {
    verifier.verify(checkpoint, index);
    return raft.get().term();
  }

  private Configuration configuration() {
    return ClusterState.toConfiguration(cluster.get().membership().getMembersList());
  }
}
