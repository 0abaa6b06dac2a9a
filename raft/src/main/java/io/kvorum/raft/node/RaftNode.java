package io.kvorum.raft.node;

import com.google.protobuf.ByteString;
import io.kvorum.common.Invariant;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.InitialState;
import io.kvorum.raft.Input;
import io.kvorum.raft.Input.SnapshotSent.Delivery;
import io.kvorum.raft.PeerProgress;
import io.kvorum.raft.Persist;
import io.kvorum.raft.ProposalRejection;
import io.kvorum.raft.RaftCore;
import io.kvorum.raft.RaftMessage;
import io.kvorum.raft.RaftRecoveryException;
import io.kvorum.raft.Ready;
import io.kvorum.raft.Ready.ReadIndexResult;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.log.LogStore;
import io.kvorum.raft.log.LogWriter;
import io.kvorum.raft.log.RecoveredLog;
import io.kvorum.raft.membership.ConfigChange;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.snapshot.SnapshotSender;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Runs a member's [RaftCore] on the peer transport's event loop (decision 3).
///
/// Each step drains the inbox, feeds the inputs to the core, and performs the resulting work.
/// Inputs drained together are written with one storage command. More inputs accumulate while the
/// disk is busy, so batches grow with load (raft-R11). A step never waits for the disk or the
/// applier.
///
/// All methods are thread-safe and can be called before [#start]. Inputs submitted before then are
/// queued, and the status reports no leader.
public final class RaftNode implements LeaderOperations, SnapshotSender.Callbacks, AutoCloseable {
  /// The writer's queue is unbounded because `RaftOptions.Limits` already bounds in-flight writes.
  private static final LogWriter.Limits UNBOUNDED_WRITES =
      new LogWriter.Limits(Long.MAX_VALUE, Long.MAX_VALUE);

  private final RaftNodeOptions options;
  private final RaftCore core;
  private final LogStore log;
  private final LongSupplier nanoClock;
  private final Inbox inbox;
  private List<Entry> recoveredEntries; // until start()
  private volatile boolean isClosing;
  private volatile RaftStatus status;
  private volatile Map<MemberId, PeerProgress> progress = Map.of(); // replaced, never mutated
  private volatile long diskLatencyTicks;
  private volatile long appliedIndex;
  private volatile boolean isWaitingForApplier = true;
  private volatile @Nullable Loop loop; // null until start()

  /// Creates a node, which is inactive until [#start]. A node that was never started does not need
  /// to be closed.
  ///
  /// @param recoveredLog the metadata recovered when `log` was opened
  /// @param random used to randomize election timeouts
  /// @throws RaftRecoveryException if the log and the applied state are inconsistent
  public RaftNode(
      RaftNodeOptions options,
      LogStore log,
      RecoveredLog recoveredLog,
      AppliedState appliedState,
      LongSupplier nanoClock,
      RandomGenerator random) {
    this.options = options;
    this.log = log;
    this.nanoClock = nanoClock;
    InitialState initialState = InitialStateLoader.load(log, recoveredLog, appliedState);
    this.recoveredEntries = initialState.unappliedEntries();
    this.core = new RaftCore(options.self(), options.core(), initialState, random);
    this.inbox = new Inbox(options.inboxEntries(), options.inboxBytes());
    this.status = buildStatus(core.currentRole());
  }

  /// Starts the node. Must be called at most once. The node takes ownership of the log and is
  /// responsible for closing it.
  ///
  /// @param eventLoop a single thread, which must keep running until the node is closed
  /// @param listener may be called before this method returns
  /// @param peers the transport for outgoing messages
  public void start(
      ScheduledExecutorService eventLoop, RaftListener listener, RaftMessageSender peers) {
    Invariant.check(loop == null, "the node is already started");
    listener.onAppended(recoveredEntries);
    recoveredEntries = List.of();
    Loop current = new Loop(eventLoop, listener, peers);
    loop = current;
    current.execute(current::onTimer);
  }

  /// Proposes a command. If the listener receives a rejection for `token`, the command was not
  /// appended to any log. Otherwise the listener receives the committed entry, learns from a later
  /// term that there will be none (raft-B7), or never learns the outcome (raft-B4).
  ///
  /// @return false if the inbox is full or closed, in which case the command was not proposed
  public boolean propose(long token, ByteString payload) {
    return offer(new Input.Propose(token, payload), payload.size());
  }

  /// Like [#propose], but does not wake the event loop; the command is picked up after [#wake] or
  /// at the next tick. A wakeup costs the caller as much as the proposal itself.
  public boolean proposeWithoutWakeup(long token, ByteString payload) {
    return !isClosing && inbox.offer(new Input.Propose(token, payload), payload.size());
  }

