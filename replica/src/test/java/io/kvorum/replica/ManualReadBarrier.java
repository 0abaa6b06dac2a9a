package io.kvorum.replica;

import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.LinearizableReads.Requirement;
import io.kvorum.replica.read.ReadFailure;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;

/// A linearizable read barrier controlled by the test.
public final class ManualReadBarrier implements LinearizableReads.Barrier {
  private final Queue<PendingRead> pending = new ArrayDeque<>();

  private record PendingRead(
      Executor loop, Requirement requirement, LinearizableReads.Callback callback) {}

  @Override
  public void whenReady(
      Executor loop, Requirement requirement, LinearizableReads.Callback callback) {
    pending.add(new PendingRead(loop, requirement, callback));
  }

  /// Returns the number of pending reads.
  public int pendingCount() {
    return pending.size();
  }

  /// Returns the requirement of the oldest pending read.
  public Requirement requirement() {
    return pending.element().requirement();
  }

  /// Confirms the oldest pending read.
  public void confirm() {
    PendingRead next = pending.remove();
    next.loop().execute(next.callback()::onReadReady);
  }

  /// Fails the oldest pending read.
  public void fail(ReadFailure failure) {
    PendingRead next = pending.remove();
    next.loop().execute(() -> next.callback().onFailure(failure));
  }
}
