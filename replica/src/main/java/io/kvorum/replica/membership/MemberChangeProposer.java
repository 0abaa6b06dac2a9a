package io.kvorum.replica.membership;

import com.google.protobuf.ByteString;
import io.kvorum.invariant.InvariantViolationException;
import io.kvorum.raft.ProposalRejection;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.ConfigChange;
import io.kvorum.raft.membership.ConfigChange.Step;
import io.kvorum.raft.membership.ConfigChange.Transition;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.LeaderOperations;
import io.kvorum.replica.command.CommandCodec;
import io.kvorum.replica.command.IncompatibleVersionException;
import io.kvorum.replica.command.MembershipError;
import io.kvorum.replica.peer.CallFailure.RejectionReason;
import io.kvorum.replica.peer.PeerHandler;
import io.kvorum.replica.peer.PeerResponse;
import io.kvorum.replica.peer.PeerResponse.Change.ChangeError;
import io.kvorum.replica.proto.command.MemberChange;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;

/// Proposes membership changes on the leader, the only member that knows every follower's
/// replication progress and can therefore validate them fully.
///
/// Raft reports rejected changes but not accepted ones. A rejection is relayed to the requesting
/// peer; if none arrives within two ticks, the peer receives a response with no error.
///
/// Thread-safe.
public final class MemberChangeProposer {
  private final LeaderOperations raft;
  private final Map<Long, PendingChange> pending = new ConcurrentHashMap<>();
  private final AtomicLong lastToken = new AtomicLong(Long.MIN_VALUE);
  private final AtomicLong ticks = new AtomicLong();

  public MemberChangeProposer(LeaderOperations raft) {
    this.raft = raft;
  }

  /// A change requested by a peer.
  ///
  /// @param deadlineTick the tick at which to respond with [ChangeError#NONE]
  private record PendingChange(
      long deadlineTick, Executor replyExecutor, PeerHandler.Reply<PeerResponse.Change> reply) {
    void respond(ChangeError changeError) {
      replyExecutor.execute(() -> reply.respond(new PeerResponse.Change(changeError)));
    }
  }

  /// Validates the change on the leader and returns the reason to reject it, if any.
  Optional<MembershipError> validate(ByteString command) {
    return ReconfigurationValidator.validateOnLeader(
        decodeChange(command), raft.status(), raft.matchIndexes());
  }

  /// Proposes a locally requested change. If Raft rejects it, the rejection carries `token`.
  ///
  /// @return false if the proposal queue is full, in which case the change was not appended to any
  ///   log
  boolean propose(long token, ByteString command) {
    return raft.proposeConfigChange(token, toConfigChange(decodeChange(command)), command);
  }

  /// Proposes a change forwarded by a peer.
  public void propose(
      ByteString command, Executor replyExecutor, PeerHandler.Reply<PeerResponse.Change> reply) {
    if (raft.status().role() != RoleKind.LEADER) {
      replyExecutor.execute(() -> reply.reject(RejectionReason.NOT_LEADER));
      return;
    }
    if (!isSupportedChange(command)) {
      replyExecutor.execute(() -> reply.reject(RejectionReason.UNSUPPORTED));
      return;
    }
    PendingChange change = new PendingChange(ticks.get() + 2, replyExecutor, reply);
    if (validate(command).isPresent()) {
      change.respond(ChangeError.LEARNER_NOT_READY);
      return;
    }
    long token = lastToken.incrementAndGet();
    pending.put(token, change);
    if (!propose(token, command) && pending.remove(token) != null) {
      replyExecutor.execute(() -> reply.reject(RejectionReason.OVERLOADED));
    }
  }

  /// Relays Raft's rejection to the peer that requested the change. Called on the `raft` thread.
  ///
  /// @return false if `token` does not belong to a forwarded change
  public boolean onRejected(long token, ProposalRejection rejection) {
    PendingChange change = pending.remove(token);
    if (change == null) {
      return false;
    }
    switch (rejection) {
      case NO_LEADER, NOT_LEADER, STOPPED ->
          change.replyExecutor().execute(() -> change.reply().reject(RejectionReason.NOT_LEADER));
      case CONF_CHANGE_PENDING, TRANSFERRING, UNCOMMITTED_LIMIT ->
          change.respond(ChangeError.RETRYABLE);
      case INVALID_CONF_CHANGE, INVALID_TRANSFER_TARGET -> change.respond(ChangeError.INVALID);
    }
    return true;
  }

  /// Responds to peers whose changes were not rejected by the deadline. Called a few times per
  /// second.
  public void tick() {
    long now = ticks.incrementAndGet();
    pending.forEach(
        (token, change) -> {
          if (now >= change.deadlineTick() && pending.remove(token, change)) {
            change.respond(ChangeError.NONE);
          }
        });
  }

  /// Returns whether a peer is allowed to request this change. Unknown change types and the
  /// `--force-new-cluster` change are not allowed.
  private static boolean isSupportedChange(ByteString command) {
    try {
      return switch (decodeChange(command).getChangeCase()) {
        case ADDED, REMOVED, PROMOTED -> true;
        case SOLE_MEMBER, CHANGE_NOT_SET -> false;
      };
    } catch (InvariantViolationException | IncompatibleVersionException e) {
      return false;
    }
  }

  private static MemberChange decodeChange(ByteString command) {
    return CommandCodec.decode(command).getMemberChange();
  }

  /// Converts a change to its Raft equivalent. Single-member changes do not need joint consensus
  /// (raft-M4).
  private static ConfigChange toConfigChange(MemberChange change) {
    Step step =
        switch (change.getChangeCase()) {
          case ADDED -> {
            MemberId member = new MemberId(change.getAdded().getId());
            yield change.getAdded().getLearner()
                ? new Step.AddLearner(member)
                : new Step.AddVoter(member);
          }
          case REMOVED -> new Step.Remove(new MemberId(change.getRemoved()));
          case PROMOTED -> new Step.AddVoter(new MemberId(change.getPromoted()));
          case SOLE_MEMBER, CHANGE_NOT_SET ->
              throw new IllegalArgumentException(
                  "change cannot be proposed: " + change.getChangeCase());
        };
    return new ConfigChange.Alter(List.of(step), Transition.AUTOMATIC);
  }
}