  /// Wakes the event loop to process the commands queued by [#proposeWithoutWakeup].
  public void wake() {
    Loop current = loop;
    if (current != null && !inbox.isEmpty()) {
      current.wake();
    }
  }

  private boolean offer(Input input, int payloadBytes) {
    if (isClosing || !inbox.offer(input, payloadBytes)) {
      return false;
    }
    wake();
    return true;
  }

  private void put(Input input) {
    inbox.put(input);
    wake();
  }

  /// Requests the read index, which this member must apply before serving a linearizable read that
  /// starts now. The listener receives one result for `token`.
  ///
  /// @return false if the inbox is full or closed, in which case no result is delivered
  public boolean readIndex(long token) {
    return offer(new Input.ReadIndex(token), 0);
  }

  @Override
  public boolean proposeConfigChange(long token, ConfigChange change, ByteString payload) {
    return offer(new Input.ProposeConfigChange(token, change, payload), payload.size());
  }

  @Override
  public boolean transferLeadership(long token, MemberId target) {
    return offer(new Input.TransferLeadership(token, target), 0);
  }

  /// Delivers a message from another member.
  ///
  /// @return false if the inbox is full and the message was dropped
  public boolean receive(Envelope envelope) {
    return offer(new Input.Received(envelope), payloadBytes(envelope));
  }

  private static int payloadBytes(Envelope envelope) {
    if (envelope.message()
        instanceof RaftMessage.AppendEntries(var previous, var entries, var commitIndex)) {
      return Math.toIntExact(entries.stream().mapToLong(Entry::payloadBytes).sum());
    }
    return envelope.message() instanceof RaftMessage.ForwardedProposal(var token, var payload)
        ? payload.size()
        : 0;
  }

  /// Reports that the connection to `peer` failed. Messages sent to it may have been lost.
  public void reportUnreachable(MemberId peer) {
    put(new Input.PeerUnreachable(peer));
  }

  /// Reports that `peer` is refusing connections, so its process has probably exited.
  public void reportPeerDown(MemberId peer) {
    put(new Input.PeerDown(peer));
  }

  /// Reports that a connection to `peer` has been established.
  public void reportPeerConnected(MemberId peer) {
    put(new Input.PeerConnected(peer));
  }

  /// Reports the latest entry that any peer has applied.
  public void reportPeerApplied(EntryId entry) {
    put(new Input.PeerApplied(entry));
  }

  /// Reports that the configuration entry at `index` was applied or rejected, resulting in
  /// `configuration`. The applier must call this before [#reportApplied] reaches that index
  /// (raft-M2).
  public void reportConfigurationApplied(long index, Configuration configuration) {
    put(new Input.ConfigurationApplied(index, configuration));
  }

  /// Reports that every entry up to `index` has been applied. Unless the core is waiting for that,
  /// it finds out with its next input.
  public void reportApplied(long index) {
    appliedIndex = index;
    inbox.put(new Input.Applied(index));
    if (isWaitingForApplier) {
      wake();
    }
  }

  /// Reports that the state machine has durably stored every entry up to `index`. The log can then
  /// be compacted, except for the entries retained for slow followers.
  public void reportStateDurable(long index) {
    put(new Input.StateDurable(index));
  }

  /// Begins to erase the log; see [LogStore#seal]. The node must have been started. The future
  /// never completes if it stops first.
  public CompletableFuture<OptionalLong> sealLog() {
    return Objects.requireNonNull(loop).writer.call(LogStore::seal);
  }

  /// Drops the entries up to `index`, even if slow followers need them, and tells whether the
  /// segments that [#sealLog] has sealed are gone. That takes several steps, so repeat the call
  /// until they are. The state machine must have durably stored every entry up to `index`.
  public CompletableFuture<Boolean> discardSealedLog(long index) {
    put(new Input.DiscardLog(index));
    return Objects.requireNonNull(loop)
        .writer
        .call(store -> {
          store.dropPrefix(index); // the core may have compacted this far before the seal
          return store.hasDeletedSealed();
        });
  }

  /// Reports that a write to the state store is blocked, until [#reportStateStoreResumed]
  /// (raft-H1).
  public void reportStateStoreBlocked() {
    put(new Input.StateStoreBlocked());
  }

  public void reportStateStoreResumed() {
    put(new Input.StateStoreResumed());
  }

  /// The disk latency as of the last tick (raft-H1), excluding time during which the whole process
  /// was paused.
  public Duration diskLatency() {
    return options.tick().multipliedBy(diskLatencyTicks);
  }

  @Override
  public void snapshotReady(MemberId peer, long term, SnapshotMetadata metadata) {
    put(new Input.SnapshotReady(peer, term, metadata));
  }

