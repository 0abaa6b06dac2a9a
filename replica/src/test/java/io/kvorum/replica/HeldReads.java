package io.kvorum.replica;

import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.LinearizableReads.Need;
import io.kvorum.replica.read.ReadFailure;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;

/// Linearizable reads that are confirmed when the test says so.
public final class HeldReads implements LinearizableReads.Gate {
  private final Queue<Asked> asked = new ArrayDeque<>();

  private record Asked(Executor loop, Need need, LinearizableReads.Callback callback) {}

  @Override
  public void whenReady(Executor loop, Need need, LinearizableReads.Callback callback) {
    asked.add(new Asked(loop, need, callback));
  }

  /// How many reads wait.
  public int waiting() {
    return asked.size();
  }

  /// What the read that has waited for longest needs.
  public Need need() {
    return asked.element().need();
  }

  /// Lets the read run that has waited for longest.
  public void confirm() {
    Asked next = asked.remove();
    next.loop().execute(next.callback()::ready);
  }

  /// Fails the read that has waited for longest.
  public void fail(ReadFailure failure) {
    Asked next = asked.remove();
    next.loop().execute(() -> next.callback().failed(failure));
  }
}
