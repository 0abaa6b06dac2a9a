package io.kvorum.replica.apply;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.raft.Entry;
import io.kvorum.raft.SnapshotMarker;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.apply.ApplyInbox.Work;
import io.kvorum.replica.auth.SimpleTokens;
import io.kvorum.replica.lease.CommittedAhead;
import io.kvorum.replica.lease.LeaseKeeper;
import io.kvorum.replica.lease.LeaseTaskQueue;
import io.kvorum.replica.lease.LocalLessor;
import io.kvorum.replica.proposal.ApplyBacklog;
import io.kvorum.replica.proposal.LoopTasks;
import io.kvorum.replica.proposal.Proposals;
import io.kvorum.replica.read.AppliedIndex;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.state.ClusterState;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Runs the `apply` thread. Each iteration drains the inbox, applies the entries in batches, runs
/// the queued tasks, and checks lease deadlines. When applying has used up a time slice, the thread
/// also runs tasks and checks leases at the next yield point, between two commands or two steps of
/// one command (decision 19).
///
/// Other threads submit committed entries, status changes and lease requests, and read the
/// published [ClusterState]. Any failure stops the thread and is reported to the [ApplyListener].
public final class Applier implements AutoCloseable {
  /// How long the thread applies entries before yielding to keep-alives. A keep-alive needs up to
  /// three yields.
  private static final long SLICE_NANOS = 250_000;

  private final ApplyListener listener;
  private final ApplyLimits limits;
  private final LongSupplier nanoClock;
  private final long startNanos;
  private final ApplyBacklog backlog;
  private final ApplyInbox inbox;
  private final SimpleTokens tokens;
  private final AppliedBatches batches;
  private final LeaseKeeper leases;
  private final Thread thread = Thread.ofPlatform().name("apply").unstarted(this::run);
  private final Queue<LeaseTaskQueue.Task> tasks = new ArrayDeque<>();
  private CommittedAhead ahead; // this and the following fields are thread-confined
  private long sliceEndNanos;
  private long nextTickNanos;

  /// Resumes from the store's last applied entry. Nothing is applied before [#start].
  ///
  /// @param proposals receives the results of commands proposed by this member
  public Applier(
      MvccStore store,
      Proposals proposals,
      ApplyListener listener,
      ApplyMeter meter,
      ApplyLimits limits,
      LongSupplier nanoClock) {
    this.listener = listener;
    this.limits = limits;
    this.nanoClock = nanoClock;
    this.startNanos = nanoClock.getAsLong();
    this.backlog = proposals.backlog();
    this.inbox = new ApplyInbox(limits.lessor().maxRequests(), backlog);
    this.tokens = new SimpleTokens(limits.tokenTtl(), nanoClock);
    this.batches = new AppliedBatches(store, proposals, listener, meter, tokens);
    this.leases = new LeaseKeeper(batches.leases(), proposals, inbox, limits.lessor());
    this.ahead = new CommittedAhead(batches.leases().all());
    store.onPurgeWaiting(() -> inbox.execute(batches::commitEmpty));
  }

  /// Starts the thread.
  public void start() {
    thread.start();
  }

  /// Enqueues committed entries, in index order. Called on the `raft` thread, possibly before
  /// [#start]. Never blocks.
  public void committed(List<Entry> entries) {
    inbox.committed(entries, nanoClock.getAsLong());
  }

  /// Enqueues a snapshot, to be installed after the entries already queued. Called on the `raft`
  /// thread. Never blocks.
  public void install(SnapshotMarker snapshot) {
    inbox.install(snapshot);
  }

  /// Enqueues a Raft status change. Called on the `raft` thread. Never blocks.
  public void statusChanged(RaftStatus status) {
    inbox.put(nowNanos -> leases.statusChanged(status, batches.applied().term(), nowNanos));
  }

  /// Returns a lessor backed by this member's local state. Thread-safe.
  ///
  /// @param status supplies the Raft node's latest published status
  public LocalLessor lessor(Supplier<RaftStatus> status, LinearizableReads.Gate reads) {
    return new LocalLessor(leases, inbox, status, reads);
  }

  /// Returns the tokens issued through the log. Thread-safe.
  public SimpleTokens tokens() {
    return tokens;
  }

