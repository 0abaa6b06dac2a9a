package io.kvorum.server.rpc;

/// A constant serving state.
public record FixedStanding(boolean knowsLeader, boolean isLearner) implements MemberStanding {}
