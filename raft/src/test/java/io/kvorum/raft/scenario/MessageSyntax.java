package io.kvorum.raft.scenario;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.RaftMessage;
import io.kvorum.raft.RaftMessage.AppendEntries;
import io.kvorum.raft.RaftMessage.AppendReply;
import io.kvorum.raft.RaftMessage.Heartbeat;
import io.kvorum.raft.RaftMessage.HeartbeatReply;
import io.kvorum.raft.RaftMessage.PreVoteReply;
import io.kvorum.raft.RaftMessage.PreVoteRequest;
import io.kvorum.raft.RaftMessage.ReadIndexReply;
import io.kvorum.raft.RaftMessage.ReadIndexRequest;
import io.kvorum.raft.RaftMessage.SnapshotOffer;
import io.kvorum.raft.RaftMessage.TimeoutNow;
import io.kvorum.raft.RaftMessage.VoteReply;
import io.kvorum.raft.RaftMessage.VoteRequest;
import io.kvorum.raft.RaftMessage.VoteRequest.Cause;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.quorum.VoteTally.Response;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/// Converts messages to and from scenario syntax: the type name followed by `key=value` fields.
final class MessageSyntax {
  private MessageSyntax() {}

  static String kind(Envelope envelope) {
    return envelope.message().getClass().getSimpleName();
  }

  static boolean matches(Envelope envelope, String kind, Map<String, String> fields) {
    Map<String, String> form = fields(envelope);
    return kind(envelope).equals(kind)
        && fields.entrySet().stream()
            .allMatch(part -> part.getValue().equals(form.get(part.getKey())));
  }

  static Map<String, String> fields(Envelope envelope) {
    Map<String, String> fields = new LinkedHashMap<>();
    fields.put("term", String.valueOf(envelope.term()));
    switch (envelope.message()) {
      case AppendEntries(var previous, var entries, var commitIndex) -> {
        fields.put("prev", String.valueOf(previous));
        fields.put("n", String.valueOf(entries.size()));
        fields.put("commit", String.valueOf(commitIndex));
      }
      case Heartbeat(var commitIndex, var readRound) -> {
        fields.put("commit", String.valueOf(commitIndex));
        fields.put("round", String.valueOf(readRound));
      }
      case HeartbeatReply(var readRound, var diskLatencyTicks) -> {
        fields.put("round", String.valueOf(readRound));
        fields.put("latency", String.valueOf(diskLatencyTicks));
      }
      case SnapshotOffer(var marker) -> fields.put("at", String.valueOf(marker.id()));
      case TimeoutNow(var leaderLast) -> fields.put("last", String.valueOf(leaderLast));
      case AppendReply.Matched(var matchIndex) -> fields.put("match", String.valueOf(matchIndex));
      case AppendReply.Conflict(var rejectedIndex, var probeAt) -> {
        fields.put("rejected", String.valueOf(rejectedIndex));
        fields.put("hint", String.valueOf(probeAt));
      }
      case PreVoteRequest(var last, var committed) -> {
        fields.put("last", String.valueOf(last));
        fields.put("committed", String.valueOf(committed));
      }
      case VoteRequest(var last, var committed, var cause) -> {
        fields.put("last", String.valueOf(last));
        fields.put("committed", String.valueOf(committed));
        fields.put("cause", String.valueOf(cause));
      }
      case PreVoteReply(var response, _) -> fields.put("granted", granted(response));
      case VoteReply(var response, _) -> fields.put("granted", granted(response));
      case ReadIndexReply(_, var index) -> fields.put("index", String.valueOf(index));
      case AppendReply.StaleTerm _,
          RaftMessage.ForwardedProposal _,
          RaftMessage.ForwardedProposalRejected _,
          RaftMessage.ForwardedTransfer _,
          RaftMessage.ReadIndexRequest _,
          RaftMessage.ReadIndexRejected _,
          RaftMessage.UnconfirmedReadIndex _,
          RaftMessage.TermProbe _,
          RaftMessage.TermProbeReply _ -> {}
    }
    return fields;
  }

  /// Parses a message from a scenario line.
  static Envelope parse(Link link, ScenarioLine scenarioLine) {
    return new Envelope(
        link.from(), link.to(), scenarioLine.named("term", 0), message(scenarioLine));
  }

  private static RaftMessage message(ScenarioLine scenarioLine) {
    EntryId committed = id(scenarioLine, "committed");
    Response response =
        scenarioLine.isEnabled("granted", false) ? Response.GRANTED : Response.REJECTED;
    return switch (scenarioLine.at(2)) {
      case "AppendEntries" ->
          new AppendEntries(
              id(scenarioLine, "prev"), scenarioLine.logFrom(3), scenarioLine.named("commit", 0));
      case "Heartbeat" ->
          new Heartbeat(scenarioLine.named("commit", 0), scenarioLine.named("round", 0));
      case "HeartbeatReply" ->
          new HeartbeatReply(scenarioLine.named("round", 0), scenarioLine.named("latency", 0));
      case "SnapshotOffer" -> new SnapshotOffer(marker(scenarioLine));
      case "TimeoutNow" -> new TimeoutNow(id(scenarioLine, "last"));
      case "Matched" -> new AppendReply.Matched(scenarioLine.named("match", 0));
      case "Conflict" ->
          new AppendReply.Conflict(scenarioLine.named("rejected", 0), id(scenarioLine, "hint"));
      case "PreVoteRequest" -> new PreVoteRequest(id(scenarioLine, "last"), committed);
      case "VoteRequest" ->
          new VoteRequest(
              id(scenarioLine, "last"),
              committed,
              scenarioLine.has("transfer") ? Cause.TRANSFER : Cause.TIMEOUT);
      case "ReadIndexRequest" -> new ReadIndexRequest(scenarioLine.named("token", 0));
      case "PreVoteReply" -> new PreVoteReply(response, committed);
      case "VoteReply" -> new VoteReply(response, committed);
      default -> throw new IllegalArgumentException("no message: " + scenarioLine);
    };
  }

  /// `at=2/5 voters=1,2 outgoing=… learners=… next=… auto`
  static SnapshotMetadata marker(ScenarioLine scenarioLine) {
    return new SnapshotMetadata(id(scenarioLine, "at"), configuration(scenarioLine));
  }

  private static Configuration configuration(ScenarioLine scenarioLine) {
    return new Configuration(
        members(scenarioLine, "voters"),
        members(scenarioLine, "outgoing"),
        members(scenarioLine, "learners"),
        members(scenarioLine, "next"),
        scenarioLine.has("auto"));
  }

  private static NavigableSet<MemberId> members(ScenarioLine scenarioLine, String key) {
    return new TreeSet<>(scenarioLine.named(key).map(ScenarioLine::members).orElse(List.of()));
  }

  private static EntryId id(ScenarioLine scenarioLine, String key) {
    return scenarioLine.named(key).map(ScenarioLine::entry).orElse(EntryId.NONE);
  }

  private static String granted(Response response) {
    return response == Response.GRANTED ? "yes" : "no";
  }
}