  /// Returns the applied index visible to this member's readers. Thread-safe.
  public AppliedIndex appliedIndex() {
    return batches.appliedIndex();
  }

  /// Returns the alarms, membership and cluster version as of the last applied batch. Thread-safe.
  public ClusterState clusterState() {
    return batches.clusterState();
  }

  /// Applies the queued entries, fails pending lease requests, and stops the thread. Close the Raft
  /// node before this call and the store after it.
  @Override
  public void close() {
    inbox.close();
    boolean interrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    try {
      nextTickNanos = leaseClock() + limits.lessor().tickInterval().toNanos();
      boolean closed = false;
      while (!closed) {
        Work work = inbox.take(Math.max(0, nextTickNanos - leaseClock()));
        closed = work.closed();
        tasks.addAll(work.tasks());
        if (!work.entries().isEmpty()) {
          applyAll(work);
        }
        work.snapshot().ifPresent(this::installNow);
        serveLeases();
      }
      leases.close();
    } catch (Throwable broken) {
      inbox.close();
      listener.failed(broken);
    }
  }

  /// Applies the entries in bounded batches. Batch size affects neither the state nor the
  /// responses.
  private void applyAll(Work work) {
    List<Entry> entries = work.entries();
    backlog.begun(work.arrivedNanos());
    sliceEndNanos = leaseClock() + SLICE_NANOS;
    int from = 0;
    long bytes = 0;
    for (int to = 1; to <= entries.size(); to++) {
      bytes += entries.get(to - 1).payloadBytes();
      boolean isFull = to - from >= limits.batchEntries() || bytes >= limits.batchBytes();
      if (isFull || to == entries.size()) {
        batches.apply(entries.subList(from, to), this::leaseClock, () -> pause(entries));
        listener.applied(batches.applied().index());
        backlog.applied(bytes);
        from = to;
        bytes = 0;
      }
    }
    backlog.idle();
  }

  /// If the time slice has expired, serves the requests that do not depend on unpublished entries.
  ///
  /// @param taken the entries dequeued in this iteration
  private void pause(List<Entry> taken) {
    long pausedNanos = leaseClock();
    if (pausedNanos < sliceEndNanos) {
      return;
    }
    if (!isAnyoneWaiting(pausedNanos)) {
      sliceEndNanos = pausedNanos + SLICE_NANOS;
      return;
    }
    ahead.advanceTo(appliedIndex().get());
    ahead.look(taken);
    ahead.look(inbox.entriesAfter(ahead.index()));
    LoopTasks answers = new LoopTasks();
    appliedIndex().advanceLookaheadTo(ahead.index(), answers);
    answers.dispatch();
    leases.servesWithin(ahead);
    tasks.addAll(inbox.takeTasks());
    serveLeases();
    // Applying gets at least half of the time, so that a flood of tasks cannot starve it.
    long resumedNanos = leaseClock();
    sliceEndNanos = resumedNanos + Math.max(SLICE_NANOS, resumedNanos - pausedNanos);
  }

  private boolean isAnyoneWaiting(long nowNanos) {
    return nowNanos >= nextTickNanos
        || !tasks.isEmpty()
        || leases.hasPostponedRequests()
        || inbox.hasTasks()
        || appliedIndex().hasWaitingReads();
  }

  /// Runs the queued tasks and checks lease deadlines.
  private void serveLeases() {
    long nowNanos = leaseClock();
    ahead.advanceTo(appliedIndex().get());
    leases.settled(appliedIndex().get(), nowNanos);
    leases.beginIfDue(batches.applied().term(), nowNanos);
    while (!tasks.isEmpty()) {
      tasks.remove().run(nowNanos);
    }
    if (nowNanos >= nextTickNanos) {
      leases.tick(nowNanos);
      nextTickNanos = nowNanos + limits.lessor().tickInterval().toNanos();
    }
    leases.finishRound();
  }

  private void installNow(SnapshotMarker snapshot) {
    batches.install(snapshot);
    leases.takeOver(batches.leases());
    ahead = new CommittedAhead(batches.leases().all());
    listener.applied(batches.applied().index());
  }

  /// Returns the lease clock, which starts at 0 at member startup and so is never negative.
  private long leaseClock() {
    return nanoClock.getAsLong() - startNanos;
  }
}
