package io.kvorum.replica.membership;

import com.google.protobuf.ByteString;
import io.kvorum.invariant.InvariantViolation;
import io.kvorum.raft.ProposalRefusal;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.membership.ConfigChange;
import io.kvorum.raft.membership.ConfigChange.Step;
import io.kvorum.raft.membership.ConfigChange.Transition;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.Leadership;
import io.kvorum.replica.command.CommandCodec;
import io.kvorum.replica.command.MembershipRefusal;
import io.kvorum.replica.command.ProgramOutdated;
import io.kvorum.replica.peer.CallFailure.Refusal;
import io.kvorum.replica.peer.PeerAnswer;
import io.kvorum.replica.peer.PeerAnswer.Change.Obstacle;
import io.kvorum.replica.peer.PeerHandler;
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
/// peer; if none arrives within two ticks, the peer is told that the change has not been rejected.
///
/// Thread-safe.
public final class LeaderChanges {
  private final Leadership raft;
  private final Map<Long, Asked> asked = new ConcurrentHashMap<>();
  private final AtomicLong lastToken = new AtomicLong(Long.MIN_VALUE);
  private final AtomicLong ticks = new AtomicLong();

  public LeaderChanges(Leadership raft) {
    this.raft = raft;
  }

  /// A change requested by a peer.
  ///
  /// @param untilTick the tick at which to respond with [Obstacle#NONE]
  private record Asked(
      long untilTick, Executor replies, PeerHandler.Reply<PeerAnswer.Change> reply) {
    void answer(Obstacle obstacle) {
      replies.execute(() -> reply.answer(new PeerAnswer.Change(obstacle)));
    }
  }

  /// Validates the change on the leader and returns the reason to reject it, if any.
  Optional<MembershipRefusal> refusal(ByteString command) {
    return Reconfiguration.ofLeader(changeOf(command), raft.status(), raft.matchedIndexes());
  }

  /// Proposes a locally requested change. Raft reports a rejection under `token`.
  ///
  /// @return false if the proposal queue is full, in which case the change was not appended to any
  ///   log
  boolean propose(long token, ByteString command) {
    return raft.proposeChange(token, configChange(changeOf(command)), command);
  }

  /// Proposes a change forwarded by a peer.
  public void propose(
      ByteString command, Executor replies, PeerHandler.Reply<PeerAnswer.Change> reply) {
    if (raft.status().role() != RoleKind.LEADER) {
      replies.execute(() -> reply.refuse(Refusal.NOT_LEADER));
      return;
    }
    if (!isChange(command)) {
      replies.execute(() -> reply.refuse(Refusal.UNSUPPORTED));
      return;
    }
    Asked change = new Asked(ticks.get() + 2, replies, reply);
    if (refusal(command).isPresent()) {
      change.answer(Obstacle.LEARNER_NOT_READY);
      return;
    }
    long token = lastToken.incrementAndGet();
    asked.put(token, change);
    if (!propose(token, command) && asked.remove(token) != null) {
      replies.execute(() -> reply.refuse(Refusal.OVERLOADED));
    }
  }

  /// Relays Raft's rejection to the peer that requested the change. Called on the `raft` thread.
  ///
  /// @return false if `token` does not belong to a forwarded change
  public boolean refused(long token, ProposalRefusal refusal) {
    Asked change = asked.remove(token);
    if (change == null) {
      return false;
    }
    switch (refusal) {
      case NO_LEADER, NOT_LEADER, STOPPED ->
          change.replies().execute(() -> change.reply().refuse(Refusal.NOT_LEADER));
      case CHANGE_PENDING, TRANSFERRING, UNCOMMITTED_LIMIT -> change.answer(Obstacle.FOR_NOW);
      case CHANGE_ILLEGAL, TRANSFER_TARGET -> change.answer(Obstacle.ILLEGAL);
    }
    return true;
  }

  /// Responds to peers whose changes were not rejected by the deadline. Called a few times per
  /// second.
  public void tick() {
    long now = ticks.incrementAndGet();
    asked.forEach(
        (token, change) -> {
          if (now >= change.untilTick() && asked.remove(token, change)) {
            change.answer(Obstacle.NONE);
          }
        });
  }

  /// Returns whether a peer is allowed to request this change. Unknown change types and the
  /// `--force-new-cluster` change are not allowed.
  private static boolean isChange(ByteString command) {
    try {
      return switch (changeOf(command).getChangeCase()) {
        case ADDED, REMOVED, PROMOTED -> true;
        case ALONE, CHANGE_NOT_SET -> false;
      };
    } catch (InvariantViolation | ProgramOutdated e) {
      return false;
    }
  }

  private static MemberChange changeOf(ByteString command) {
    return CommandCodec.decode(command).getMemberChange();
  }

  /// Converts a change to its Raft equivalent. Single-member changes do not need joint consensus
  /// (raft-M4).
  private static ConfigChange configChange(MemberChange change) {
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
          case ALONE, CHANGE_NOT_SET ->
              throw new IllegalArgumentException(
                  "change cannot be proposed: " + change.getChangeCase());
        };
    return new ConfigChange.Alter(List.of(step), Transition.AUTOMATIC);
  }
}