  @Override
  public void snapshotSent(MemberId peer, long index, Delivery delivery) {
    put(new Input.SnapshotSent(peer, index, delivery));
  }

  @Override
  public RaftStatus status() {
    long applied = appliedIndex; // read first, so that it cannot exceed the commit index
    return status.withAppliedAtLeast(applied);
  }

  @Override
  public Map<MemberId, Long> matchIndexes() {
    Map<MemberId, Long> matchIndexes = new TreeMap<>();
    progress.forEach((member, follower) -> matchIndexes.put(member, follower.matchIndex()));
    return matchIndexes;
  }

  @Override
  public boolean isDiskStalled(MemberId member) {
    PeerProgress follower = progress.get(member);
    return follower != null && follower.isDiskStalled();
  }

  /// Shuts the node down gracefully: stops accepting requests, persists everything already
  /// accepted, aborts pending reads, and closes the log. On return, the listener has received all
  /// entries committed so far. A proposal with no reported outcome may or may not be in the log.
  @Override
  public void close() {
    isClosing = true;
    Loop current = loop;
    if (current != null) {
      current.close();
    }
  }

  /// Stops the node immediately because the member's state can no longer be trusted. Nothing
  /// further is sent, written or reported. Thread-safe and non-blocking. The node must still be
  /// closed.
  public void halt() {
    isClosing = true;
    Loop current = loop;
    if (current != null) {
      current.halt();
    }
  }

  private RaftStatus buildStatus(Ready.RoleChange role) {
    return new RaftStatus(
        options.self(),
        role.role(),
        role.term(),
        role.leader(),
        core.commitIndex(),
        core.lastIndex(),
        core.appliedIndex());
  }

  private static RaftStatus withoutLeader(RaftStatus last) {
    return new RaftStatus(
        last.self(),
        RoleKind.FOLLOWER,
        last.term(),
        Optional.empty(),
        last.commitIndex(),
        last.lastIndex(),
        last.appliedIndex());
  }

  /// The tasks that run on the event loop, and the state confined to it, including the core.
  private final class Loop implements LogWriter.Listener {
    private final ScheduledExecutorService eventLoop;
    private final RaftListener listener;
    private final RaftMessageSender peers;
    private final LogWriter writer;
    private final AsyncLogReader reads;
    private final Runnable wakeupTask = this::onWakeup;
    private final AtomicBoolean isWakeupPending = new AtomicBoolean();
    private final AtomicBoolean isFailed = new AtomicBoolean();
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();
    private volatile @Nullable Thread thread; // null until the first step
    private long appliedTerm;
    private long durableCommitted;
    private long nextTickNanos = nanoClock.getAsLong() + options.tick().toNanos();

    Loop(ScheduledExecutorService eventLoop, RaftListener listener, RaftMessageSender peers) {
      this.eventLoop = eventLoop;
      this.listener = listener;
      this.peers = peers;
      this.writer = LogWriter.start(log, UNBOUNDED_WRITES, this);
      this.reads =
          new AsyncLogReader(
              log, (read, entries) -> put(new Input.LogReadCompleted(read, entries)), this::fail);
    }

    void close() {
      Invariant.check(
          !Thread.currentThread().equals(thread), "close() must not be called on the event loop");
      execute(this::step);
      stopped.join();
      reads.close();
      writer.close();
    }

    void halt() {
      isFailed.set(true);
      execute(this::step);
    }

    void wake() {
      if (!isWakeupPending.get() && isWakeupPending.compareAndSet(false, true)) {
        execute(wakeupTask);
      }
    }

    void execute(Runnable task) {
      try {
        eventLoop.execute(task);
      } catch (RejectedExecutionException e) {
        onEventLoopStopped(e);
      }
    }

    private void schedule(Runnable task, long delayNanos) {
      try {
        var unused = eventLoop.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
      } catch (RejectedExecutionException e) {
        onEventLoopStopped(e);
      }
    }

    private void onEventLoopStopped(RejectedExecutionException cause) {
      if (stopped.complete(null) && isFailed.compareAndSet(false, true)) {
        listener.onFailure(cause);
      }
    }

    /// Inputs that arrive during the step wait until the event loop has polled its sockets, so that
    /// a stream of proposals cannot starve the peers' messages.
    private void onWakeup() {
      step();
      isWakeupPending.set(false);
      if (!inbox.isEmpty() && isWakeupPending.compareAndSet(false, true) && !stopped.isDone()) {
        schedule(wakeupTask, 0);
      }
    }

    private void onTimer() {
      thread = Thread.currentThread();
      step();
      if (!stopped.isDone()) {
        RaftNode.this.wake(); // the core may now be waiting for a deferred input
        long tickNanos = options.tick().toNanos();
        schedule(this::onTimer, isClosing ? tickNanos : nextTickNanos - nanoClock.getAsLong());
      }
    }

