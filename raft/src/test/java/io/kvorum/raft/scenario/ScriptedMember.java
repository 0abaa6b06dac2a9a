package io.kvorum.raft.scenario;

import io.kvorum.common.InvariantViolationException;
import io.kvorum.raft.CoreProbe;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.HardState;
import io.kvorum.raft.InitialState;
import io.kvorum.raft.Input;
import io.kvorum.raft.LogRolledBackException;
import io.kvorum.raft.Persist;
import io.kvorum.raft.RaftCore;
import io.kvorum.raft.RaftOptions;
import io.kvorum.raft.RaftRecoveryException;
import io.kvorum.raft.Ready;
import io.kvorum.raft.RoleKind;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.membership.ConfigChange;
import io.kvorum.raft.membership.ConfigChanger;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// A core with a disk and a state machine driven by the scenario. A restart can lose unsynced
/// writes. Applied state survives unless the scenario specifies otherwise.
final class ScriptedMember {
  final MemberId id;
  RaftOptions options;

  // The disk.
  private final NavigableMap<Long, Entry> durableLog = new TreeMap<>();
  private EntryId base;
  private HardState hardState;
  private final Deque<Persist> unsynced = new ArrayDeque<>();

  // The state machine: current state and last flushed state.
  private EntryId applied;
  private Configuration configuration;
  private EntryId flushed;
  private Configuration flushedConfiguration;
  boolean retainsAppliedState = true;

  private final Deque<Object> unapplied = new ArrayDeque<>();
  private final Deque<Ready.LogRead> logReads = new ArrayDeque<>();
  private int incarnation;
  private @Nullable RaftCore core;

  /// The fatal error that stopped the member, if any.
  @Nullable String fatalError;

  /// Effects not yet consumed by the scenario.
  final List<Envelope> sent = new ArrayList<>();

  final List<Entry> newlyApplied = new ArrayList<>();
  final List<Ready.ReadIndexResult> reads = new ArrayList<>();
  final List<Ready.RejectedProposal> rejections = new ArrayList<>();
  final Deque<Ready.SnapshotRequest> snapshotRequests = new ArrayDeque<>();

  ScriptedMember(
      MemberId id,
      RaftOptions options,
      Configuration configuration,
      EntryId base,
      HardState hardState) {
    this.id = id;
    this.options = options;
    this.base = base;
    this.hardState = hardState;
    this.applied = base;
    this.configuration = configuration;
    this.flushed = base;
    this.flushedConfiguration = configuration;
    start();
  }

  /// Writes entries to the disk of a member that will be restarted.
  void writeToDisk(List<Entry> entries, HardState newHardState) {
    durableLog.clear();
    entries.forEach(entry -> durableLog.put(entry.index(), entry));
    hardState = newHardState;
  }

  /// Restarts the member from its disk. Of the storage commands that were not synced, only the
  /// oldest `survivingCommands` survive.
  void restart(int survivingCommands) {
    syncWithoutNotifying(survivingCommands);
    if (retainsAppliedState && fatalError == null) {
      flush();
    }
    start();
  }

  /// Wipes the disk and restarts the member empty.
  void wipe() {
    durableLog.clear();
    base = new EntryId(0, 0);
    hardState = HardState.NONE;
    flushed = base;
    flushedConfiguration = Configuration.EMPTY;
    start();
  }

  private void start() {
    incarnation++;
    fatalError = null;
    unsynced.clear();
    unapplied.clear();
    logReads.clear();
    snapshotRequests.clear();
    applied = flushed;
    configuration = flushedConfiguration;
    try {
      core =
          new RaftCore(
              id, options, initialState(), new SplittableRandom(31 * id.value() + incarnation));
      drain();
    } catch (RaftRecoveryException refused) {
      core = null;
      fatalError = String.valueOf(refused.getMessage());
    }
  }

  private InitialState initialState() {
    List<EntryId> runStarts = new ArrayList<>();
    long term = base.term();
    for (Entry entry : durableLog.headMap(flushed.index(), true).values()) {
      if (entry.term() > term) {
        runStarts.add(entry.id());
        term = entry.term();
      }
    }
    return new InitialState(
        hardState,
        base,
        runStarts,
        durableLog.isEmpty() ? base : durableLog.lastEntry().getValue().id(),
        flushed,
        List.copyOf(durableLog.tailMap(flushed.index(), false).values()),
        flushedConfiguration);
  }

  /// Makes the applied state durable. A snapshot recorded later is already durable.
  void flush() {
    if (applied.index() > flushed.index()) {
      flushed = applied;
      flushedConfiguration = configuration;
    }
  }

  void step(Input input) {
    step(List.of(input));
  }

  /// Steps several inputs before the core is drained: they form one batch (raft-R11, raft-RI2).
  void step(List<Input> inputs) {
    if (core == null) {
      return;
    }
    try {
      inputs.forEach(core::step);
      drain();
    } catch (InvariantViolationException | LogRolledBackException violation) {
      fatalError = String.valueOf(violation.getMessage());
      core = null;
    }
  }

