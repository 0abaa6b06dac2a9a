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

/// The thread `apply`. In each round it takes everything from its inbox, applies the entries in
/// batches, runs the tasks, and checks which leases are due. Whenever applying has taken a whole
/// time slice, it also runs tasks and checks leases at the next pause: between two commands, or
/// between two steps of one command (decision 19).
///
/// Other threads pass committed entries, the member's status and lease requests to this class, and
/// read the published [ClusterState]. Any failure ends the thread and is reported to the
/// [ApplyListener].
public final class Applier implements AutoCloseable {
  /// How long the thread applies entries before it serves keep-alives again. A keep-alive needs up
  /// to three turns.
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
  private CommittedAhead ahead; // this and the following fields are owned by the thread
  private long sliceEndNanos;
  private long nextTickNanos;

  /// Continues after the last entry that the store has applied. Nothing is applied before [#start].
  ///
  /// @param proposals receives the results of the commands that this member has proposed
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

  /// Queues committed entries, in index order. The thread `raft` calls this method, even before
  /// [#start]. It never blocks.
  public void committed(List<Entry> entries) {
    inbox.committed(entries, nanoClock.getAsLong());
  }

  /// Queues a snapshot. It is installed after the entries that were queued before. The thread
  /// `raft` calls this method. It never blocks.
  public void install(SnapshotMarker snapshot) {
    inbox.install(snapshot);
  }

  /// Queues the member's newest status. The thread `raft` calls this method. It never blocks.
  public void statusChanged(RaftStatus status) {
    inbox.put(nowNanos -> leases.statusChanged(status, batches.applied().term(), nowNanos));
  }

  /// Returns the object that answers lease requests from the state of this member. Any thread may
  /// call this method.
  ///
  /// @param status returns the status that the member's Raft node has published last
  public LocalLessor lessor(Supplier<RaftStatus> status, LinearizableReads.Gate reads) {
    return new LocalLessor(leases, inbox, status, reads);
  }

  /// The tokens that were issued through the log. Any thread may call this method.
  public SimpleTokens tokens() {
    return tokens;
  }

  /// The index up to which readers of this member see the effect of every entry. Any thread may
  /// call this method.
  public AppliedIndex appliedIndex() {
    return batches.appliedIndex();
  }

  /// The alarms, members and cluster version after the last applied batch. Any thread may call this
  /// method.
  public ClusterState clusterState() {
    return batches.clusterState();
  }

  /// Applies the entries that are queued, fails the lease requests that wait, and ends the thread.
  /// The Raft node must be closed before this call, and the store after it.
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

  /// Applies the entries in batches of limited size. The size of the batches affects neither the
  /// state nor the answers.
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

  /// Serves the requests that need not wait for the unpublished entries, if the time slice is over.
  ///
  /// @param taken the entries of this round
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
    // Applying gets at least half of the time, so a flood of tasks cannot starve it in turn.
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

  /// Runs the tasks that have arrived, and checks which leases are due.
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

  /// The clock for leases. It starts at 0 when the member starts, so it is never negative.
  private long leaseClock() {
    return nanoClock.getAsLong() - startNanos;
  }
}
