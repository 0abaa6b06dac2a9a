package io.kvorum.raft.peer;

import com.google.protobuf.ByteString;
import io.kvorum.common.Invariant;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.ProposalRejection;
import io.kvorum.raft.RaftMessage;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.proto.AppendReply.Conflict;
import io.kvorum.raft.proto.AppendReply.Matched;
import io.kvorum.raft.proto.AppendReply.StaleTerm;
import io.kvorum.raft.proto.AppendRequest;
import io.kvorum.raft.proto.EntryKind;
import io.kvorum.raft.proto.ForwardedProposal;
import io.kvorum.raft.proto.Fragment;
import io.kvorum.raft.proto.HeartbeatReply;
import io.kvorum.raft.proto.HeartbeatRequest;
import io.kvorum.raft.proto.Introduction;
import io.kvorum.raft.proto.Ping;
import io.kvorum.raft.proto.Pong;
import io.kvorum.raft.proto.PreVoteReply;
import io.kvorum.raft.proto.PreVoteRequest;
import io.kvorum.raft.proto.ProposalForward;
import io.kvorum.raft.proto.ProposalForwardReply;
import io.kvorum.raft.proto.ReadIndexReply;
import io.kvorum.raft.proto.ReadIndexRequest;
import io.kvorum.raft.proto.RejectedProposal;
import io.kvorum.raft.proto.SnapshotConnectionRequest;
import io.kvorum.raft.proto.SnapshotOffer;
import io.kvorum.raft.proto.TermProbe;
import io.kvorum.raft.proto.TermProbeReply;
import io.kvorum.raft.proto.TimeoutNow;
import io.kvorum.raft.proto.TransferForward;
import io.kvorum.raft.proto.UnconfirmedReadIndex;
import io.kvorum.raft.proto.VoteReply;
import io.kvorum.raft.proto.VoteRequest;
import io.kvorum.raft.quorum.VoteTally.Response;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/// Encodes Raft messages and server messages as `peer.proto` messages. Stateless; payloads are
/// shared, never copied. [WireReader] decodes untrusted input in the other direction.
public final class WireCodec {
  /// The maximum size of a server message, which bounds how long it can delay the appends queued
  /// behind it.
  public static final int MAX_SERVER_MESSAGE_BYTES = 256 << 10;

  /// The maximum size of an introduction, which is kept in memory although anyone can send one.
  static final int MAX_INTRODUCTION_BYTES = 64 << 10;

  private WireCodec() {}

  /// Encodes a Raft message.
  public static io.kvorum.raft.proto.Envelope encode(Envelope envelope) {
    var builder =
        io.kvorum.raft.proto.Envelope.newBuilder()
            .setFrom(envelope.from().value())
            .setTo(envelope.to().value())
            .setTerm(envelope.term());
    switch (envelope.message()) {
      case RaftMessage.PreVoteRequest(var last, var committed) ->
          builder.setPreVoteRequest(
              PreVoteRequest.newBuilder()
                  .setLastEntry(encodeId(last))
                  .setCommitted(encodeId(committed)));
      case RaftMessage.PreVoteReply(var response, var committed) ->
          builder.setPreVoteReply(
              PreVoteReply.newBuilder()
                  .setGranted(isGranted(response))
                  .setCommitted(encodeId(committed)));
      case RaftMessage.VoteRequest(var last, var committed, var cause) ->
          builder.setVoteRequest(
              VoteRequest.newBuilder()
                  .setLastEntry(encodeId(last))
                  .setCommitted(encodeId(committed))
                  .setLeadershipTransfer(isTransfer(cause)));
      case RaftMessage.VoteReply(var response, var committed) ->
          builder.setVoteReply(
              VoteReply.newBuilder()
                  .setGranted(isGranted(response))
                  .setCommitted(encodeId(committed)));
      case RaftMessage.AppendEntries append -> builder.setAppendRequest(encodeAppend(append));
      case RaftMessage.AppendReply reply -> builder.setAppendReply(encodeAppendReply(reply));
      case RaftMessage.Heartbeat(var commitIndex, var readRound) ->
          builder.setHeartbeatRequest(
              HeartbeatRequest.newBuilder().setCommitIndex(commitIndex).setReadRound(readRound));
      case RaftMessage.HeartbeatReply(var readRound, var diskLatencyTicks) ->
          builder.setHeartbeatReply(
              HeartbeatReply.newBuilder()
                  .setReadRound(readRound)
                  .setDiskLatencyTicks(diskLatencyTicks));
      case RaftMessage.SnapshotOffer(var metadata) ->
          builder.setSnapshotOffer(
              SnapshotOffer.newBuilder()
                  .setLastIncluded(encodeId(metadata.id()))
                  .setConfiguration(encodeConfiguration(metadata.configuration())));
      case RaftMessage.TimeoutNow(var leaderLastEntry) ->
          builder.setTimeoutNow(
              TimeoutNow.newBuilder().setLeaderLastEntry(encodeId(leaderLastEntry)));
      case RaftMessage.ReadIndexRequest(var token) ->
          builder.setReadIndexRequest(ReadIndexRequest.newBuilder().setToken(token));
      case RaftMessage.ReadIndexReply(var token, var index) ->
          builder.setReadIndexReply(ReadIndexReply.newBuilder().setToken(token).setIndex(index));
      case RaftMessage.ReadIndexRejected(var token) ->
          builder.setReadIndexReply(
              ReadIndexReply.newBuilder()
                  .setToken(token)
                  .setAborted(ReadIndexReply.Aborted.getDefaultInstance()));
      case RaftMessage.UnconfirmedReadIndex(var token, var index, var configuration) ->
          builder.setUnconfirmedReadIndex(
              UnconfirmedReadIndex.newBuilder()
                  .setToken(token)
                  .setIndex(index)
                  .setConfiguration(encodeConfiguration(configuration)));
      case RaftMessage.TermProbe(var token) ->
          builder.setTermProbe(TermProbe.newBuilder().setToken(token));
      case RaftMessage.TermProbeReply(var token) ->
          builder.setTermProbeReply(TermProbeReply.newBuilder().setToken(token));
      case RaftMessage.ForwardedProposal(var token, var payload) ->
          builder.setProposalForward(
              ProposalForward.newBuilder()
                  .addProposals(
                      ForwardedProposal.newBuilder().setToken(token).setPayload(payload)));
      case RaftMessage.ForwardedProposalRejected(var token, var rejection) ->
          builder.setProposalForwardReply(
              ProposalForwardReply.newBuilder()
                  .addRejected(
                      RejectedProposal.newBuilder().setToken(token).setReason(reason(rejection))));
      case RaftMessage.ForwardedTransfer(var target) ->
          builder.setTransferForward(TransferForward.newBuilder().setTarget(target.value()));
    }
    return builder.build();
  }