  private void drain() {
    RaftCore running = core();
    for (Ready ready = running.drain(); !ready.isEmpty(); ready = running.drain()) {
      sent.addAll(ready.messages());
      ready.persist().ifPresent(unsynced::addLast);
      ready.install().ifPresent(unapplied::addLast);
      unapplied.addAll(ready.committed());
      logReads.addAll(ready.logReads());
      snapshotRequests.addAll(ready.snapshotRequests());
      reads.addAll(ready.reads());
      rejections.addAll(ready.rejections());
      ready.compactLogTo().ifPresent(this::compactLog);
    }
  }

  private void compactLog(long index) {
    NavigableMap<Long, Entry> dropped = durableLog.headMap(index, true);
    base = dropped.lastEntry().getValue().id();
    dropped.clear();
  }

  /// Makes the oldest `count` storage commands durable with one sync.
  void sync(int count) {
    long sequence = syncWithoutNotifying(count);
    if (sequence > 0) {
      step(new Input.Persisted(sequence));
    }
  }

  private long syncWithoutNotifying(int count) {
    long sequence = 0;
    for (int i = 0; i < count && !unsynced.isEmpty(); i++) {
      Persist command = unsynced.removeFirst();
      sequence = command.sequence();
      command.snapshot().ifPresent(this::mark);
      hardState = command.hardState().orElse(hardState);
      if (!command.entries().isEmpty()) {
        durableLog.tailMap(command.entries().getFirst().index(), true).clear();
        command.entries().forEach(entry -> durableLog.put(entry.index(), entry));
      }
    }
    return sequence;
  }

  /// A marker that does not match the log replaces it. The snapshot files are already complete, so
  /// a restart finds the state (raft-S4).
  private void mark(SnapshotMetadata marker) {
    Entry held = durableLog.get(marker.id().index());
    boolean leadsUpToIt =
        marker.id().equals(base) || (held != null && held.id().equals(marker.id()));
    if (!leadsUpToIt && marker.id().index() > base.index()) {
      durableLog.clear();
      base = marker.id();
      flushed = marker.id();
      flushedConfiguration = marker.configuration();
    }
  }

  int unsynced() {
    return unsynced.size();
  }

  /// Completes the oldest pending log read. Returns false if there is none.
  boolean readLog() {
    if (logReads.isEmpty()) {
      return false;
    }
    Ready.LogRead read = logReads.removeFirst();
    List<Entry> entries = new ArrayList<>();
    long bytes = 0;
    for (Entry entry : durableLog.subMap(read.fromIndex(), read.toIndex()).values()) {
      bytes += entry.payloadBytes();
      if (bytes > read.maxBytes() && !entries.isEmpty()) {
        break;
      }
      entries.add(entry);
    }
    step(new Input.LogReadCompleted(read, entries));
    return true;
  }

  /// Applies the oldest `count` delivered entries or snapshots and reports the last one.
  void apply(int count) {
    for (int i = 0; i < count && !unapplied.isEmpty(); i++) {
      switch (unapplied.removeFirst()) {
        case SnapshotMetadata snapshot -> {
          applied = snapshot.id();
          configuration = snapshot.configuration();
        }
        case Entry entry -> apply(entry);
        case Object other -> throw new IllegalStateException("cannot apply " + other);
      }
    }
    if (core != null && applied.index() > core.appliedIndex()) {
      step(new Input.Applied(applied.index()));
    }
  }

  private void apply(Entry entry) {
    applied = entry.id();
    newlyApplied.add(entry);
    if (entry.kind() == EntryKind.CONFIGURATION) {
      ConfigChange change = ConfigChangeParser.parse(entry.payload().toStringUtf8());
      // An illegal change is a no-op (raft-M2, raft-M7).
      if (ConfigChanger.apply(configuration, change)
          instanceof ConfigChanger.Outcome.Changed(var changed)) {
        configuration = changed;
      }
      step(new Input.ConfigurationApplied(entry.index(), configuration));
    }
  }

  int unapplied() {
    return unapplied.size();
  }

  /// A snapshot of the state machine's current state.
  SnapshotMetadata snapshot() {
    return new SnapshotMetadata(applied, configuration);
  }

  boolean isRunning() {
    return core != null;
  }

  RaftCore core() {
    if (core == null) {
      throw new IllegalStateException("member " + id + " is not running: " + fatalError);
    }
    return core;
  }

  Ready.RoleChange role() {
    return core().currentRole();
  }

  boolean isLeader() {
    return core != null && role().role() == RoleKind.LEADER;
  }

  int incarnation() {
    return incarnation;
  }

  EntryId applied() {
    return applied;
  }

  Configuration configuration() {
    return CoreProbe.configuration(core());
  }

  HardState durableState() {
    return hardState;
  }

  boolean isDurable(Entry entry) {
    return entry.index() <= base.index() || entry.equals(durableLog.get(entry.index()));
  }

  boolean isDurable(EntryId id) {
    Entry held = durableLog.get(id.index());
    return id.index() <= base.index() || (held != null && held.id().equals(id));
  }
}
