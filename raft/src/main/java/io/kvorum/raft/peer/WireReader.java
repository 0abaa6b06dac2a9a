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
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.WireCodec.Decoded;
import io.kvorum.raft.proto.AppendRequest;
import io.kvorum.raft.proto.Introduction;
import io.kvorum.raft.proto.ProposalForward;
import io.kvorum.raft.proto.ProposalForwardReply;
import io.kvorum.raft.proto.RejectedProposal;
import io.kvorum.raft.quorum.VoteTally.Response;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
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
      var proto = io.kvorum.raft.proto.Envelope.parseFrom(in);
      MemberId from = new MemberId(proto.getFrom());
      MemberId to = new MemberId(proto.getTo());
      if (proto.hasServerMessage()) {
        return new Decoded.ServerMessage(from, to, parseServerMessage(proto.getServerMessage()));
      }
      if (proto.hasPing()) {
        return new Decoded.PingMessage(from, to, proto.getPing().getNumber());
      }
      if (proto.hasPong()) {
        return new Decoded.PongMessage(from, to, proto.getPong().getNumber());
      }
      if (proto.hasSnapshotConnectionRequest()) {
        return new Decoded.SnapshotConnectionRequest(from, to);
      }
      if (proto.hasIntroduction()) {
        return new Decoded.Introduction(from, to, parseIntroduction(proto.getIntroduction()));
      }
      if (proto.hasFragment()) {
        return new Decoded.Fragment(
            proto.getFragment().getTotalBytes(), proto.getFragment().getContent());
      }
      long term = requireNonNegative(proto.getTerm());
      List<Envelope> envelopes = new ArrayList<>(1);
      for (RaftMessage message : parseMessages(proto)) {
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

  private static List<RaftMessage> parseMessages(io.kvorum.raft.proto.Envelope proto)
      throws UnknownKindException, MalformedMessageException {
    return switch (proto.getMessageCase()) {
      case PROPOSAL_FORWARD -> parseForwardedProposals(proto.getProposalForward());
      case PROPOSAL_FORWARD_REPLY -> parseRejections(proto.getProposalForwardReply());
      default -> List.of(parseMessage(proto));
    };
  }

  private static RaftMessage parseMessage(io.kvorum.raft.proto.Envelope proto)
      throws UnknownKindException, MalformedMessageException {
    return switch (proto.getMessageCase()) {
      case PRE_VOTE_REQUEST -> {
        var request = proto.getPreVoteRequest();
        yield new RaftMessage.PreVoteRequest(
            parseId(request.getLastEntry()), parseId(request.getCommitted()));
      }
      case PRE_VOTE_REPLY -> {
        var reply = proto.getPreVoteReply();
        yield new RaftMessage.PreVoteReply(
            toVoteResponse(reply.getGranted()), parseId(reply.getCommitted()));
      }
      case VOTE_REQUEST -> {
        var request = proto.getVoteRequest();
        yield new RaftMessage.VoteRequest(
            parseId(request.getLastEntry()),
            parseId(request.getCommitted()),
            request.getLeadershipTransfer()
                ? RaftMessage.VoteRequest.Cause.TRANSFER
                : RaftMessage.VoteRequest.Cause.TIMEOUT);
      }
      case VOTE_REPLY -> {
        var reply = proto.getVoteReply();
        yield new RaftMessage.VoteReply(
            toVoteResponse(reply.getGranted()), parseId(reply.getCommitted()));
      }
      case APPEND_REQUEST -> parseAppend(proto.getAppendRequest(), proto.getTerm());
      case APPEND_REPLY -> parseAppendReply(proto.getAppendReply());
      case HEARTBEAT_REQUEST -> {
        var request = proto.getHeartbeatRequest();
        yield new RaftMessage.Heartbeat(
            requireNonNegative(request.getCommitIndex()),
            requireNonNegative(request.getReadRound()));
      }
      case HEARTBEAT_REPLY ->
          new RaftMessage.HeartbeatReply(
              requireNonNegative(proto.getHeartbeatReply().getReadRound()),
              requireNonNegative(proto.getHeartbeatReply().getDiskLatencyTicks()));
      case SNAPSHOT_OFFER -> {
        var offer = proto.getSnapshotOffer();
        yield new RaftMessage.SnapshotOffer(
            new SnapshotMetadata(
                parseId(offer.getLastIncluded()), parseConfiguration(offer.getConfiguration())));
      }
      case TIMEOUT_NOW ->
          new RaftMessage.TimeoutNow(parseId(proto.getTimeoutNow().getLeaderLastEntry()));
      case READ_INDEX_REQUEST ->
          new RaftMessage.ReadIndexRequest(proto.getReadIndexRequest().getToken());
      case READ_INDEX_REPLY -> parseReadIndexReply(proto.getReadIndexReply());
      case UNCONFIRMED_READ_INDEX -> {
        var reply = proto.getUnconfirmedReadIndex();
        yield new RaftMessage.UnconfirmedReadIndex(
            reply.getToken(),
            requireNonNegative(reply.getIndex()),
            parseConfiguration(reply.getConfiguration()));
      }
      case TERM_PROBE -> new RaftMessage.TermProbe(proto.getTermProbe().getToken());
      case TERM_PROBE_REPLY -> new RaftMessage.TermProbeReply(proto.getTermProbeReply().getToken());
      case TRANSFER_FORWARD ->
          new RaftMessage.ForwardedTransfer(new MemberId(proto.getTransferForward().getTarget()));
      case PROPOSAL_FORWARD,
          PROPOSAL_FORWARD_REPLY,
          SERVER_MESSAGE,
          PING,
          PONG,
          SNAPSHOT_CONNECTION_REQUEST,
          INTRODUCTION,
          FRAGMENT,
          MESSAGE_NOT_SET ->
          throw new UnknownKindException();
    };
  }

  /// Skips the URLs that cannot be dialed, as a member does with those in its own configuration.
  private static Map<MemberId, List<PeerAddress>> parseIntroduction(Introduction proto)
      throws MalformedMessageException {
    if (proto.getSerializedSize() > WireCodec.MAX_INTRODUCTION_BYTES) {
      throw new MalformedMessageException(
          "introduction of %d bytes is too large".formatted(proto.getSerializedSize()));
    }
    Map<MemberId, List<PeerAddress>> members = new TreeMap<>();
    for (Introduction.Member member : proto.getMembersList()) {
      List<PeerAddress> addresses =
          member.getPeerUrlsList().stream()
              .flatMap(url -> PeerAddress.parse(url).stream())
              .toList();
      if (!addresses.isEmpty()) {
        members.put(new MemberId(member.getId()), addresses);
      }
    }
    return Collections.unmodifiableMap(members);
  }

  private static ByteString parseServerMessage(ByteString proto) throws MalformedMessageException {
    if (proto.size() > WireCodec.MAX_SERVER_MESSAGE_BYTES) {
      throw new MalformedMessageException(
          "server message of %d bytes is too large".formatted(proto.size()));
    }
    return proto;
  }

  private static RaftMessage parseAppend(AppendRequest proto, long term)
      throws UnknownKindException, MalformedMessageException {
    EntryId previous = parseId(proto.getPrevious());
    if (previous.index() > Long.MAX_VALUE - proto.getEntriesCount()) {
      throw new MalformedMessageException("entry index overflow");
    }
    List<Entry> entries = new ArrayList<>(proto.getEntriesCount());
    EntryId last = previous;
    for (var entry : proto.getEntriesList()) {
      if (entry.getTerm() < last.term() || entry.getTerm() > term) {
        throw new MalformedMessageException("an entry's term is out of order");
      }
      if (!EntryKind.isValidCode(entry.getKindValue())) {
        throw new UnknownKindException();
      }
      last = new EntryId(entry.getTerm(), last.index() + 1);
      entries.add(new Entry(last, EntryKind.fromCode(entry.getKindValue()), entry.getPayload()));
    }
    return new RaftMessage.AppendEntries(
        previous, entries, requireNonNegative(proto.getCommitIndex()));
  }

  private static RaftMessage parseAppendReply(io.kvorum.raft.proto.AppendReply proto)
      throws UnknownKindException, MalformedMessageException {
    return switch (proto.getOutcomeCase()) {
      case MATCHED ->
          new RaftMessage.AppendReply.Matched(
              requireNonNegative(proto.getMatched().getMatchIndex()));
      case CONFLICT ->
          new RaftMessage.AppendReply.Conflict(
              requireNonNegative(proto.getConflict().getRejectedIndex()),
              parseId(proto.getConflict().getHint()));
      case STALE_TERM -> new RaftMessage.AppendReply.StaleTerm();
      case OUTCOME_NOT_SET -> throw new UnknownKindException();
    };
  }

  private static RaftMessage parseReadIndexReply(io.kvorum.raft.proto.ReadIndexReply proto)
      throws UnknownKindException, MalformedMessageException {
    return switch (proto.getOutcomeCase()) {
      case INDEX ->
          new RaftMessage.ReadIndexReply(proto.getToken(), requireNonNegative(proto.getIndex()));
      case ABORTED -> new RaftMessage.ReadIndexRejected(proto.getToken());
      case OUTCOME_NOT_SET -> throw new UnknownKindException();
    };
  }

  /// Only normal entries can be forwarded, because the leader appends every forwarded payload as a
  /// command.
  private static List<RaftMessage> parseForwardedProposals(ProposalForward proto)
      throws UnknownKindException {
    List<RaftMessage> messages = new ArrayList<>(proto.getProposalsCount());
    for (var proposal : proto.getProposalsList()) {
      if (proposal.getKindValue() != EntryKind.NORMAL.code()) {
        throw new UnknownKindException();
      }
      messages.add(new RaftMessage.ForwardedProposal(proposal.getToken(), proposal.getPayload()));
    }
    return messages;
  }

  private static List<RaftMessage> parseRejections(ProposalForwardReply proto) {
    List<RaftMessage> messages = new ArrayList<>(proto.getRejectedCount());
    for (RejectedProposal rejected : proto.getRejectedList()) {
      messages.add(
          new RaftMessage.ForwardedProposalRejected(
              rejected.getToken(), toRejection(rejected.getReason())));
    }
    return messages;
  }

  /// Regardless of the reason, the proposal was not appended and is safe to retry.
  private static ProposalRejection toRejection(RejectedProposal.Reason reason) {
    return switch (reason) {
      case NOT_LEADER, UNSPECIFIED, UNRECOGNIZED -> ProposalRejection.NOT_LEADER;
      case TRANSFERRING -> ProposalRejection.TRANSFERRING;
      case UNCOMMITTED_LIMIT -> ProposalRejection.UNCOMMITTED_LIMIT;
      case CONF_CHANGE_PENDING -> ProposalRejection.CONF_CHANGE_PENDING;
      case INVALID_CONF_CHANGE -> ProposalRejection.INVALID_CONF_CHANGE;
    };
  }

  private static Configuration parseConfiguration(io.kvorum.raft.proto.Configuration proto)
      throws MalformedMessageException {
    NavigableSet<MemberId> voters = parseMembers(proto.getVotersList());
    NavigableSet<MemberId> outgoing = parseMembers(proto.getOutgoingVotersList());
    NavigableSet<MemberId> learners = parseMembers(proto.getLearnersList());
    NavigableSet<MemberId> learnersNext = parseMembers(proto.getNextLearnersList());
    boolean isValid =
        !voters.isEmpty()
            && Collections.disjoint(learners, voters)
            && Collections.disjoint(learners, outgoing)
            && outgoing.containsAll(learnersNext)
            && Collections.disjoint(learnersNext, voters)
            && (!outgoing.isEmpty() || !proto.getAutoLeave());
    if (!isValid) {
      throw new MalformedMessageException("invalid configuration");
    }
    return new Configuration(voters, outgoing, learners, learnersNext, proto.getAutoLeave());
  }

  private static NavigableSet<MemberId> parseMembers(List<Long> proto)
      throws MalformedMessageException {
    NavigableSet<MemberId> members = new TreeSet<>();
    for (Long value : proto) {
      MemberId member = new MemberId(value);
      if (!members.isEmpty() && member.compareTo(members.last()) <= 0) {
        throw new MalformedMessageException("members out of order");
      }
      members.add(member);
    }
    return members;
  }

  private static EntryId parseId(io.kvorum.raft.proto.EntryId proto)
      throws MalformedMessageException {
    return new EntryId(requireNonNegative(proto.getTerm()), requireNonNegative(proto.getIndex()));
  }

  /// Validates a term, index or count. Values of 2^63 and above are never used.
  private static long requireNonNegative(long value) throws MalformedMessageException {
    if (value < 0) {
      throw new MalformedMessageException("value exceeds 2^63 - 1");
    }
    return value;
  }

  private static Response toVoteResponse(boolean granted) {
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
