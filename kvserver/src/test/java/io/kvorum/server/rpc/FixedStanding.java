package io.kvorum.server.rpc;

/// A standing that does not change.
public record FixedStanding(boolean knowsLeader, boolean isLearner) implements MemberStanding {}
