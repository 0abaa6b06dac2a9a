package io.kvorum.replica.apply;

import io.kvorum.invariant.Invariant;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.ChangeSet;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.SnapshotMarker;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.replica.auth.SimpleTokens;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.CommandCodec;
import io.kvorum.replica.command.CommandTraits;
import io.kvorum.replica.command.Execution;
import io.kvorum.replica.command.Execution.Audience;
import io.kvorum.replica.command.ProposalId;
import io.kvorum.replica.kv.LargeCommands;
import io.kvorum.replica.lease.LeaseCommands;
import io.kvorum.replica.proposal.LoopTasks;
import io.kvorum.replica.proposal.Proposals;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.read.AppliedIndex;
import io.kvorum.replica.state.ClusterState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/// Applies committed entries to the store in batches. After each batch, it publishes the results in
/// the order that readers rely on: the store, watch events, the [ClusterState], the applied index,
/// and finally the responses.
///
/// Confined to the `apply` thread.
public final class AppliedBatches {
  /// Caps the duration of a batch, so that its responses are not delayed by subsequent slow
  /// commands.
  private static final long MAX_BATCH_NANOS = 10_000_000;

  private final MvccStore store;
  private final Proposals proposals;
  private final ApplyListener listener;
  private final ApplyMeter meter;
  private final AppliedIndex appliedIndex;
  private final SimpleTokens tokens;
  private final List<Configured> configured = new ArrayList<>(); // in the open batch
  private StateMachine machine;
  private volatile ClusterState published;
  private EntryId applied;
  private boolean isBatchOpen;

  /// Resumes from the store's last applied entry.
  ///
  /// @param tokens receives the tokens issued by Authenticate commands
  AppliedBatches(
      MvccStore store,
      Proposals proposals,
      ApplyListener listener,
      ApplyMeter meter,
      SimpleTokens tokens) {
    this.store = store;
    this.proposals = proposals;
    this.listener = listener;
    this.meter = meter;
    this.tokens = tokens;
    this.machine = new StateMachine(store, tokens);
    this.published = machine.clusterState();
    this.applied = new EntryId(store.appliedTerm(), store.appliedIndex());
    this.appliedIndex = new AppliedIndex(applied.index());
  }

  private record Answered(ProposalId id, ApplyResult result) {}

  private record Configured(long index, Configuration configuration) {}

  /// Returns the ID of the last applied entry.
  EntryId applied() {
    return applied;
  }

  /// Returns the leases as of the last applied entry. [#install] replaces the instance.
  public LeaseCommands leases() {
    return machine.leases();
  }

  /// Returns the applied index visible to readers. Thread-safe.
  AppliedIndex appliedIndex() {
    return appliedIndex;
  }

  /// Returns the state as of the last batch. Thread-safe.
  public ClusterState clusterState() {
    return published;
  }

  /// Applies entries, skipping already applied ones that the log redelivers after a restart.
  ///
  /// @param meanwhile the yield hook, called before each command and between its steps. Earlier
  ///   commands in the batch may still be unpublished at that point, but never one that revoked a
  ///   lease: a client must not see a lease as gone while its keys are still visible
  void apply(List<Entry> entries, LongSupplier clock, Runnable meanwhile) {
    long compactedBefore = store.compactedRevision();
    ApplyBatch batch = store.newBatch(meanwhile);
    isBatchOpen = true;
    long batchEndNanos = clock.getAsLong() + MAX_BATCH_NANOS;
    boolean hasEndedLeases = false;
    List<Answered> answered = new ArrayList<>();
    for (Entry entry : entries) {
      if (entry.index() <= applied.index()) {
        continue;
      }
      Optional<LogCommand> command = commandOf(entry);
      if (applied.index() > appliedIndex.get()
          && (hasEndedLeases
              || batch.isLarge()
              || clock.getAsLong() > batchEndNanos
              || (command.isPresent() && LargeCommands.isLarge(command.get(), batch)))) {
        publish(commit(batch, clock), answered);
        batch = store.newBatch(meanwhile);
        batchEndNanos = clock.getAsLong() + MAX_BATCH_NANOS;
        answered.clear();
      }
      batch.pause();
      apply(entry, command, batch, clock, answered);
      hasEndedLeases = command.isPresent() && endsLeases(command.get());
    }
    isBatchOpen = false;
    publish(commit(batch, clock), answered);
    if (store.compactedRevision() > compactedBefore) {
      // Failures are reported through MvccStore.onFailure.
      store.compactPhysically(store.compactedRevision());
    }
  }

