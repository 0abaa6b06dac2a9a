package io.kvorum.raft.driver;

import com.google.protobuf.ByteString;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.ProposalRejection;
import io.kvorum.raft.RaftMessage;
import io.kvorum.raft.RaftMessage.AppendEntries;
import io.kvorum.raft.RaftMessage.AppendReply;
import io.kvorum.raft.RaftMessage.ForwardedProposal;
import io.kvorum.raft.RaftMessage.ForwardedProposalRejected;
import io.kvorum.raft.RaftMessage.ForwardedTransfer;
import io.kvorum.raft.RaftMessage.Heartbeat;
import io.kvorum.raft.RaftMessage.HeartbeatReply;
import io.kvorum.raft.RaftMessage.PreVoteReply;
import io.kvorum.raft.RaftMessage.PreVoteRequest;
import io.kvorum.raft.RaftMessage.ReadIndexRejected;
import io.kvorum.raft.RaftMessage.ReadIndexReply;
import io.kvorum.raft.RaftMessage.ReadIndexRequest;
import io.kvorum.raft.RaftMessage.SnapshotOffer;
import io.kvorum.raft.RaftMessage.TermProbe;
import io.kvorum.raft.RaftMessage.TermProbeReply;
import io.kvorum.raft.RaftMessage.TimeoutNow;
import io.kvorum.raft.RaftMessage.UnconfirmedReadIndex;
import io.kvorum.raft.RaftMessage.VoteReply;
import io.kvorum.raft.RaftMessage.VoteRequest;
import io.kvorum.raft.RaftMessage.VoteRequest.Cause;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.VoteTally.Response;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/// Converts messages to and from flat JSON.
///
/// @param commitInVotes whether vote messages carry the sender's commit index (raft-M9)
record MessageJson(boolean commitInVotes) {
  void write(Envelope envelope, ObjectNode target) {
    target.put("from", envelope.from().value());
    target.put("to", envelope.to().value());
    target.put("term", envelope.term());
    switch (envelope.message()) {
      case AppendEntries(var previous, var entries, var commitIndex) -> {
        target.put("type", "MsgApp");
        putId(target, previous);
        target.put("commit", commitIndex);
        ArrayNode list = target.putArray("entries");
        entries.forEach(entry -> write(entry, list.addObject()));
      }
      case Heartbeat(var commitIndex, var round) ->
          target.put("type", "MsgHeartbeat").put("commit", commitIndex).put("round", round);
      case HeartbeatReply(var round, _) ->
          target.put("type", "MsgHeartbeatResp").put("round", round);
      case SnapshotOffer(var marker) -> {
        target.put("type", "MsgSnap");
        ConfigurationJson.write(marker, target.putObject("snapshot"));
      }
      case TimeoutNow(var last) -> putId(target.put("type", "MsgTimeoutNow"), last);
      case AppendReply.Matched(var matchIndex) ->
          target.put("type", "MsgAppResp").put("index", matchIndex).put("reject", false);
      case AppendReply.Conflict(var rejectedIndex, var probeAt) ->
          target
              .put("type", "MsgAppResp")
              .put("index", rejectedIndex)
              .put("reject", true)
              .put("hint", probeAt.index())
              .put("hintTerm", probeAt.term());
      case AppendReply.StaleTerm() -> target.put("type", "MsgAppResp").put("index", 0);
      case PreVoteRequest(var last, var committed) -> {
        putId(target.put("type", "MsgPreVote"), last);
        putCommitted(target, committed);
      }
      case VoteRequest(var last, var committed, var cause) -> {
        putId(target.put("type", "MsgVote"), last);
        putCommitted(target, committed);
        target.put("transfer", cause == Cause.TRANSFER);
      }
      case PreVoteReply(var response, var committed) ->
          putResponse(target.put("type", "MsgPreVoteResp"), response, committed);
      case VoteReply(var response, var committed) ->
          putResponse(target.put("type", "MsgVoteResp"), response, committed);
      case ForwardedProposal(var token, var payload) -> {
        target.put("type", "MsgProp").put("token", token);
        target.putArray("entries").addObject().put("data", payload.toStringUtf8());
      }
      case ForwardedProposalRejected(var token, var why) ->
          target
              .put("type", "MsgPropResp")
              .put("token", token)
              .put("reject", true)
              .put("refused", why.name());
      case ForwardedTransfer(var to) ->
          target.put("type", "MsgTransferLeader").put("target", to.value());
      case ReadIndexRequest(var token) -> target.put("type", "MsgReadIndex").put("token", token);
      case ReadIndexReply(var token, var index) ->
          target.put("type", "MsgReadIndexResp").put("token", token).put("index", index);
      case ReadIndexRejected(var token) ->
          target.put("type", "MsgReadIndexResp").put("token", token).put("reject", true);
      case UnconfirmedReadIndex(var token, var index, var configuration) -> {
        target.put("type", "MsgReadIndexUnconfirmed").put("token", token).put("index", index);
        ConfigurationJson.write(configuration, target.putObject("config"));
      }
      case TermProbe(var token) -> target.put("type", "MsgTermProbe").put("token", token);
      case TermProbeReply(var token) -> target.put("type", "MsgTermProbeResp").put("token", token);
    }
  }

