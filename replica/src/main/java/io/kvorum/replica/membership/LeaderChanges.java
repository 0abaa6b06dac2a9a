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

/// Proposes membership changes on the leader. Only the leader can check them all, because only it
/// knows how much of the log the other members hold.
///
/// Raft reports a change that it refuses, but not one that it accepts. So this class passes a
/// refusal on to the peer that has asked for the change. If none has come after two ticks, it
/// answers that no obstacle is known.
///
/// Safe for any thread.
public final class LeaderChanges {
  private final Leadership raft;
  private final Map<Long, Asked> asked = new ConcurrentHashMap<>();
  private final AtomicLong lastToken = new AtomicLong(Long.MIN_VALUE);
  private final AtomicLong ticks = new AtomicLong();

  public LeaderChanges(Leadership raft) {
    this.raft = raft;
  }

  /// A change that a peer asked for.
  ///
  /// @param untilTick the tick at which the peer gets the answer that no obstacle is known
  private record Asked(
      long untilTick, Executor replies, PeerHandler.Reply<PeerAnswer.Change> reply) {
    void answer(Obstacle obstacle) {
      replies.execute(() -> reply.answer(new PeerAnswer.Change(obstacle)));
    }
  }

  /// Returns why this leader must not propose the change; empty if it may.
  Optional<MembershipRefusal> refusal(ByteString command) {
    return Reconfiguration.ofLeader(changeOf(command), raft.status(), raft.matchedIndexes());
  }

  /// Proposes a change that this member asks for. Raft reports a refusal under `token`.
  ///
  /// @return false if too many proposals wait already; the change is then certainly in no log
  boolean propose(long token, ByteString command) {
    return raft.proposeChange(token, configChange(changeOf(command)), command);
  }

  /// Proposes a change that a peer asks for.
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

  /// Tells the peer that asked for the change with this token that Raft has refused it. The thread
  /// `raft` calls this.
  ///
  /// @return false if no peer's change has this token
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

  /// Answers the peers whose changes Raft has not refused in time. Called a few times per second.
  public void tick() {
    long now = ticks.incrementAndGet();
    asked.forEach(
        (token, change) -> {
          if (now >= change.untilTick() && asked.remove(token, change)) {
            change.answer(Obstacle.NONE);
          }
        });
  }

  /// Returns whether a peer may ask for this change. It may not ask for one that this version does
  /// not know, nor for the forced change that leaves one member alone in the cluster.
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

  /// Translates a change for Raft. It concerns a single member, so it takes effect without a joint
  /// configuration (raft-M4).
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
              throw new IllegalArgumentException("not to be proposed: " + change.getChangeCase());
        };
    return new ConfigChange.Alter(List.of(step), Transition.AUTOMATIC);
  }
}
