package io.kvorum.raft;

import com.google.protobuf.ByteString;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;

/// A core with a manually driven disk and state machine. A crash loses unsynced log writes and
/// unflushed state.
final class SimulatedMember {
  final MemberId id;
  private final RaftOptions options;
  private final Configuration configuration;
  private final NavigableMap<Long, Entry> durableLog = new TreeMap<>();
  private EntryId base;
  private HardState durableState;
  private Optional<SnapshotMetadata> durableMarker = Optional.empty();
  private final Deque<Persist> unsynced = new ArrayDeque<>();
  private EntryId flushed;
  private int incarnation;
  private RaftCore core;

  /// Effects not yet consumed by the test.
  final List<Envelope> sent = new ArrayList<>();

  final List<Entry> committed = new ArrayList<>();
  final Deque<Ready.LogRead> logReads = new ArrayDeque<>();
  final List<Ready.ReadIndexResult> reads = new ArrayList<>();
  final List<Ready.RejectedProposal> rejections = new ArrayList<>();

  /// Entries delivered but not yet reported as applied.
  final Deque<Entry> unapplied = new ArrayDeque<>();

  private EntryId applied;

  /// Creates an initial member, whose log starts after the synthetic entry 1 of term 1 (raft-M14).
  SimulatedMember(MemberId id, RaftOptions options, Configuration configuration) {
    this(
        id,
        options,
        configuration,
        List.of(),
        new HardState(new TermAndVote(1, Optional.empty()), 1));
  }

  SimulatedMember(
      MemberId id,
      RaftOptions options,
      Configuration configuration,
      List<Entry> entries,
      HardState hardState) {
    this.id = id;
    this.options = options;
    this.configuration = configuration;
    this.base = new EntryId(1, 1);
    this.flushed = base;
    this.durableState = hardState;
    entries.forEach(entry -> durableLog.put(entry.index(), entry));
    start();
  }

  private void start() {
    incarnation++;
    unsynced.clear();
    unapplied.clear();
    logReads.clear();
    applied = flushed;
    core =
        new RaftCore(
            id, options, initialState(), new SplittableRandom(31 * id.value() + incarnation));
    drain();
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
        durableState,
        base,
        runStarts,
        durableLog.isEmpty() ? base : List.copyOf(durableLog.values()).getLast().id(),
        flushed,
        List.copyOf(durableLog.tailMap(flushed.index(), false).values()),
        configuration);
  }

  void step(Input input) {
    core.step(input);
    drain();
  }

  void stepBatch(List<Input> inputs) {
    inputs.forEach(core::step);
    drain();
  }

  void propose(long token, String text) {
    step(new Input.Propose(token, ByteString.copyFromUtf8(text)));
  }

  void drain() {
    for (Ready ready = core.drain(); !ready.isEmpty(); ready = core.drain()) {
      sent.addAll(ready.messages());
      ready.persist().ifPresent(unsynced::addLast);
      logReads.addAll(ready.logReads());
      committed.addAll(ready.committed());
      unapplied.addAll(ready.committed());
      reads.addAll(ready.reads());
      rejections.addAll(ready.rejections());
      ready.compactLogTo().ifPresent(this::compactLog);
    }
  }

  private void compactLog(long index) {
    NavigableMap<Long, Entry> dropped = durableLog.headMap(index, true);
    base = List.copyOf(dropped.values()).getLast().id();
    dropped.clear();
  }

  /// Makes the oldest `count` storage commands durable with one sync.
  void sync(int count) {
    long sequence = 0;
    for (int i = 0; i < count && !unsynced.isEmpty(); i++) {
      Persist command = unsynced.removeFirst();
      sequence = command.sequence();
      durableState = command.hardState().orElse(durableState);
      durableMarker = command.snapshot().or(() -> durableMarker);
      if (!command.entries().isEmpty()) {
        durableLog.tailMap(command.entries().getFirst().index(), true).clear();
        command.entries().forEach(entry -> durableLog.put(entry.index(), entry));
      }
    }
    if (sequence > 0) {
      step(new Input.Persisted(sequence));
    }
  }

  void syncAll() {
    while (!unsynced.isEmpty()) {
      sync(unsynced.size());
    }
  }

  /// Completes the oldest pending log read, if any.
  void readLog() {
    if (!logReads.isEmpty()) {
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
    }
  }

  /// Applies the oldest `count` delivered entries and reports the last.
  void apply(int count) {
    for (int i = 0; i < count && !unapplied.isEmpty(); i++) {
      applied = unapplied.removeFirst().id();
    }
    step(new Input.Applied(applied.index()));
  }

  void applyAll() {
    apply(unapplied.size());
  }

  /// Flushes the state machine, whose state then survives a crash.
  void flush() {
    flushed = applied;
  }

  /// Flushes the state machine, and lets the log drop its prefix.
  void flushAndCompact() {
    flush();
    step(new Input.StateDurable(flushed.index()));
  }

  /// Discards unsynced and unflushed data and restarts.
  void crash() {
    start();
  }

  List<Envelope> takeSent() {
    List<Envelope> taken = List.copyOf(sent);
    sent.clear();
    return taken;
  }

  int incarnation() {
    return incarnation;
  }

  Ready.RoleChange role() {
    return core.currentRole();
  }

  boolean isLeader() {
    return role().role() == RoleKind.LEADER;
  }

  RaftCore core() {
    return core;
  }

  List<Persist> unsynced() {
    return List.copyOf(unsynced);
  }

  HardState durableState() {
    return durableState;
  }

  Optional<SnapshotMetadata> durableMarker() {
    return durableMarker;
  }

  EntryId base() {
    return base;
  }

  EntryId flushed() {
    return flushed;
  }

  boolean isDurable(Entry entry) {
    return entry.index() <= base.index() || entry.equals(durableLog.get(entry.index()));
  }
}
