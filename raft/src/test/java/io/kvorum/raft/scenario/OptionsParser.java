package io.kvorum.raft.scenario;

import io.kvorum.raft.RaftOptions;

/// Applies `key=value` overrides to core options.
final class OptionsParser {
  private OptionsParser() {}

  static RaftOptions applyOverrides(RaftOptions options, ScenarioLine scenarioLine) {
    RaftOptions.Election election = options.election();
    RaftOptions.Replication replication = options.replication();
    RaftOptions.Limits limits = options.limits();
    return new RaftOptions(
        new RaftOptions.Election(
            (int) scenarioLine.named("election", election.timeoutTicks()),
            (int) scenarioLine.named("heartbeat", election.heartbeatTicks()),
            scenarioLine.isEnabled("prevote", election.preVote()),
            scenarioLine.isEnabled("checkquorum", election.checkQuorum())),
        new RaftOptions.Replication(
            scenarioLine.named("appendbytes", replication.appendBytes()),
            (int) scenarioLine.named("window", replication.windowMessages()),
            scenarioLine.named("windowbytes", replication.windowBytes())),
        new RaftOptions.Limits(
            scenarioLine.named("uncommitted", limits.uncommittedBytes()),
            scenarioLine.named("applybytes", limits.applyBytes()),
            (int) scenarioLine.named("reads", limits.pendingReads()),
            (int) scenarioLine.named("writes", limits.outstandingWrites()),
            scenarioLine.named("writebytes", limits.writeBytes())),
        new RaftOptions.Retention(
            (int) scenarioLine.named("tail", options.retention().entries()),
            scenarioLine.named("tailbytes", options.retention().bytes())),
        scenarioLine.isEnabled("ahead", options.appliesAhead()));
  }
}