  /// Encodes a server message.
  static io.kvorum.raft.proto.Envelope encodeServerMessage(
      MemberId from, MemberId to, ByteString payload) {
    Invariant.check(
        payload.size() <= MAX_SERVER_MESSAGE_BYTES,
        "server message of %d bytes is too large",
        payload.size());
    return newEnvelope(from, to).setServerMessage(payload).build();
  }

  static io.kvorum.raft.proto.Envelope encodePing(MemberId from, MemberId to, long pingId) {
    return newEnvelope(from, to).setPing(Ping.newBuilder().setNumber(pingId)).build();
  }

  static io.kvorum.raft.proto.Envelope encodePong(MemberId from, MemberId to, long pingId) {
    return newEnvelope(from, to).setPong(Pong.newBuilder().setNumber(pingId)).build();
  }

  /// Encodes a request for the peer to open a snapshot connection.
  static io.kvorum.raft.proto.Envelope encodeSnapshotConnectionRequest(MemberId from, MemberId to) {
    return newEnvelope(from, to)
        .setSnapshotConnectionRequest(SnapshotConnectionRequest.getDefaultInstance())
        .build();
  }

  /// Encodes the addresses of `members` for a peer that does not know the sender.
  static io.kvorum.raft.proto.Envelope encodeIntroduction(
      MemberId from, MemberId to, Map<MemberId, List<PeerAddress>> members) {
    Introduction.Builder introduction = Introduction.newBuilder();
    members.forEach((member, addresses) ->
        introduction.addMembers(
            Introduction.Member.newBuilder()
                .setId(member.value())
                .addAllPeerUrls(addresses.stream().map(PeerAddress::toUrl).toList())));
    return newEnvelope(from, to).setIntroduction(introduction).build();
  }

  private static io.kvorum.raft.proto.Envelope.Builder newEnvelope(MemberId from, MemberId to) {
    return io.kvorum.raft.proto.Envelope.newBuilder().setFrom(from.value()).setTo(to.value());
  }

  /// Splits a message that is larger than a frame into fragments of `fragmentBytes`.
  static Iterator<io.kvorum.raft.proto.Envelope> fragment(
      io.kvorum.raft.proto.Envelope message, int fragmentBytes) {
    ByteString encoded = message.toByteString();
    return IntStream.iterate(0, from -> from < encoded.size(), from -> from + fragmentBytes)
        .mapToObj(from ->
            io.kvorum.raft.proto.Envelope.newBuilder()
                .setFrom(message.getFrom())
                .setTo(message.getTo())
                .setFragment(
                    Fragment.newBuilder()
                        .setTotalBytes(encoded.size())
                        .setContent(
                            encoded.substring(
                                from, Math.min(from + fragmentBytes, encoded.size()))))
                .build())
        .iterator();
  }

  /// Decodes a received frame.
  ///
  /// @param frame must not be modified afterward, because payloads alias it
  public static Decoded decode(byte[] frame) {
    return WireReader.read(frame);
  }

  /// The decoded contents of a frame.
  public sealed interface Decoded {
    /// Raft messages, usually just one. A frame with several forwarded proposals yields one message
    /// for each, in order.
    record Messages(List<Envelope> envelopes) implements Decoded {
      public Messages {
        envelopes = List.copyOf(envelopes);
      }
    }

