package io.kvorum.replica.peer;

import java.util.ArrayList;
import java.util.List;

/// Records the responses and failures of peer requests.
final class Outcomes<A extends PeerAnswer> implements PeerCalls.Callback<A> {
  final List<Object> all = new ArrayList<>();

  @Override
  public void answered(A answer) {
    all.add(answer);
  }

  @Override
  public void failed(CallFailure failure) {
    all.add(failure);
  }
}
