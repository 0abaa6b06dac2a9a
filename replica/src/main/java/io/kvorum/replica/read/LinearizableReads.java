package io.kvorum.replica.read;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.proposal.LoopTasks;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

/// Lets each linearizable read run once this member has applied everything that was committed when
/// the read arrived.
///
/// ```
/// whenReady -> joins the next round -> round confirmed at index i -> applied >= i -> ready
/// ```
///
/// If the leader changes, the reads for which the old one was asked fail (`leader changed`). While
/// there is no leader, reads wait for one until the request timeout.
///
/// The only member of a cluster does not have to ask for every read. Since its process started,
/// nobody else can have acknowledged a write, and it acknowledges a write only after readers see
/// it. Writes from before that need one confirmed read, which shows that they are visible too.
///
/// Safe for any thread. The lock guards the rounds, and no callback runs while it is held.
public final class LinearizableReads implements AutoCloseable {
  private final ReadIndexSource source;
  private final AppliedIndex applied;
  private final ReadLimits limits;
  private final LongSupplier nanoClock;
  private final AtomicInteger pending = new AtomicInteger();
  private final Object lock = new Object();

  @GuardedBy("lock")
  private final ReadRounds rounds;

  private volatile OtherMembers otherMembers = OtherMembers.UNKNOWN;
  private volatile boolean holdsEarlierWrites;
  private volatile boolean closed;

  /// Whether another member can have answered a client since this process started.
  private enum OtherMembers {
    UNKNOWN,
    NONE,
    SOME
  }

  /// @param firstToken the first token to use. It must be larger than all tokens that this member
  ///   used before it was restarted, since answers to those may still arrive
  public LinearizableReads(
      ReadIndexSource source,
      AppliedIndex applied,
      ReadLimits limits,
      LongSupplier nanoClock,
      long firstToken) {
    this.source = source;
    this.applied = applied;
    this.limits = limits;
    this.nanoClock = nanoClock;
    this.rounds = new ReadRounds(firstToken);
  }

  /// What a read needs to know about the entries that were committed when it arrived.
  public enum Need {
    /// Readers see their effects.
    EFFECT,
    /// It is known which leases they end or grant.
    LEASES
  }

  /// Tells when a linearizable read may run. Members use [#whenReady(Executor, Need, Callback)],
  /// tests a script.
  @FunctionalInterface
  public interface Gate {
    /// Calls back on `loop` once the read may run.
    void whenReady(Executor loop, Need need, Callback callback);
  }

  /// Receives the outcome of one wait, exactly once, on the event loop that the caller named.
  public interface Callback {
    /// The read may run: what it needs is true now.
    void ready();

    /// The read must not run.
    void failed(ReadFailure failure);
  }

  /// Calls back on `loop` once readers of this member see everything that was committed before this
  /// call. Any thread may call this; it does not block.
  public void whenReady(Executor loop, Callback callback) {
    whenReady(loop, Need.EFFECT, callback);
  }

  /// Like [#whenReady(Executor, Callback)], for reads that may need less.
  public void whenReady(Executor loop, Need need, Callback callback) {
    if (closed) {
      loop.execute(() -> callback.failed(ReadFailure.STOPPED));
      return;
    }
    if (otherMembers == OtherMembers.NONE && holdsEarlierWrites) {
      loop.execute(callback::ready);
      return;
    }
    // Lease requests have limits of their own, and must not fail because of a flood of reads.
    if (pending.incrementAndGet() > limits.pending() && need != Need.LEASES) {
      pending.decrementAndGet();
      loop.execute(() -> callback.failed(ReadFailure.TOO_MANY_REQUESTS));
      return;
    }
    long nowNanos = nanoClock.getAsLong();
    PendingRead read = new PendingRead(loop, need, callback, nowNanos, pending);
    OptionalLong token;
    synchronized (lock) {
      token = rounds.join(read, nowNanos);
    }
    ask(token);
    if (closed) {
      failAll();
    }
  }

  /// Tells how many members the cluster has. This must be called before this member connects to
  /// others, because they may answer clients from then on.
  public void clusterHas(int members) {
    if (members > 1) {
      otherMembers = OtherMembers.SOME;
    } else if (members == 1 && otherMembers == OtherMembers.UNKNOWN) {
      otherMembers = OtherMembers.NONE;
    }
  }

  /// The round has been answered: `index` was the leader's commit index, and a quorum has confirmed
  /// the leader since the round began. Called by the thread `raft`.
  public void readIndexReady(long token, long index) {
    List<PendingRead> confirmed;
    OptionalLong next;
    synchronized (lock) {
      confirmed = rounds.take(token);
      next = rounds.askIfIdle(nanoClock.getAsLong());
    }
    ask(next);
    if (!confirmed.isEmpty() && applied.get() >= index) {
      holdsEarlierWrites = true;
    }
    LoopTasks tasks = new LoopTasks();
    for (PendingRead read : confirmed) {
      applied.release(index, read, tasks);
    }
    tasks.dispatch();
  }

  /// No answer to the round will come. Called by the thread `raft`.
  public void readIndexAborted(long token) {
    LoopTasks tasks = new LoopTasks();
    synchronized (lock) {
      rounds.aborted(token, tasks);
    }
    tasks.dispatch();
  }

  /// This member knows a new leader, or none any more. Called by the thread `raft`.
  public void leaderChanged(Optional<MemberId> leader) {
    LoopTasks tasks = new LoopTasks();
    OptionalLong token;
    synchronized (lock) {
      token = rounds.leaderChanged(leader, nanoClock.getAsLong(), tasks);
    }
    tasks.dispatch();
    ask(token);
  }

  /// Fails the reads that have waited longer than the request timeout, and repeats a round whose
  /// answer is overdue. Called a few times per second.
  public void tick(long nowNanos) {
    long timeoutNanos = limits.requestTimeout().toNanos();
    LoopTasks tasks = new LoopTasks();
    OptionalLong token;
    synchronized (lock) {
      rounds.failOverdue(timeoutNanos, nowNanos, tasks);
      token = rounds.retry(limits.roundRetry().toNanos(), nowNanos);
    }
    applied.failOverdue(timeoutNanos, nowNanos, tasks);
    tasks.dispatch();
    ask(token);
  }

  /// Fails all waiting reads, and every read that arrives later.
  @Override
  public void close() {
    closed = true;
    failAll();
  }

  private void ask(OptionalLong token) {
    if (token.isPresent() && !source.readIndex(token.getAsLong())) {
      LoopTasks tasks = new LoopTasks();
      synchronized (lock) {
        rounds
            .take(token.getAsLong())
            .forEach(read -> read.fail(ReadFailure.TOO_MANY_REQUESTS, tasks));
      }
      tasks.dispatch();
    }
  }

  private void failAll() {
    LoopTasks tasks = new LoopTasks();
    synchronized (lock) {
      rounds.failAll(ReadFailure.STOPPED, tasks);
    }
    applied.failAll(ReadFailure.STOPPED, tasks);
    tasks.dispatch();
  }
}
