package io.kvorum.server.rpc;

/// A constant serving state.
public record FixedServingState(boolean hasLeader, boolean isLearner) implements ServingState {}
