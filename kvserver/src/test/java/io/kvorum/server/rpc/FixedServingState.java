package io.kvorum.server.rpc;

import io.kvorum.replica.state.ServingState;

/// A constant serving state.
public record FixedServingState(boolean hasLeader, boolean isLearner) implements ServingState {}
