package io.kvorum.replica;

import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.LinearizableReads.Need;
import io.kvorum.replica.read.ReadFailure;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;

/// A linearizable read gate controlled by the test.
public final class HeldReads implements LinearizableReads.Gate {
  private final Queue<Asked> asked = new ArrayDeque<>();

  private record Asked(Executor loop, Need need, LinearizableReads.Callback callback) {}

  @Override
  public void whenReady(Executor loop, Need need, LinearizableReads.Callback callback) {
    asked.add(new Asked(loop, need, callback));
  }

  /// Returns the number of pending reads.
  public int waiting() {
    return asked.size();
  }

  /// Returns the requirement of the oldest pending read.
  public Need need() {
    return asked.element().need();
  }

  /// Confirms the oldest pending read.
  public void confirm() {
    Asked next = asked.remove();
    next.loop().execute(next.callback()::ready);
  }

  /// Fails the oldest pending read.
  public void fail(ReadFailure failure) {
    Asked next = asked.remove();
    next.loop().execute(() -> next.callback().failed(failure));
  }
}
