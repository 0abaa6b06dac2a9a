package io.kvorum.raft.driver;

import io.kvorum.raft.RaftOptions;
import tools.jackson.databind.JsonNode;

/// Parses core options from JSON, using defaults for missing fields. The log retains no applied
/// tail, so `compact` drops as much as possible.
final class OptionsJson {
  private OptionsJson() {}

  static RaftOptions read(JsonNode opts) {
    RaftOptions all = RaftOptions.defaults();
    RaftOptions.Election election = all.election();
    RaftOptions.Replication replication = all.replication();
    RaftOptions.Limits limits = all.limits();
    long windowBytes = opts.path("windowBytes").asLong(replication.windowBytes());
    return new RaftOptions(
        new RaftOptions.Election(
            opts.path("electionTicks").asInt(election.timeoutTicks()),
            opts.path("heartbeatTicks").asInt(election.heartbeatTicks()),
            opts.path("preVote").asBoolean(election.preVote()),
            opts.path("checkQuorum").asBoolean(election.checkQuorum())),
        new RaftOptions.Replication(
            Math.min(replication.appendBytes(), windowBytes),
            opts.path("windowEntries").asInt(replication.windowMessages()),
            windowBytes),
        new RaftOptions.Limits(
            limits.uncommittedBytes(),
            opts.path("maxApplyBytes").asLong(limits.applyBytes()),
            limits.pendingReads(),
            limits.outstandingWrites(),
            limits.writeBytes()),
        new RaftOptions.Retention(0, 0));
  }
}
