package io.kvorum.raft.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.ProposalRejection;
import io.kvorum.raft.RaftMessage;
import io.kvorum.raft.SnapshotMarker;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.WireCodec.Decoded;
import io.kvorum.raft.proto.AppendRequest;
import io.kvorum.raft.proto.ProposalForward;
import io.kvorum.raft.proto.ProposalForwardReply;
import io.kvorum.raft.proto.RefusedProposal;
import io.kvorum.raft.quorum.VoteTally.Response;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/// Decodes and validates untrusted input from a peer. Any field that would violate an invariant of
/// the core's types makes the whole message malformed.
///
/// The private exceptions only abort nested decoding and never escape this class.
final class WireReader {
  private WireReader() {}

  static Decoded read(byte[] frame) {
    try {
      CodedInputStream in = UnsafeByteOperations.unsafeWrap(frame).newCodedInput();
      in.enableAliasing(true);
      var wire = io.kvorum.raft.proto.Envelope.parseFrom(in);
      MemberId from = new MemberId(wire.getFrom());
      MemberId to = new MemberId(wire.getTo());
      if (wire.hasNote()) {
        return new Decoded.ServerMessage(from, to, serverMessage(wire.getNote()));
      }
      if (wire.hasPing()) {
        return new Decoded.PingMessage(from, to, wire.getPing().getNumber());
      }
      if (wire.hasPong()) {
        return new Decoded.PongMessage(from, to, wire.getPong().getNumber());
      }
      if (wire.hasSnapshotInvitation()) {
        return new Decoded.SnapshotConnectionRequest(from, to);
      }
      if (wire.hasPart()) {
        return new Decoded.Fragment(wire.getPart().getTotalBytes(), wire.getPart().getContent());
      }
      long term = requireNonNegative(wire.getTerm());
      List<Envelope> envelopes = new ArrayList<>(1);
      for (RaftMessage message : messages(wire)) {
        envelopes.add(new Envelope(from, to, term, message));
      }
      return new Decoded.Messages(envelopes);
    } catch (UnknownKindException e) {
      return new Decoded.Unknown();
    } catch (MalformedMessageException e) {
      return new Decoded.Malformed(String.valueOf(e.getMessage()));
    } catch (InvalidProtocolBufferException e) {
      return new Decoded.Malformed("not a protobuf message");
    } catch (IOException e) {
      return new Decoded.Malformed("failed to parse the message");
    }
  }

  private static List<RaftMessage> messages(io.kvorum.raft.proto.Envelope wire)
      throws UnknownKindException, MalformedMessageException {
    return switch (wire.getMessageCase()) {
      case PROPOSAL_FORWARD -> forwarded(wire.getProposalForward());
      case PROPOSAL_FORWARD_REPLY -> rejections(wire.getProposalForwardReply());
      default -> List.of(message(wire));
    };
  }

