package io.kvorum.raft.simulation;

import com.google.protobuf.ByteString;
import io.kvorum.raft.CoreProbe;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.Input;
import io.kvorum.raft.Persist;
import io.kvorum.raft.RaftCore;
import io.kvorum.raft.RaftMessage.SnapshotOffer;
import io.kvorum.raft.Ready;
import io.kvorum.raft.RemovalTracker;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.membership.ConfigChange;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// One incarnation of a member: the real core and log, driven in the same order as `RaftNode` but
/// on virtual time instead of threads.
final class MemberProcess {
  /// Unwinds to the event loop when the process dies mid-step.
  static final class ProcessDiedException extends RuntimeException {
    final transient MemberProcess process;

    ProcessDiedException(MemberProcess process) {
      super("process died", null, false, false);
      this.process = process;
    }
  }

  /// A task of the `log` thread.
  private sealed interface LogTask {
    record Write(Persist command) implements LogTask {}

    record Drop(long index) implements LogTask {}
  }

  /// A task of the `apply` thread.
  private sealed interface ApplyTask {
    record ApplyEntry(Entry entry) implements ApplyTask {}

    record Install(SnapshotMetadata marker) implements ApplyTask {}
  }

  final Host host;
  final int incarnation;
  final RaftCore core;

  /// Everything submitted to storage, durable or not.
  final LogImage issued;

  final Deque<Persist> unsynced = new ArrayDeque<>();

  /// The state last observed by the checkers.
  final ObservedState observedState;

  final HashHistory hashes = new HashHistory();
  final PeerContacts contacts = new PeerContacts();

  long lastTickMicros;

  /// The term of a campaign triggered by a leadership transfer.
  long transferTerm;

  private final World world;
  private final SegmentedLog log;
  private final Deque<LogTask> logQueue = new ArrayDeque<>();
  private final List<Persist> writing = new ArrayList<>();
  private final Deque<ApplyTask> applyQueue = new ArrayDeque<>();
  private final RemovalTracker removalTracker;
  private KvState state;
  private Configuration configuration;
  private boolean isApplying;
  private boolean isStateStoreBlocked;
  private long effectsUntilCrash = Long.MAX_VALUE;

  MemberProcess(World world, Host host, RaftCore core, SegmentedLog log, KvState state) {
    this.world = world;
    this.host = host;
    this.incarnation = host.incarnations;
    this.core = core;
    this.log = log;
    this.removalTracker = new RemovalTracker();
    this.state = state;
    this.configuration = state.configuration();
    this.issued = new LogImage(host.durable);
    this.observedState = new ObservedState(core);
    this.lastTickMicros = world.nowMicros();
  }

  MemberId id() {
    return host.id;
  }

  KvState state() {
    return state;
  }

  /// The configuration last reported to the core.
  Configuration configuration() {
    return configuration;
  }

  /// Whether the core knows of a committed but unapplied change or snapshot. Storage may not yet
  /// have received that change, or the truncation of an earlier one.
  boolean hasUnappliedChange() {
    long applied = state.appliedIndex();
    return CoreProbe.base(core).index() > applied
        || CoreProbe.entriesInMemory(core).stream()
            .anyMatch(entry ->
                entry.kind() == EntryKind.CONFIGURATION
                    && entry.index() > applied
                    && entry.index() <= core.commitIndex());
  }

  /// Crashes the process after this many more effects.
  void crashAfterEffects(long effects) {
    effectsUntilCrash = effects;
  }

  /// Crashes the process after this many more log file operations.
  void crashAfterFileSteps(long steps) {
    host.files.crashAtStep(steps);
  }

  /// Steps the core and processes its output, unless more inputs are to be batched.
  void step(Input input) {
    core.step(input);
    world.checkers().commits().onStepped(this, input); // before a crash can hide it
    if (world.shouldBatch()) {
      world.checkers().onStepped(this, input);
      return;
    }
    processReady();
    world.checkers().onStepped(this, input);
  }

  void proposeChange(ConfigChange change, ByteString payload) {
    world.checkers().memberships().onProposed(core.lastIndex() + 1, change);
    step(new Input.ProposeConfigChange(world.clients().nextToken(), change, payload));
  }