  private static boolean endsLeases(LogCommand command) {
    return CommandTraits.of(command.getCommandCase()).effect() == CommandTraits.Effect.ENDED_LEASES;
  }

  /// Commits an empty batch so that the store can write its internal data. Does nothing while
  /// another batch is open, since committing that one has the same effect.
  void commitEmpty() {
    if (isBatchOpen) {
      return;
    }
    publish(store.newBatch().commit(applied.index(), applied.term()), List.of());
  }

  /// Installs a snapshot, which covers entries that this member will never receive.
  void install(SnapshotMarker snapshot) {
    listener.install(snapshot);
    Invariant.check(
        store.appliedIndex() == snapshot.id().index()
            && store.appliedTerm() == snapshot.id().term(),
        "installed %s, but the store's applied index is %d",
        snapshot.id(),
        store.appliedIndex());
    tokens.endAll(); // the skipped entries may have invalidated any of them
    machine = new StateMachine(store, tokens);
    applied = snapshot.id();
    publish(List.of(), List.of());
    proposals.overtaken();
  }

  /// Decodes an entry's command. Returns empty for the no-op entry that a leader appends at the
  /// start of its term.
  private static Optional<LogCommand> commandOf(Entry entry) {
    if (entry.payload().isEmpty()) {
      return Optional.empty();
    }
    LogCommand command = CommandCodec.decode(entry.payload());
    Invariant.check(
        command.hasMemberChange() == (entry.kind() == EntryKind.CONFIGURATION),
        "entry %s of kind %s contains %s",
        entry.id(),
        entry.kind(),
        command.getCommandCase());
    return Optional.of(command);
  }

  private void apply(
      Entry entry,
      Optional<LogCommand> said,
      ApplyBatch batch,
      LongSupplier clock,
      List<Answered> answered) {
    Invariant.check(
        entry.index() == applied.index() + 1, "entry %s follows %s", entry.id(), applied);
    if (said.isPresent()) {
      LogCommand command = said.get();
      ProposalId id = ProposalId.of(command);
      Audience audience = proposals.isAwaited(id) ? Audience.AWAITED : Audience.NOBODY;
      Execution execution = new Execution(batch, entry.id(), audience, clock);
      long begunNanos = clock.getAsLong();
      ApplyResult result = machine.execute(command, execution);
      meter.executed(command, result, clock.getAsLong() - begunNanos);
      if (execution.isAwaited()) {
        answered.add(new Answered(id, result));
      }
    }
    if (entry.kind() == EntryKind.CONFIGURATION) {
      Configuration inForce = machine.clusterState().configurationAt(entry.index());
      configured.add(new Configured(entry.index(), inForce));
    }
    applied = entry.id();
  }

  private List<ChangeSet> commit(ApplyBatch batch, LongSupplier clock) {
    long begunNanos = clock.getAsLong();
    List<ChangeSet> changes = batch.commit(applied.index(), applied.term());
    meter.committed(clock.getAsLong() - begunNanos);
    return changes;
  }

  private void publish(List<ChangeSet> changes, List<Answered> answered) {
    listener.changed(changes, store.head(), store.compactedRevision());
    ClusterState before = published;
    published = machine.clusterState();
    for (Configured change : configured) {
      listener.configured(change.index(), change.configuration());
    }
    configured.clear();
    if (!before.membership().equals(published.membership())) {
      listener.membershipChanged(published);
    }
    LoopTasks answers = new LoopTasks();
    for (Answered command : answered) {
      proposals.take(command.id()).ifPresent(answer -> answer.give(command.result(), answers));
    }
    appliedIndex.advanceTo(applied.index(), answers);
    answers.dispatch();
  }
}