    /// An opaque message from the sender's server layer to the recipient's.
    record ServerMessage(MemberId from, MemberId to, ByteString content) implements Decoded {}

    /// A ping, which the recipient must reply to.
    record PingMessage(MemberId from, MemberId to, long pingId) implements Decoded {}

    /// The reply to a ping.
    record PongMessage(MemberId from, MemberId to, long pingId) implements Decoded {}

    /// A request to open a connection so that the sender can stream a snapshot.
    record SnapshotConnectionRequest(MemberId from, MemberId to) implements Decoded {}

    /// The members in the sender's configuration, each with at least one address.
    record Introduction(MemberId from, MemberId to, Map<MemberId, List<PeerAddress>> members)
        implements Decoded {}

    /// A fragment of a message of `totalBytes`.
    record Fragment(int totalBytes, ByteString content) implements Decoded {}

    /// A message type from a newer version, which is ignored.
    record Unknown() implements Decoded {}

    /// A protocol violation. The sender is faulty and its connection must be closed.
    record Malformed(String reason) implements Decoded {}
  }

  private static AppendRequest encodeAppend(RaftMessage.AppendEntries append) {
    var builder =
        AppendRequest.newBuilder()
            .setPrevious(encodeId(append.previous()))
            .setCommitIndex(append.commitIndex());
    long index = append.previous().index();
    for (Entry entry : append.entries()) {
      index++;
      Invariant.check(
          entry.index() == index,
          "entry %s is not contiguous: expected index %d",
          entry.id(),
          index);
      builder.addEntries(
          io.kvorum.raft.proto.Entry.newBuilder()
              .setTerm(entry.term())
              .setKind(encodeKind(entry.kind()))
              .setPayload(entry.payload()));
    }
    return builder.build();
  }

  private static io.kvorum.raft.proto.AppendReply encodeAppendReply(RaftMessage.AppendReply reply) {
    var builder = io.kvorum.raft.proto.AppendReply.newBuilder();
    switch (reply) {
      case RaftMessage.AppendReply.Matched(var matchIndex) ->
          builder.setMatched(Matched.newBuilder().setMatchIndex(matchIndex));
      case RaftMessage.AppendReply.Conflict(var rejectedIndex, var hint) ->
          builder.setConflict(
              Conflict.newBuilder().setRejectedIndex(rejectedIndex).setHint(encodeId(hint)));
      case RaftMessage.AppendReply.StaleTerm() ->
          builder.setStaleTerm(StaleTerm.getDefaultInstance());
    }
    return builder.build();
  }

  private static io.kvorum.raft.proto.EntryId encodeId(EntryId id) {
    return id.equals(EntryId.NONE)
        ? io.kvorum.raft.proto.EntryId.getDefaultInstance()
        : io.kvorum.raft.proto.EntryId.newBuilder().setTerm(id.term()).setIndex(id.index()).build();
  }

  private static EntryKind encodeKind(io.kvorum.raft.EntryKind kind) {
    return switch (kind) {
      case NORMAL -> EntryKind.NORMAL;
      case CONFIGURATION -> EntryKind.CONFIGURATION;
    };
  }

  private static boolean isGranted(Response response) {
    Invariant.check(response != Response.MISSING, "cannot encode a MISSING vote response");
    return response == Response.GRANTED;
  }

  private static boolean isTransfer(RaftMessage.VoteRequest.Cause cause) {
    return switch (cause) {
      case TIMEOUT -> false;
      case TRANSFER -> true;
    };
  }

  /// The wire format has fewer reasons: `NO_LEADER` implies `NOT_LEADER`, and a leader never
  /// rejects a forwarded proposal for the last two.
  private static RejectedProposal.Reason reason(ProposalRejection rejection) {
    return switch (rejection) {
      case NO_LEADER, NOT_LEADER -> RejectedProposal.Reason.NOT_LEADER;
      case UNCOMMITTED_LIMIT -> RejectedProposal.Reason.UNCOMMITTED_LIMIT;
      case CONF_CHANGE_PENDING -> RejectedProposal.Reason.CONF_CHANGE_PENDING;
      case INVALID_CONF_CHANGE -> RejectedProposal.Reason.INVALID_CONF_CHANGE;
      case TRANSFERRING -> RejectedProposal.Reason.TRANSFERRING;
      case INVALID_TRANSFER_TARGET, STOPPED -> RejectedProposal.Reason.UNSPECIFIED;
    };
  }

  private static io.kvorum.raft.proto.Configuration encodeConfiguration(
      Configuration configuration) {
    return io.kvorum.raft.proto.Configuration.newBuilder()
        .addAllVoters(encodeMembers(configuration.voters()))
        .addAllOutgoingVoters(encodeMembers(configuration.outgoing()))
        .addAllLearners(encodeMembers(configuration.learners()))
        .addAllNextLearners(encodeMembers(configuration.learnersNext()))
        .setAutoLeave(configuration.autoLeave())
        .build();
  }

  private static List<Long> encodeMembers(Collection<MemberId> members) {
    return members.stream().map(MemberId::value).toList();
  }
}
