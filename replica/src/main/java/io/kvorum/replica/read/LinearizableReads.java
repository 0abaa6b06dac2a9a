package io.kvorum.replica.read;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.replica.proposal.ApplyBacklog;
import io.kvorum.replica.proposal.CallbackBatch;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/// Delays each linearizable read until this member has applied everything that was committed when
/// the read arrived.
///
/// ```
/// whenReady -> joins the next round -> round confirmed at index i -> applied >= i -> ready
/// ```
///
/// After a change of leader, a new round covers the reads that were sent to the old one. While
/// there is no leader, reads wait up to the request timeout.
///
/// A single-member cluster skips the read index. No other member can have acknowledged a write
/// since this process started, and this member acknowledges a write only after it is visible. One
/// confirmed read is still needed to establish that writes from before the restart are visible.
///
/// Thread-safe. The lock guards the rounds, and is never held during a callback.
public final class LinearizableReads implements AutoCloseable {
  private final ReadIndexSource source;
  private final AppliedIndex appliedIndex;
  private final ApplyBacklog backlog;
  private final ReadLimits limits;
  private final LongSupplier nanoClock;
  private final AtomicInteger pendingCount = new AtomicInteger();
  private final Object lock = new Object();

  @GuardedBy("lock")
  private final ReadIndexBatcher batcher;

  private volatile ClusterMode clusterMode = ClusterMode.UNKNOWN;
  private volatile boolean hasCaughtUp;
  private volatile boolean closed;

  /// Whether another member could have responded to a client since this process started.
  private enum ClusterMode {
    UNKNOWN,
    SINGLE_MEMBER,
    MULTI_MEMBER
  }

  /// @param firstToken the first token to use. It must exceed every token used before a restart,
  ///   because responses to those can still arrive
  public LinearizableReads(
      ReadIndexSource source,
      AppliedIndex appliedIndex,
      ApplyBacklog backlog,
      ReadLimits limits,
      LongSupplier nanoClock,
      long firstToken) {
    this.source = source;
    this.appliedIndex = appliedIndex;
    this.backlog = backlog;
    this.limits = limits;
    this.nanoClock = nanoClock;
    this.batcher = new ReadIndexBatcher(firstToken);
  }

  /// The guarantee that a read requires for the entries committed before it arrived.
  public enum Requirement {
    /// They have been applied and are visible.
    APPLIED,
    /// Their lease grants and revocations are known.
    LEASES,
    /// None: the caller only needs to know that a quorum has confirmed a leader since.
    CONFIRMED
  }

  /// Signals when a linearizable read can proceed. Backed by [#whenReady(Executor, Requirement,
  /// Callback)] in production and by a fake in tests.
  @FunctionalInterface
  public interface Barrier {
    /// Invokes `callback` on `eventLoop` once the read can proceed.
    void whenReady(Executor eventLoop, Requirement requirement, Callback callback);
  }

  /// Receives the outcome exactly once, on the event loop specified by the caller.
  public interface Callback {
    /// Called when the read's requirement is met.
    void onReadReady();

    /// Called if the read must not proceed.
    void onFailure(ReadFailure failure);
  }

  /// Invokes `callback` on `eventLoop` once everything committed before this call is visible on
  /// this member. Thread-safe and non-blocking.
  public void whenReady(Executor eventLoop, Callback callback) {
    whenReady(eventLoop, Requirement.APPLIED, callback);
  }

  /// Like [#whenReady(Executor, Callback)], but allows a weaker requirement.
  public void whenReady(Executor eventLoop, Requirement requirement, Callback callback) {
    if (closed) {
      eventLoop.execute(() -> callback.onFailure(ReadFailure.STOPPED));
      return;
    }
    if (clusterMode == ClusterMode.SINGLE_MEMBER && hasCaughtUp) {
      eventLoop.execute(callback::onReadReady);
      return;
    }
    // Lease requests are limited separately and must not fail because of a flood of reads.
    if (pendingCount.incrementAndGet() > limits.maxPending()
        && requirement == Requirement.APPLIED) {
      pendingCount.decrementAndGet();
      eventLoop.execute(() -> callback.onFailure(ReadFailure.TOO_MANY_REQUESTS));
      return;
    }
    long nowNanos = nanoClock.getAsLong();
    PendingRead read = new PendingRead(eventLoop, requirement, callback, nowNanos, pendingCount);
    OptionalLong token;
    synchronized (lock) {
      token = batcher.add(read, nowNanos);
    }
    requestReadIndex(token);
    if (closed) {
      failAll();
    }
  }