  private static RaftMessage message(io.kvorum.raft.proto.Envelope wire)
      throws UnknownKindException, MalformedMessageException {
    return switch (wire.getMessageCase()) {
      case PRE_VOTE_REQUEST -> {
        var request = wire.getPreVoteRequest();
        yield new RaftMessage.PreVoteRequest(
            id(request.getLastEntry()), id(request.getCommitted()));
      }
      case PRE_VOTE_REPLY -> {
        var reply = wire.getPreVoteReply();
        yield new RaftMessage.PreVoteReply(
            voteResponse(reply.getGranted()), id(reply.getCommitted()));
      }
      case VOTE_REQUEST -> {
        var request = wire.getVoteRequest();
        yield new RaftMessage.VoteRequest(
            id(request.getLastEntry()),
            id(request.getCommitted()),
            request.getLeadershipTransfer()
                ? RaftMessage.VoteRequest.Cause.TRANSFER
                : RaftMessage.VoteRequest.Cause.TIMEOUT);
      }
      case VOTE_REPLY -> {
        var reply = wire.getVoteReply();
        yield new RaftMessage.VoteReply(voteResponse(reply.getGranted()), id(reply.getCommitted()));
      }
      case APPEND_REQUEST -> append(wire.getAppendRequest(), wire.getTerm());
      case APPEND_REPLY -> appendReply(wire.getAppendReply());
      case HEARTBEAT_REQUEST -> {
        var request = wire.getHeartbeatRequest();
        yield new RaftMessage.Heartbeat(
            requireNonNegative(request.getCommitIndex()),
            requireNonNegative(request.getReadRound()));
      }
      case HEARTBEAT_REPLY ->
          new RaftMessage.HeartbeatReply(
              requireNonNegative(wire.getHeartbeatReply().getReadRound()),
              requireNonNegative(wire.getHeartbeatReply().getDiskLatencyTicks()));
      case SNAPSHOT_OFFER -> {
        var offer = wire.getSnapshotOffer();
        yield new RaftMessage.SnapshotOffer(
            new SnapshotMarker(
                id(offer.getLastIncluded()), configuration(offer.getConfiguration())));
      }
      case TIMEOUT_NOW -> new RaftMessage.TimeoutNow(id(wire.getTimeoutNow().getLeaderLast()));
      case READ_INDEX_REQUEST ->
          new RaftMessage.ReadIndexRequest(wire.getReadIndexRequest().getToken());
      case READ_INDEX_REPLY -> readIndexReply(wire.getReadIndexReply());
      case TRANSFER_FORWARD ->
          new RaftMessage.ForwardedTransfer(new MemberId(wire.getTransferForward().getTarget()));
      case PROPOSAL_FORWARD,
          PROPOSAL_FORWARD_REPLY,
          NOTE,
          PING,
          PONG,
          SNAPSHOT_INVITATION,
          PART,
          MESSAGE_NOT_SET ->
          throw new UnknownKindException();
    };
  }

  private static ByteString serverMessage(ByteString wire) throws MalformedMessageException {
    if (wire.size() > WireCodec.MAX_SERVER_MESSAGE_BYTES) {
      throw new MalformedMessageException(
          "server message of %d bytes is too large".formatted(wire.size()));
    }
    return wire;
  }

  private static RaftMessage append(AppendRequest wire, long term)
      throws UnknownKindException, MalformedMessageException {
    EntryId previous = id(wire.getPrevious());
    if (previous.index() > Long.MAX_VALUE - wire.getEntriesCount()) {
      throw new MalformedMessageException("entry index overflow");
    }
    List<Entry> entries = new ArrayList<>(wire.getEntriesCount());
    EntryId last = previous;
    for (var entry : wire.getEntriesList()) {
      if (entry.getTerm() < last.term() || entry.getTerm() > term) {
        throw new MalformedMessageException("an entry's term is out of order");
      }
      if (!EntryKind.isValidCode(entry.getKindValue())) {
        throw new UnknownKindException();
      }
      last = new EntryId(entry.getTerm(), last.index() + 1);
      entries.add(new Entry(last, EntryKind.ofCode(entry.getKindValue()), entry.getPayload()));
    }
    return new RaftMessage.AppendEntries(
        previous, entries, requireNonNegative(wire.getCommitIndex()));
  }

  private static RaftMessage appendReply(io.kvorum.raft.proto.AppendReply wire)
      throws UnknownKindException, MalformedMessageException {
    return switch (wire.getOutcomeCase()) {
      case MATCHED ->
          new RaftMessage.AppendReply.Matched(
              requireNonNegative(wire.getMatched().getMatchIndex()));
      case CONFLICT ->
          new RaftMessage.AppendReply.Conflict(
              requireNonNegative(wire.getConflict().getRefusedIndex()),
              id(wire.getConflict().getProbeAt()));
      case OUTDATED -> new RaftMessage.AppendReply.StaleTerm();
      case OUTCOME_NOT_SET -> throw new UnknownKindException();
    };
  }

  private static RaftMessage readIndexReply(io.kvorum.raft.proto.ReadIndexReply wire)
      throws UnknownKindException, MalformedMessageException {
    return switch (wire.getOutcomeCase()) {
      case INDEX ->
          new RaftMessage.ReadIndexReply(wire.getToken(), requireNonNegative(wire.getIndex()));
      case ABORTED -> new RaftMessage.ReadIndexRejected(wire.getToken());
      case OUTCOME_NOT_SET -> throw new UnknownKindException();
    };
  }

