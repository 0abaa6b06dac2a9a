package io.kvorum.replica.apply;

import io.kvorum.common.Threads;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.raft.Entry;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.raft.recovery.TermHistory;
import io.kvorum.replica.apply.ApplyInbox.PendingWork;
import io.kvorum.replica.auth.SimpleTokenProvider;
import io.kvorum.replica.lease.CommitLookahead;
import io.kvorum.replica.lease.LeaseRequestHandler;
import io.kvorum.replica.lease.LeaseTaskQueue;
import io.kvorum.replica.lease.LocalLessor;
import io.kvorum.replica.proposal.ApplyBacklog;
import io.kvorum.replica.proposal.CallbackBatch;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.read.AppliedIndex;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.replica.state.StateHashes;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Runs the `apply` thread. Each iteration drains the inbox, applies the entries in batches, runs
/// the queued tasks, and checks lease deadlines. If its time slice expires while it is applying
/// entries, the thread also runs tasks and checks leases at the next yield point, between two
/// commands or two steps of one command (decision 9).
///
/// Other threads submit committed entries, status changes and lease requests, and read the
/// published [ClusterState]. Any failure stops the thread and is reported to the [ApplyListener].
public final class Applier implements AutoCloseable {
  /// How long the thread applies entries before yielding to keep-alives. A keep-alive needs up to
  /// three yields.
  private static final long TIME_SLICE_NANOS = 250_000;

  private final ApplyListener listener;
  private final ApplyLimits limits;
  private final LongSupplier nanoClock;
  private final long startNanos;
  private final ApplyBacklog backlog;
  private final ApplyInbox inbox;
  private final SimpleTokenProvider tokens;
  private final BatchApplier batchApplier;
  private final Prefetcher prefetcher;
  private final LeaseRequestHandler leases;
  private final Thread thread = Threads.factory("apply").newThread(this::run);
  private final Queue<LeaseTaskQueue.Task> tasks = new ArrayDeque<>();
  private CommitLookahead lookahead; // this and the following fields are thread-confined
  private long sliceEndNanos;
  private long nextTickNanos;

  /// Resumes from the store's last applied entry. Nothing is applied before [#start].
  ///
  /// @param proposalTracker receives the results of commands proposed by this member
  public Applier(
      MvccStore store,
      ProposalTracker proposalTracker,
      ApplyListener listener,
      ApplyRecorder recorder,
      ApplyLimits limits,
      LongSupplier nanoClock) {
    this.listener = listener;
    this.limits = limits;
    this.nanoClock = nanoClock;
    this.startNanos = nanoClock.getAsLong();
    this.backlog = proposalTracker.backlog();
    this.inbox = new ApplyInbox(limits.lessor().maxRequests());
    this.tokens = new SimpleTokenProvider(limits.tokenTtl(), nanoClock);
    this.batchApplier = new BatchApplier(store, proposalTracker, listener, recorder, tokens);
    this.prefetcher = new Prefetcher(store, listener::wantsChanges, nanoClock);
    this.leases =
        new LeaseRequestHandler(batchApplier.leases(), proposalTracker, inbox, limits.lessor());
    this.lookahead = new CommitLookahead(batchApplier.leases().registry());
    store.setPurgeListener(() -> inbox.execute(batchApplier::commitEmpty));
  }

  /// Starts the thread.
  public void start() {
    thread.start();
  }

  /// Begins to read the records that these entries will need if they are committed. Called on the
  /// `peer` thread, in index order. Never blocks.
  public void onAppended(List<Entry> entries) {
    prefetcher.offer(entries);
  }

  /// Enqueues committed entries, in index order. Called on the `peer` thread, possibly before
  /// [#start]. Never blocks.
  public void onCommitted(List<Entry> entries) {
    prefetcher.offer(entries);
    inbox.addCommitted(entries, nanoClock.getAsLong());
  }

  /// Enqueues a snapshot, to be installed after the entries already queued. Called on the `peer`
  /// thread. Never blocks.
  public void install(SnapshotMetadata snapshot) {
    inbox.addSnapshot(snapshot);
  }

  /// Enqueues a Raft status change. Called on the `peer` thread. Never blocks.
  public void onStatusChanged(RaftStatus status) {
    inbox.put(
        nowNanos -> leases.onStatusChanged(status, batchApplier.lastApplied().term(), nowNanos));
  }

  /// Returns a lessor backed by this member's local state. Thread-safe.
  ///
  /// @param status supplies the Raft node's latest published status
  public LocalLessor lessor(Supplier<RaftStatus> status, LocalLessor.LeaseBarrier barrier) {
    return new LocalLessor(leases, inbox, status, barrier);
  }

  /// Returns the tokens issued through the log. Thread-safe.
  public SimpleTokenProvider tokens() {
    return tokens;
  }

  /// Returns the applied index visible to this member's readers. Thread-safe.
  public AppliedIndex appliedIndex() {
    return batchApplier.appliedIndex();
  }

