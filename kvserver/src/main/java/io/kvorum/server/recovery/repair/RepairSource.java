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
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// The healthy side of a repair: handles the `Repair` requests of peers whose stores are damaged.
/// [SnapshotFetcher] is the other side.
///
/// Every request tells this member that the peer is repairing, and must not be counted as healthy.
/// A request can also ask for a snapshot. Verifying and sending one takes far longer than a request
/// may, so the peer polls. Its first request starts the transfer, and later ones get an empty
/// response while the transfer is running. After a failure, the next request gets the reason, and
/// the one after that starts a new transfer.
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
  private final Supplier<Optional<String>> diskHang;

  /// The snapshot transfer to each damaged peer. A finished transfer stays here until its result
  /// has been reported to the peer.
  @GuardedBy("this")
  private final Map<MemberId, CompletableFuture<Void>> transfers = new HashMap<>();

  /// Checks that a checkpoint is intact, and that a majority confirms its state (raft-S12).
  @FunctionalInterface
  public interface Verifier {
    /// Blocks until the checkpoint has been verified.
    void verify(Path checkpoint, long index) throws IOException;
  }

  /// @param diskHang describes the problem if this member's disk hangs
  public RepairSource(
      Supplier<RaftStatus> raft,
      Supplier<ClusterState> cluster,
      PeerService peers,
      SnapshotSender sender,
      Verifier verifier,
      Supplier<Optional<String>> diskHang) {
    this.raft = raft;
    this.cluster = cluster;
    this.peers = peers;
    this.sender = sender;
    this.verifier = verifier;
    this.diskHang = diskHang;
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

  /// Handles a request. Returns the reason for rejecting it, or an empty string if it is accepted.
  private synchronized String serve(RepairRequest request) {
    Configuration configuration = configuration();
    transfers.keySet().retainAll(configuration.members());
    if (configuration.members().stream().noneMatch(id -> id.value() == request.getMemberId())) {
      return "it does not know this member";
    }
    MemberId peer = new MemberId(request.getMemberId());
    if (peers.onPeerRepairing(peer)) {
      // A new repair has begun, which must not get the result of an earlier one.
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
      return diskHang.get().orElse("");
    }
    transfers.remove(peer);
    return transfer.isCompletedExceptionally()
        ? ErrorMessages.of(transfer.exceptionNow())
        : "it has already sent a snapshot";
  }

  /// Starts to verify and send a snapshot, or returns the reason for not doing so. Verification
  /// reads the whole store, so it is not attempted if it is bound to fail.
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

  /// Verifies a checkpoint, and returns the term that accompanies the snapshot. The damaged member
  /// adopts that term if it is higher than its own (raft-S11).
  private long verify(Path checkpoint, long index) throws IOException {
    verifier.verify(checkpoint, index);
    return raft.get().term();
  }

  private Configuration configuration() {
    return ClusterState.toConfiguration(cluster.get().membership().getMembersList());
  }
}