  /// Only normal entries can be forwarded, because the leader appends every forwarded payload as a
  /// command.
  private static List<RaftMessage> forwarded(ProposalForward wire) throws UnknownKindException {
    List<RaftMessage> messages = new ArrayList<>(wire.getProposalsCount());
    for (var proposal : wire.getProposalsList()) {
      if (proposal.getKindValue() != EntryKind.NORMAL.code()) {
        throw new UnknownKindException();
      }
      messages.add(new RaftMessage.ForwardedProposal(proposal.getToken(), proposal.getPayload()));
    }
    return messages;
  }

  private static List<RaftMessage> rejections(ProposalForwardReply wire) {
    List<RaftMessage> messages = new ArrayList<>(wire.getRefusedCount());
    for (RefusedProposal rejected : wire.getRefusedList()) {
      messages.add(
          new RaftMessage.ForwardedProposalRejected(
              rejected.getToken(), rejection(rejected.getReason())));
    }
    return messages;
  }

  /// Regardless of the reason, the proposal was not appended and is safe to retry.
  private static ProposalRejection rejection(RefusedProposal.Reason reason) {
    return switch (reason) {
      case NOT_LEADER, UNSPECIFIED, UNRECOGNIZED -> ProposalRejection.NOT_LEADER;
      case TRANSFERRING -> ProposalRejection.TRANSFERRING;
      case UNCOMMITTED_LIMIT -> ProposalRejection.UNCOMMITTED_LIMIT;
      case CONFIGURATION_PENDING -> ProposalRejection.CONF_CHANGE_PENDING;
      case CONFIGURATION_ILLEGAL -> ProposalRejection.INVALID_CONF_CHANGE;
    };
  }

  private static Configuration configuration(io.kvorum.raft.proto.Configuration wire)
      throws MalformedMessageException {
    NavigableSet<MemberId> voters = members(wire.getVotersList());
    NavigableSet<MemberId> outgoing = members(wire.getOutgoingVotersList());
    NavigableSet<MemberId> learners = members(wire.getLearnersList());
    NavigableSet<MemberId> learnersNext = members(wire.getNextLearnersList());
    boolean isValid =
        !voters.isEmpty()
            && Collections.disjoint(learners, voters)
            && Collections.disjoint(learners, outgoing)
            && outgoing.containsAll(learnersNext)
            && Collections.disjoint(learnersNext, voters)
            && (!outgoing.isEmpty() || !wire.getAutoLeave());
    if (!isValid) {
      throw new MalformedMessageException("invalid configuration");
    }
    return new Configuration(voters, outgoing, learners, learnersNext, wire.getAutoLeave());
  }

  private static NavigableSet<MemberId> members(List<Long> wire) throws MalformedMessageException {
    NavigableSet<MemberId> members = new TreeSet<>();
    for (Long value : wire) {
      MemberId member = new MemberId(value);
      if (!members.isEmpty() && member.compareTo(members.last()) <= 0) {
        throw new MalformedMessageException("members out of order");
      }
      members.add(member);
    }
    return members;
  }

  private static EntryId id(io.kvorum.raft.proto.EntryId wire) throws MalformedMessageException {
    return new EntryId(requireNonNegative(wire.getTerm()), requireNonNegative(wire.getIndex()));
  }

  /// Validates a term, index or count. Values of 2^63 and above are never used.
  private static long requireNonNegative(long value) throws MalformedMessageException {
    if (value < 0) {
      throw new MalformedMessageException("value exceeds 2^63 - 1");
    }
    return value;
  }

  private static Response voteResponse(boolean granted) {
    return granted ? Response.GRANTED : Response.REJECTED;
  }

  private static final class UnknownKindException extends Exception {
    UnknownKindException() {
      super("unknown kind", null, false, false);
    }
  }

  private static final class MalformedMessageException extends Exception {
    MalformedMessageException(String reason) {
      super(reason, null, false, false);
    }
  }
}