  void processReady() {
    for (Ready ready = core.drain(); !ready.isEmpty(); ready = core.drain()) {
      world.checkers().onDrained(this, ready);
      for (Envelope envelope : ready.messages()) {
        effect();
        send(envelope);
      }
      if (ready.persist().isPresent()) {
        effect();
        write(ready.persist().get());
      }
      ready.install().ifPresent(marker -> applyQueue.addLast(new ApplyTask.Install(marker)));
      for (Entry entry : ready.committed()) {
        applyQueue.addLast(new ApplyTask.ApplyEntry(entry));
      }
      scheduleApply();
      for (Ready.ReadIndexResult result : ready.reads()) {
        world.clients().onReadResult(this, result);
      }
      for (Ready.RejectedProposal rejected : ready.rejections()) {
        world.clients().onRejected(rejected);
      }
      for (Ready.SnapshotRequest request : ready.snapshotRequests()) {
        world.schedule(world.checkpointMicros(), new Event.TakeCheckpoint(this, request));
      }
      for (Ready.LogRead read : ready.logReads()) {
        world.schedule(world.diskMicros(host), new Event.ReadLog(this, read));
      }
      if (ready.compactLogTo().isPresent()) {
        effect();
        logQueue.addLast(new LogTask.Drop(ready.compactLogTo().getAsLong()));
        scheduleWrite();
      }
    }
  }

  private void effect() {
    if (--effectsUntilCrash <= 0) {
      world.coverage().hit(CoveragePoint.CRASH_BETWEEN_EFFECTS);
      throw new ProcessDiedException(this);
    }
  }

  private void send(Envelope envelope) {
    world.checkers().onSent(this, envelope);
    if (state.hasRemoved(envelope.to())) {
      return; // members keep no connections to a removed member
    }
    if (envelope.message() instanceof SnapshotOffer(var marker)) {
      world.streams().open(this, envelope, marker);
    } else {
      world.network().send(envelope);
    }
  }

  private void write(Persist command) {
    world.checkers().onIssued(this, command);
    unsynced.addLast(command);
    logQueue.addLast(new LogTask.Write(command));
    scheduleWrite();
  }

  /// Batches all queued tasks into one write, up to the next prefix drop.
  private void scheduleWrite() {
    if (!writing.isEmpty()) {
      return;
    }
    while (logQueue.peekFirst() instanceof LogTask.Write(var command)) {
      writing.add(command);
      logQueue.removeFirst();
    }
    if (writing.isEmpty() && logQueue.peekFirst() instanceof LogTask.Drop(var index)) {
      logQueue.removeFirst();
      runDiskOperation(() -> log.dropPrefix(index));
      world.coverage().hit(CoveragePoint.LOG_COMPACTED);
      scheduleWrite();
    } else if (!writing.isEmpty()) {
      world.schedule(world.diskMicros(host), new Event.WriteCompleted(this));
    }
  }

  /// Completes the in-flight write, making its commands durable.
  void completeWrite() {
    if (world.nowMicros() < host.stalledUntilMicros) {
      world.schedule(world.diskMicros(host), new Event.WriteCompleted(this));
      return;
    }
    runDiskOperation(() -> log.append(writing));
    long sequence = writing.getLast().sequence();
    writing.clear();
    world.checkers().onPersisted(this, sequence);
    effect();
    step(new Input.Persisted(sequence));
    scheduleWrite();
  }

  private interface DiskOperation {
    void run() throws IOException;
  }

  /// A crash in a file operation crashes the process, even during segment preallocation. Any other
  /// failure poisons the log, and the process exits (raft-W8).
  private void runDiskOperation(DiskOperation work) {
    boolean hasFailed = false;
    try {
      work.run();
    } catch (IOException _) {
      hasFailed = true;
    }
    if (host.files.hasCrashed()) {
      world.coverage().hit(CoveragePoint.CRASH_BETWEEN_FILE_STEPS);
      throw new ProcessDiedException(this);
    }
    if (hasFailed) {
      world.coverage().hit(CoveragePoint.POISONED_EXIT);
      throw new ProcessDiedException(this);
    }
  }

  boolean isWriting() {
    return !writing.isEmpty();
  }

  /// Leaves the current write half done, as a crash does.
  void tearWrite(long fileSteps) {
    if (!writing.isEmpty() && !host.files.hasCrashed()) {
      host.files.crashAtStep(fileSteps);
      try {
        log.append(writing);
      } catch (IOException _) {
        world.coverage().hit(CoveragePoint.WRITE_TORN);
      }
    }
  }