    private void step() {
      if (stopped.isDone()) {
        return;
      }
      try {
        if (!isFailed.get()) {
          processInputs();
        }
      } catch (Throwable t) {
        fail(t);
      }
      if (isFailed.get()) {
        status = withoutLeader(status);
        stopped.complete(null);
      }
    }

    private void processInputs() {
      boolean isLast = isClosing; // read first, so that every accepted input is drained
      inbox.drain(this::process);
      if (!isLast) {
        tickIfDue();
      }
      if (core.hasLearners()) {
        progress = core.progress(); // a promotion can follow an acknowledgment at once
      }
      if (core.durableCommitted() > durableCommitted && !isFailed.get()) {
        durableCommitted = core.durableCommitted();
        listener.onDurable(durableCommitted);
      }
      processReady();
      if (core.appliedTerm() > appliedTerm && !isFailed.get()) {
        appliedTerm = core.appliedTerm();
        listener.onTermApplied(appliedTerm);
      }
      isWaitingForApplier = core.isWaitingForApplier();
      if (isLast && core.isStorageIdle()) {
        core.step(new Input.Stop());
        processReady();
        stopped.complete(null);
      }
    }

    private void process(Input input) {
      core.step(input);
      if (input instanceof Input.Propose(var token, var payload)) {
        listener.onProposed(token, core.term());
      }
    }

    /// A pause of any length counts as a single tick, since a burst of ticks would only trigger
    /// spurious elections. Inputs that arrived during the pause are processed first.
    private void tickIfDue() {
      long now = nanoClock.getAsLong();
      long delayNanos = now - nextTickNanos;
      if (delayNanos >= 0) {
        core.step(new Input.Tick());
        progress = core.progress();
        diskLatencyTicks = core.diskLatencyTicks();
        nextTickNanos = now + options.tick().toNanos();
        if (delayNanos > options.tick().toNanos() && status.role() == RoleKind.LEADER) {
          listener.onHeartbeatDelayed(delayNanos);
        }
      }
    }

    private void processReady() {
      for (Ready ready = core.drain(); !ready.isEmpty(); ready = core.drain()) {
        if (isFailed.get()) {
          return;
        }
        publish(ready);
        ready.messages().forEach(this::send); // does not wait for the disk: see Ready
        ready.persist().ifPresent(this::write);
        ready.install().ifPresent(listener::onInstallSnapshot);
        ready.snapshotRequests().forEach(listener::onSnapshotRequested);
        ready.logReads().forEach(reads::start);
        if (!ready.committed().isEmpty()) {
          listener.onCommitted(ready.committed());
        }
        for (ReadIndexResult result : ready.reads()) {
          switch (result) {
            case ReadIndexResult.Confirmed(var token, var index) ->
                listener.onReadIndexReady(token, index);
            case ReadIndexResult.Aborted(var token) -> listener.onReadIndexAborted(token);
          }
        }
        for (Ready.RejectedProposal rejected : ready.rejections()) {
          listener.onProposalRejected(rejected.token(), rejected.rejection());
        }
        ready.compactLogTo().ifPresent(writer::dropPrefix);
      }
    }

    /// Snapshot offers go through the listener because they must follow the snapshot files on the
    /// same connection. A proposal that could not be forwarded is not in any log, so it is rejected
    /// immediately rather than left to time out.
    private void send(Envelope envelope) {
      if (envelope.message() instanceof RaftMessage.SnapshotOffer) {
        listener.onSnapshotOffered(envelope);
      } else if (!peers.send(envelope)
          && envelope.message() instanceof RaftMessage.ForwardedProposal(var token, var payload)) {
        listener.onProposalRejected(token, ProposalRejection.NO_LEADER);
      }
    }

    /// Publishes the status first, because the callbacks that follow depend on it.
    private void publish(Ready ready) {
      RaftStatus next = buildStatus(core.currentRole());
      if (!next.equals(status)) {
        status = next;
      }
      if (ready.roleChange().isPresent()) {
        listener.onStatusChanged(next);
      }
    }

    private void write(Persist command) {
      Invariant.check(writer.offer(command), "log writer rejected command %d", command.sequence());
      listener.onAppended(command.entries());
    }

    @Override
    public void onPersisted(long lastSequence) {
      put(new Input.Persisted(lastSequence));
    }

    @Override
    public void onFailure(Throwable cause) {
      fail(cause);
    }

    private void fail(Throwable cause) {
      if (isFailed.compareAndSet(false, true)) {
        listener.onFailure(cause);
        execute(this::step);
      }
    }
  }
}
