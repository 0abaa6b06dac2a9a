package io.kvorum.server.pipeline;

import io.kvorum.replica.state.ServingState;

/// The constant serving state of a member with a working disk.
public record FixedServingState(boolean hasLeader, boolean isLearner) implements ServingState {
  @Override
  public boolean isDiskHung() {
    return false;
  }
}