  private static ObjectNode putId(ObjectNode target, EntryId id) {
    return target.put("logTerm", id.term()).put("index", id.index());
  }

  private void putResponse(ObjectNode target, Response response, EntryId committed) {
    target.put("reject", response == Response.REJECTED);
    putCommitted(target, committed);
  }

  private void putCommitted(ObjectNode target, EntryId committed) {
    if (commitInVotes) {
      target.put("commit", committed.index()).put("commitTerm", committed.term());
    }
  }

  static void write(Entry entry, ObjectNode target) {
    target.put("term", entry.term());
    target.put("index", entry.index());
    target.put("type", entry.kind() == EntryKind.NORMAL ? "normal" : "conf");
    target.put("data", entry.payload().toStringUtf8());
  }

  Envelope read(JsonNode json) {
    return new Envelope(
        new MemberId(json.path("from").asLong()),
        new MemberId(json.path("to").asLong()),
        json.path("term").asLong(),
        message(json));
  }

  private RaftMessage message(JsonNode json) {
    boolean isRejected = json.path("reject").asBoolean();
    long index = json.path("index").asLong();
    long token = json.path("token").asLong();
    EntryId id = new EntryId(json.path("logTerm").asLong(), index);
    return switch (json.path("type").asString()) {
      case "MsgApp" -> new AppendEntries(id, entries(json, index), json.path("commit").asLong());
      case "MsgAppResp" ->
          isRejected
              ? new AppendReply.Conflict(
                  index, new EntryId(json.path("hintTerm").asLong(), json.path("hint").asLong()))
              : new AppendReply.Matched(index);
      case "MsgHeartbeat" ->
          new Heartbeat(json.path("commit").asLong(), json.path("round").asLong());
      case "MsgHeartbeatResp" -> new HeartbeatReply(json.path("round").asLong(), 0);
      case "MsgSnap" -> new SnapshotOffer(ConfigurationJson.readMarker(json.path("snapshot")));
      case "MsgTimeoutNow" -> new TimeoutNow(id);
      case "MsgPreVote" -> new PreVoteRequest(id, committed(json));
      case "MsgVote" ->
          new VoteRequest(
              id,
              committed(json),
              json.path("transfer").asBoolean() ? Cause.TRANSFER : Cause.TIMEOUT);
      case "MsgPreVoteResp" -> new PreVoteReply(toResponse(isRejected), committed(json));
      case "MsgVoteResp" -> new VoteReply(toResponse(isRejected), committed(json));
      case "MsgProp" ->
          new ForwardedProposal(
              token, ByteString.copyFromUtf8(json.path("entries").path(0).path("data").asString()));
      case "MsgPropResp" ->
          new ForwardedProposalRejected(
              token, ProposalRejection.valueOf(json.path("refused").asString()));
      case "MsgTransferLeader" -> new ForwardedTransfer(new MemberId(json.path("target").asLong()));
      case "MsgReadIndex" -> new ReadIndexRequest(token);
      case "MsgReadIndexResp" ->
          isRejected ? new ReadIndexRejected(token) : new ReadIndexReply(token, index);
      case "MsgReadIndexUnconfirmed" ->
          new UnconfirmedReadIndex(token, index, ConfigurationJson.read(json.path("config")));
      case "MsgTermProbe" -> new TermProbe(token);
      case "MsgTermProbeResp" -> new TermProbeReply(token);
      default -> throw new IllegalArgumentException("unknown type of message: " + json);
    };
  }

  private EntryId committed(JsonNode json) {
    return commitInVotes
        ? new EntryId(json.path("commitTerm").asLong(), json.path("commit").asLong())
        : EntryId.NONE;
  }

  private static Response toResponse(boolean isRejected) {
    return isRejected ? Response.REJECTED : Response.GRANTED;
  }

  private static List<Entry> entries(JsonNode json, long previousIndex) {
    List<Entry> entries = new ArrayList<>();
    for (JsonNode each : json.path("entries")) {
      long index = each.path("index").asLong(previousIndex + entries.size() + 1);
      entries.add(
          new Entry(
              new EntryId(each.path("term").asLong(), index),
              each.path("type").asString().equals("conf")
                  ? EntryKind.CONFIGURATION
                  : EntryKind.NORMAL,
              ByteString.copyFromUtf8(each.path("data").asString())));
    }
    return entries;
  }
}
