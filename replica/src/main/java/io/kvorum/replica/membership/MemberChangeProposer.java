package io.kvorum.replica.membership;

import com.google.protobuf.ByteString;
import io.kvorum.common.InvariantViolationException;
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
import io.kvorum.replica.peer.PeerMethod;
import io.kvorum.replica.peer.PeerRpc;
import io.kvorum.replica.proto.command.MemberChange;
import io.kvorum.replica.proto.peer.CallResponse.RejectionReason;
import io.kvorum.replica.proto.peer.PeerChangeRequest;
import io.kvorum.replica.proto.peer.PeerChangeResponse;
import io.kvorum.replica.proto.peer.PeerChangeResponse.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/// Proposes membership changes on the leader, the only member that knows every follower's
/// replication progress and can therefore validate them fully.
///
/// Raft reports rejected changes but not accepted ones. A rejection is relayed to the requesting
/// peer; if none arrives within two ticks, the peer receives a response with no error.
///
/// Thread-safe.
public final class MemberChangeProposer {
  /// Asks the leader to propose a change. Must not be retried.
  static final PeerMethod<PeerChangeRequest, PeerChangeResponse> METHOD =
      new PeerMethod<>("Change", PeerChangeRequest.parser(), PeerChangeResponse.parser());

  private final LeaderOperations raft;
  private final Function<MemberId, Optional<MembershipError>> replacementCheck;
  private final Map<Long, PendingChange> pending = new ConcurrentHashMap<>();
  private final AtomicLong lastToken = new AtomicLong(Long.MIN_VALUE);
  private final AtomicLong ticks = new AtomicLong();

  /// @param replacementCheck returns the reason not to replace a member, if any
  public MemberChangeProposer(
      LeaderOperations raft, Function<MemberId, Optional<MembershipError>> replacementCheck) {
    this.raft = raft;
    this.replacementCheck = replacementCheck;
  }

  /// A change requested by a peer.
  ///
  /// @param deadlineTick the tick at which to respond with [ErrorCode#NONE]
  private record PendingChange(
      long deadlineTick, Executor replyExecutor, PeerRpc.Reply<PeerChangeResponse> reply) {
    void respond(ErrorCode error) {
      replyExecutor.execute(
          () -> reply.respond(PeerChangeResponse.newBuilder().setError(error).build()));
    }
  }

  /// Validates the change on the leader and returns the reason to reject it, if any.
  Optional<MembershipError> validate(ByteString command) {
    MemberChange change = decodeChange(command);
    return change.hasReplaced()
        ? replacementCheck.apply(new MemberId(change.getReplaced().getOldId()))
        : ReconfigurationValidator.validateOnLeader(change, raft.status(), raft.matchIndexes());
  }

  /// Proposes a locally requested change. If Raft rejects it, the rejection carries `token`.
  ///
  /// @return false if the proposal queue is full, in which case the change was not appended to any
  ///   log
  boolean propose(long token, ByteString command) {
    return raft.proposeConfigChange(token, toConfigChange(decodeChange(command)), command);
  }

  /// Starts proposing the changes that peers forward.
  public void serve(PeerRpc peers) {
    peers.register(
        METHOD, (request, executor, reply) -> propose(request.getCommand(), executor, reply));
  }

  private void propose(
      ByteString command, Executor replyExecutor, PeerRpc.Reply<PeerChangeResponse> reply) {
    if (raft.status().role() != RoleKind.LEADER) {
      replyExecutor.execute(() -> reply.reject(RejectionReason.NOT_LEADER));
      return;
    }
    if (!isSupportedChange(command)) {
      replyExecutor.execute(() -> reply.reject(RejectionReason.UNSUPPORTED));
      return;
    }
    PendingChange change = new PendingChange(ticks.get() + 2, replyExecutor, reply);
    Optional<MembershipError> rejection = validate(command);
    if (rejection.isPresent()) {
      change.respond(toErrorCode(rejection.get()));
      return;
    }
    long token = lastToken.incrementAndGet();
    pending.put(token, change);
    if (!propose(token, command) && pending.remove(token) != null) {
      replyExecutor.execute(() -> reply.reject(RejectionReason.OVERLOADED));
    }
  }

  private static ErrorCode toErrorCode(MembershipError rejection) {
    return switch (rejection) {
      case LEARNER_NOT_READY -> ErrorCode.LEARNER_NOT_READY;
      case MEMBER_NOT_FOUND -> ErrorCode.MEMBER_NOT_FOUND;
      case MEMBER_IS_UP -> ErrorCode.MEMBER_IS_UP;
      case REPLACEMENT_IN_PROGRESS -> ErrorCode.REPLACEMENT_IN_PROGRESS;
      case UNHEALTHY -> ErrorCode.UNHEALTHY;
      case INVALID_URLS,
          MEMBER_EXISTS,
          PEER_URL_EXISTS,
          TOO_MANY_LEARNERS,
          NOT_A_LEARNER,
          NOT_ENOUGH_STARTED,
          REMOVED_BY_OPERATOR ->
          ErrorCode.INVALID;
    };
  }

  /// Relays Raft's rejection to the peer that requested the change. Called on the `peer` thread.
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
          change.respond(ErrorCode.RETRYABLE);
      case INVALID_CONF_CHANGE, INVALID_TRANSFER_TARGET -> change.respond(ErrorCode.INVALID);
    }
    return true;
  }

  /// Responds to peers whose changes were not rejected by the deadline. Called a few times per
  /// second.
  public void tick() {
    long now = ticks.incrementAndGet();
    pending.forEach((token, change) -> {
      if (now >= change.deadlineTick() && pending.remove(token, change)) {
        change.respond(ErrorCode.NONE);
      }
    });
  }

  /// Returns whether a peer is allowed to request this change. Unknown change types and the
  /// `--force-new-cluster` change are not allowed.
  private static boolean isSupportedChange(ByteString command) {
    try {
      return switch (decodeChange(command).getChangeCase()) {
        case ADDED, REMOVED, PROMOTED, REPLACED -> true;
        case SOLE_MEMBER, CHANGE_NOT_SET -> false;
      };
    } catch (InvariantViolationException | IncompatibleVersionException e) {
      return false;
    }
  }

  private static MemberChange decodeChange(ByteString command) {
    return CommandCodec.decode(command).getMemberChange();
  }

  /// Converts a change to its Raft equivalent. Each affects at most one voter, so none needs joint
  /// consensus (raft-M4).
  private static ConfigChange toConfigChange(MemberChange change) {
    List<Step> steps =
        switch (change.getChangeCase()) {
          case ADDED -> {
            MemberId member = new MemberId(change.getAdded().getId());
            yield List.of(
                change.getAdded().getLearner()
                    ? new Step.AddLearner(member)
                    : new Step.AddVoter(member));
          }
          case REMOVED -> List.of(new Step.Remove(new MemberId(change.getRemoved())));
          case PROMOTED -> List.of(new Step.AddVoter(new MemberId(change.getPromoted())));
          case REPLACED ->
              List.of(
                  new Step.Remove(new MemberId(change.getReplaced().getOldId())),
                  new Step.AddLearner(new MemberId(change.getReplaced().getNewId())));
          case SOLE_MEMBER, CHANGE_NOT_SET ->
              throw new IllegalArgumentException(
                  "change cannot be proposed: " + change.getChangeCase());
        };
    return new ConfigChange.Alter(steps, Transition.AUTOMATIC);
  }
}