  /// Returns the alarms, membership and cluster version as of the last applied batch. Thread-safe.
  public ClusterState clusterState() {
    return batchApplier.clusterState();
  }

  /// Returns the hashes of the applied states. Installing a snapshot replaces the instance, because
  /// they say nothing about the new database. Thread-safe.
  public StateHashes stateHashes() {
    return batchApplier.stateHashes();
  }

  /// Returns the history of the applied entries. Thread-safe.
  public TermHistory history() {
    return batchApplier.history();
  }

  /// Applies the queued entries, fails pending lease requests, and stops the thread. Close the Raft
  /// node before this call and the store after it.
  @Override
  public void close() {
    inbox.close();
    Threads.joinUninterruptibly(thread);
    prefetcher.close();
  }

  private void run() {
    try {
      nextTickNanos = leaseClock() + limits.lessor().tickInterval().toNanos();
      boolean closed = false;
      while (!closed) {
        PendingWork pendingWork = inbox.take(Math.max(0, nextTickNanos - leaseClock()));
        closed = pendingWork.closed();
        tasks.addAll(pendingWork.tasks());
        if (!pendingWork.entries().isEmpty()) {
          applyAll(pendingWork);
        }
        pendingWork.snapshot().ifPresent(this::installSnapshot);
        serveLeases();
      }
      leases.close();
    } catch (Throwable failure) {
      inbox.close();
      listener.onFailure(failure);
    }
  }

  /// Applies the entries in bounded batches. Batch size affects neither the state nor the
  /// responses.
  private void applyAll(PendingWork pendingWork) {
    List<Entry> entries = pendingWork.entries();
    backlog.onBatchStarted(pendingWork.arrivalNanos());
    sliceEndNanos = leaseClock() + TIME_SLICE_NANOS;
    Runnable yieldHook = () -> maybeYield(entries);
    int from = 0;
    long bytes = 0;
    for (int to = 1; to <= entries.size(); to++) {
      bytes += entries.get(to - 1).payloadBytes();
      boolean isFull = to - from >= limits.batchEntries() || bytes >= limits.batchBytes();
      if (isFull || to == entries.size()) {
        batchApplier.apply(
            entries.subList(from, to),
            this::leaseClock,
            yieldHook,
            index -> prefetcher.await(index, yieldHook));
        listener.onApplied(batchApplier.lastApplied().index());
        from = to;
        bytes = 0;
      }
    }
    backlog.onIdle();
  }

  /// If the time slice has expired, serves the requests that do not depend on unpublished entries.
  ///
  /// @param dequeued the entries dequeued in this iteration
  private void maybeYield(List<Entry> dequeued) {
    long pausedNanos = leaseClock();
    if (pausedNanos < sliceEndNanos) {
      return;
    }
    if (!hasPendingWork(pausedNanos)) {
      sliceEndNanos = pausedNanos + TIME_SLICE_NANOS;
      return;
    }
    lookahead.advanceTo(appliedIndex().get());
    lookahead.scan(dequeued);
    lookahead.scan(inbox.entriesAfter(lookahead.index()));
    CallbackBatch responses = new CallbackBatch();
    appliedIndex().advanceLookaheadTo(lookahead.index(), responses);
    responses.dispatch();
    leases.setLookahead(lookahead);
    tasks.addAll(inbox.takeTasks());
    serveLeases();
    // Spend at least half of the time applying entries, so that a flood of tasks cannot starve
    // them.
    long resumedNanos = leaseClock();
    sliceEndNanos = resumedNanos + Math.max(TIME_SLICE_NANOS, resumedNanos - pausedNanos);
  }

  private boolean hasPendingWork(long nowNanos) {
    return nowNanos >= nextTickNanos
        || !tasks.isEmpty()
        || leases.hasDeferredRequests()
        || inbox.hasTasks()
        || appliedIndex().hasWaitingReads();
  }

  /// Runs the queued tasks and checks lease deadlines.
  private void serveLeases() {
    long nowNanos = leaseClock();
    lookahead.advanceTo(appliedIndex().get());
    leases.onPublished(appliedIndex().get(), nowNanos);
    leases.maybePromote(batchApplier.lastApplied().term(), nowNanos);
    while (!tasks.isEmpty()) {
      tasks.remove().run(nowNanos);
    }
    if (nowNanos >= nextTickNanos) {
      leases.tick(nowNanos);
      nextTickNanos = nowNanos + limits.lessor().tickInterval().toNanos();
    }
    leases.flush();
  }

  private void installSnapshot(SnapshotMetadata snapshot) {
    batchApplier.install(snapshot);
    leases.onSnapshotInstalled(batchApplier.leases());
    lookahead = new CommitLookahead(batchApplier.leases().registry());
    listener.onApplied(batchApplier.lastApplied().index());
  }

  /// Returns the lease clock, which starts at 0 at member startup and so is never negative.
  private long leaseClock() {
    return nanoClock.getAsLong() - startNanos;
  }
}