  /// Tries to connect to the other members. Returns whether enough of them reject this member as
  /// removed (raft-M10).
  boolean canExit() {
    if (state.hasRemoved(id())) {
      removalTracker.onRemovalApplied();
    }
    for (MemberProcess other : world.running()) {
      if (other.state.hasRemoved(id()) && world.isReachable(id(), other)) {
        removalTracker.onRejectedBy(other.id(), other.state.configuration().voters());
      }
    }
    return removalTracker.canExit();
  }

  /// Stops the process cleanly if no work is in progress.
  boolean stopCleanly() {
    processReady();
    if (!core.isStorageIdle() || !writing.isEmpty() || !logQueue.isEmpty()) {
      return false;
    }
    step(new Input.Stop());
    processReady();
    runDiskOperation(log::close);
    return true;
  }

  void readLog(Ready.LogRead read) {
    List<Entry> entries;
    try {
      entries = log.read(read.fromIndex(), read.toIndex(), read.maxBytes());
    } catch (IOException _) {
      entries = List.of();
    }
    world.coverage().hit(CoveragePoint.LOG_READ);
    step(new Input.LogReadCompleted(read, entries));
  }

  void takeCheckpoint(Ready.SnapshotRequest request) {
    if (state.appliedIndex() >= request.minIndex()) {
      Snapshot snapshot = Snapshot.of(state());
      world.streams().retainCheckpoint(this, snapshot);
      step(new Input.SnapshotReady(request.peer(), request.term(), snapshot.marker()));
    }
  }

  /// Flushes the state machine. The log can then drop its prefix, except for entries pinned by an
  /// outgoing snapshot (raft-S8). A state that is ahead of the log has to wait (raft-H7).
  void flush() {
    if (state.appliedIndex() > core.durableCommitted()) {
      return;
    }
    host.flushed = state.copy();
    host.snapshots.headMap(host.flushed.appliedIndex(), true).clear();
    effect();
    step(
        new Input.StateDurable(
            Math.min(host.flushed.appliedIndex(), world.streams().pinnedIndex(this))));
  }

  private void scheduleApply() {
    if (!isApplying && !applyQueue.isEmpty()) {
      isApplying = true;
      world.schedule(world.applyMicros(), new Event.Apply(this));
    }
  }

  /// Applies up to `limit` entries, and reports the last one.
  void apply(int limit) {
    long blockedMicros = host.stateBlockedUntilMicros - world.nowMicros();
    if (blockedMicros > 0) {
      world.schedule(blockedMicros, new Event.Apply(this));
      isStateStoreBlocked = true;
      step(new Input.StateStoreBlocked());
      return;
    }
    if (isStateStoreBlocked) {
      isStateStoreBlocked = false;
      step(new Input.StateStoreResumed());
    }
    isApplying = false;
    for (int i = 0; i < limit && !applyQueue.isEmpty(); i++) {
      switch (applyQueue.removeFirst()) {
        case ApplyTask.Install(var marker) -> install(marker);
        case ApplyTask.ApplyEntry(var entry) -> applyEntry(entry);
      }
    }
    effect();
    step(new Input.Applied(state.appliedIndex()));
    scheduleApply();
  }

  private void install(SnapshotMetadata marker) {
    @Nullable Snapshot snapshot = host.snapshots.get(marker.id().index());
    SimulationFailureException.check(
        snapshot != null, "raft-S4", "%s installs %s without files", id(), marker);
    state = Objects.requireNonNull(snapshot).state().copy();
    hashes.clear();
    world.coverage().hit(CoveragePoint.SNAPSHOT_INSTALLED);
    configuration = state.configuration();
    world.checkers().onInstalled(this);
  }

  private void applyEntry(Entry entry) {
    state.apply(entry);
    hashes.onApplied(state);
    world.checkers().onApplied(this, entry);
    if (entry.kind() == EntryKind.CONFIGURATION) {
      effect();
      configuration = state.configuration();
      step(new Input.ConfigurationApplied(entry.index(), state.configuration()));
    }
  }

  @Override
  public String toString() {
    return id() + "#" + incarnation;
  }
}