  /// Invokes `callback` on `eventLoop` once the lease grants and revocations up to `index` are
  /// known on this member. This involves no other member. Thread-safe and non-blocking.
  public void whenLeasesKnown(long index, Executor eventLoop, Callback callback) {
    pendingCount.incrementAndGet();
    PendingRead read =
        new PendingRead(
            eventLoop, Requirement.LEASES, callback, nanoClock.getAsLong(), pendingCount);
    CallbackBatch tasks = new CallbackBatch();
    appliedIndex.completeOrEnqueue(index, read, tasks);
    tasks.dispatch();
    if (closed) {
      failAll();
    }
  }

  /// Sets the cluster size. Must be called before this member connects to its peers, which can
  /// serve clients from then on.
  public void setClusterSize(int members) {
    if (members > 1) {
      clusterMode = ClusterMode.MULTI_MEMBER;
    } else if (members == 1 && clusterMode == ClusterMode.UNKNOWN) {
      clusterMode = ClusterMode.SINGLE_MEMBER;
    }
  }

  /// Completes a round: `index` was the leader's commit index, and a quorum has confirmed the
  /// leader since the round began. Called on the `peer` thread.
  public void onReadIndex(long token, long index) {
    List<PendingRead> confirmed;
    OptionalLong next;
    synchronized (lock) {
      confirmed = batcher.confirm(token);
      next = batcher.startRoundIfNeeded(nanoClock.getAsLong());
    }
    requestReadIndex(next);
    if (!confirmed.isEmpty() && appliedIndex.get() >= index) {
      hasCaughtUp = true;
    }
    CallbackBatch tasks = new CallbackBatch();
    for (PendingRead read : confirmed) {
      appliedIndex.completeOrEnqueue(index, read, tasks);
    }
    tasks.dispatch();
  }

  /// Records that a round will not get a response. Its reads are retried.
  public void onReadIndexAborted(long token) {
    synchronized (lock) {
      batcher.abort(token);
    }
  }

  /// Retries the unconfirmed reads. Called on the `peer` thread when a leader or its term is new.
  public void onNewLeader() {
    OptionalLong token;
    synchronized (lock) {
      token = batcher.restart(nanoClock.getAsLong());
    }
    requestReadIndex(token);
  }

  /// Fails reads that have exceeded the request timeout and retries a round whose response is
  /// overdue. Called a few times per second.
  public void tick(long nowNanos) {
    long timeoutNanos = limits.requestTimeout().toNanos();
    CallbackBatch tasks = new CallbackBatch();
    OptionalLong token;
    synchronized (lock) {
      batcher.failTimedOut(timeoutNanos, nowNanos, tasks);
      token = batcher.retry(limits.retryInterval().toNanos(), nowNanos);
    }
    ReadFailure failure =
        backlog.isStalled(nowNanos) ? ReadFailure.APPLIER_STALLED : ReadFailure.TIMED_OUT;
    appliedIndex.failTimedOut(failure, timeoutNanos, nowNanos, tasks);
    tasks.dispatch();
    requestReadIndex(token);
  }

  /// Fails all pending and future reads.
  @Override
  public void close() {
    closed = true;
    failAll();
  }

  private void requestReadIndex(OptionalLong token) {
    if (token.isPresent() && !source.readIndex(token.getAsLong())) {
      onReadIndexAborted(token.getAsLong());
    }
  }

  private void failAll() {
    CallbackBatch tasks = new CallbackBatch();
    synchronized (lock) {
      batcher.failAll(ReadFailure.STOPPED, tasks);
    }
    appliedIndex.failAll(ReadFailure.STOPPED, tasks);
    tasks.dispatch();
  }
}
