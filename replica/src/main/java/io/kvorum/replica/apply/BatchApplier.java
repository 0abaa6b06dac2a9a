package io.kvorum.replica.apply;

import io.kvorum.common.Invariant;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.ChangeSet;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.Prefetch;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.recovery.TermHistory;
import io.kvorum.replica.auth.SimpleTokenProvider;
import io.kvorum.replica.command.ApplyContext;
import io.kvorum.replica.command.ApplyContext.ResponseMode;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.CommandCodec;
import io.kvorum.replica.command.CommandTraits;
import io.kvorum.replica.command.ProposalId;
import io.kvorum.replica.kv.LargeCommands;
import io.kvorum.replica.lease.LeaseCommands;
import io.kvorum.replica.proposal.CallbackBatch;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.read.AppliedIndex;
import io.kvorum.replica.state.Alarms;
import io.kvorum.replica.state.ClusterMetaKey;
import io.kvorum.replica.state.ClusterState;
import io.kvorum.replica.state.StateHashes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Applies committed entries to the store in batches. After each batch, it publishes the results in
/// the order that readers rely on: the store, watch events, the [ClusterState], the applied index,
/// and finally the responses.
///
/// Confined to the `apply` thread.
public final class BatchApplier {
  private static final Logger log = LoggerFactory.getLogger(BatchApplier.class);

  /// Caps the duration of a batch, so that its responses are not delayed by subsequent slow
  /// commands.
  private static final long MAX_BATCH_NANOS = 10_000_000;

  private final MvccStore store;
  private final ProposalTracker proposalTracker;
  private final ApplyListener listener;
  private final ApplyRecorder recorder;
  private final AppliedIndex appliedIndex;
  private final SimpleTokenProvider tokens;
  private final List<ConfigChange> configChanges = new ArrayList<>(); // in the open batch
  private StateMachine stateMachine;
  private volatile ClusterState publishedState;
  private volatile StateHashes stateHashes;
  private volatile TermHistory history;
  private EntryId lastApplied;
  private boolean isBatchOpen;

  /// Resumes from the store's last applied entry.
  ///
  /// @param tokens receives the tokens issued by Authenticate commands
  BatchApplier(
      MvccStore store,
      ProposalTracker proposalTracker,
      ApplyListener listener,
      ApplyRecorder recorder,
      SimpleTokenProvider tokens) {
    this.store = store;
    this.proposalTracker = proposalTracker;
    this.listener = listener;
    this.recorder = recorder;
    this.tokens = tokens;
    this.stateMachine = new StateMachine(store, tokens);
    this.publishedState = stateMachine.clusterState();
    this.lastApplied = new EntryId(store.appliedTerm(), store.appliedIndex());
    this.appliedIndex = new AppliedIndex(lastApplied.index());
    this.stateHashes = new StateHashes(lastApplied.index(), store.stateHash());
    this.history = loadHistory(store);
  }

  private static TermHistory loadHistory(MvccStore store) {
    return store
        .meta(ClusterMetaKey.TERM_HISTORY.key())
        .map(starts -> TermHistory.decode(starts, store.appliedIndex()))
        .orElseGet(
            () -> TermHistory.startingAt(new EntryId(store.appliedTerm(), store.appliedIndex())));
  }

  private record Completion(ProposalId id, ApplyResult result) {}

  private record ConfigChange(long index, Configuration configuration) {}

  /// Returns the ID of the last applied entry.
  EntryId lastApplied() {
    return lastApplied;
  }

  /// Returns the leases as of the last applied entry. [#install] replaces the instance.
  public LeaseCommands leases() {
    return stateMachine.leases();
  }

  /// Returns the applied index visible to readers. Thread-safe.
  AppliedIndex appliedIndex() {
    return appliedIndex;
  }

  /// Returns the state as of the last batch. Thread-safe.
  public ClusterState clusterState() {
    return publishedState;
  }

  /// Returns the hashes of the applied states. [#install] replaces the instance. Thread-safe.
  StateHashes stateHashes() {
    return stateHashes;
  }

  /// Returns the history of the applied entries. Thread-safe.
  TermHistory history() {
    return history;
  }

  /// Applies entries, skipping any that have already been applied and are being redelivered after a
  /// restart.
  ///
  /// @param yieldHook called before each command and between its steps. Earlier commands in the
  ///   batch may still be unpublished at that point, but never one that revoked a lease: a client
  ///   must not see a lease as revoked while its keys are still visible
  /// @param prefetches returns the records that have been read for the entry at an index
  void apply(
      List<Entry> entries,
      LongSupplier clock,
      Runnable yieldHook,
      LongFunction<Optional<Prefetch>> prefetches) {
    long previousCompactedRevision = store.compactedRevision();
    long previousWindowStart = store.undoWindow().start();
    boolean wasLoading = isLoading(publishedState);
    ApplyBatch batch = store.newBatch(yieldHook);
    isBatchOpen = true;
    long batchDeadlineNanos = clock.getAsLong() + MAX_BATCH_NANOS;
    boolean endsBatch = false;
    List<Completion> completions = new ArrayList<>();
    for (Entry entry : entries) {
      if (entry.index() <= lastApplied.index()) {
        continue;
      }
      Optional<LogCommand> command = decodeCommand(entry);
      if (lastApplied.index() > appliedIndex.get()
          && (endsBatch
              || batch.isFull()
              || clock.getAsLong() > batchDeadlineNanos
              || (command.isPresent() && LargeCommands.isLarge(command.get(), batch)))) {
        commit(batch, clock);
        publish(batch::changes, completions);
        batch = store.newBatch(yieldHook);
        batchDeadlineNanos = clock.getAsLong() + MAX_BATCH_NANOS;
        completions.clear();
      }
      batch.yieldNow();
      prefetches.apply(entry.index()).ifPresent(batch::use);
      apply(entry, command, batch, clock, completions);
      endsBatch = command.isPresent() && endsBatch(command.get());
    }
    isBatchOpen = false;
    commit(batch, clock);
    publish(batch::changes, completions);
    if (store.compactedRevision() > previousCompactedRevision
        || store.undoWindow().start() > previousWindowStart
        || (wasLoading && !isLoading(publishedState))) {
      // Failures are reported through MvccStore.onFailure.
      store.compactPhysically(store.compactedRevision());
    }
  }

  private static boolean isLoading(ClusterState state) {
    return state.standby().isPresent() && state.standby().get().hasLoad();
  }

  /// A load writes history at the published revision, which a later command must not spill.
  private static boolean endsBatch(LogCommand command) {
    return command.getStandbyStep().hasLoad()
        || CommandTraits.of(command.getCommandCase()).effect()
            == CommandTraits.Effect.REVOKES_LEASES;
  }

  /// Commits an empty batch so that the store can write its internal data. Does nothing while
  /// another batch is open, since committing that one has the same effect.
  void commitEmpty() {
    if (isBatchOpen) {
      return;
    }
    store.newBatch().commit(lastApplied.index(), lastApplied.term());
    publish(List::of, List.of());
  }

  /// Installs a snapshot, which covers entries that this member will never receive.
  void install(SnapshotMetadata snapshot) {
    listener.install(snapshot);
    Invariant.check(
        store.appliedIndex() == snapshot.id().index()
            && store.appliedTerm() == snapshot.id().term(),
        "installed %s, but the store's applied index is %d",
        snapshot.id(),
        store.appliedIndex());
    tokens.invalidateAll(); // the skipped entries may have invalidated any of them
    stateMachine = new StateMachine(store, tokens);
    lastApplied = snapshot.id();
    history = loadHistory(store);
    stateHashes = new StateHashes(lastApplied.index(), store.stateHash());
    publish(List::of, List.of());
    proposalTracker.onSnapshotInstalled();
  }

  /// Decodes an entry's command. Returns empty for the no-op entry that a leader appends at the
  /// start of its term.
  private static Optional<LogCommand> decodeCommand(Entry entry) {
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
      Optional<LogCommand> decoded,
      ApplyBatch batch,
      LongSupplier clock,
      List<Completion> completions) {
    Invariant.check(
        entry.index() == lastApplied.index() + 1,
        "entry %s does not directly follow %s",
        entry.id(),
        lastApplied);
    if (decoded.isPresent()) {
      LogCommand command = decoded.get();
      ProposalId id = ProposalId.of(command);
      ResponseMode responseMode =
          proposalTracker.isPending(id) ? ResponseMode.AWAITED : ResponseMode.DISCARDED;
      ApplyContext applyContext = new ApplyContext(batch, entry.id(), command, responseMode, clock);
      long startNanos = clock.getAsLong();
      ApplyResult result = stateMachine.execute(applyContext);
      recorder.recordExecution(command, result, clock.getAsLong() - startNanos);
      if (applyContext.isAwaited()) {
        completions.add(new Completion(id, result));
      }
    }
    if (entry.kind() == EntryKind.CONFIGURATION) {
      Configuration effectiveConfig = stateMachine.clusterState().configurationAt(entry.index());
      configChanges.add(new ConfigChange(entry.index(), effectiveConfig));
    }
    history = history.append(entry);
    if (history.starts().getLast().entry().equals(entry.id())) {
      batch.putMeta(ClusterMetaKey.TERM_HISTORY.key(), history.encodeStarts());
    }
    lastApplied = entry.id();
    stateHashes.record(entry.index(), store.stateHash());
  }

  private void commit(ApplyBatch batch, LongSupplier clock) {
    long startNanos = clock.getAsLong();
    batch.commit(lastApplied.index(), lastApplied.term());
    recorder.recordCommit(clock.getAsLong() - startNanos);
  }

  private void publish(Supplier<List<ChangeSet>> changes, List<Completion> completions) {
    ClusterState previous = publishedState;
    ClusterState next = stateMachine.clusterState();
    if (!isLoading(next)) { // the events of the new revision are incomplete until then
      listener.onChanges(changes, store.currentRevision(), store.compactedRevision());
    }
    publishedState = next;
    for (ConfigChange change : configChanges) {
      listener.onConfigurationApplied(change.index(), change.configuration());
    }
    configChanges.clear();
    if (!previous.membership().equals(publishedState.membership())) {
      listener.onMembershipChanged(publishedState);
    }
    if (previous.alarms() != publishedState.alarms()) {
      logChanges(previous.alarms(), publishedState.alarms());
    }
    CallbackBatch responses = new CallbackBatch();
    for (Completion command : completions) {
      proposalTracker
          .take(command.id())
          .ifPresent(completionHandle -> completionHandle.complete(command.result(), responses));
    }
    appliedIndex.advanceTo(lastApplied.index(), responses);
    responses.dispatch();
  }

  private static void logChanges(Alarms previous, Alarms current) {
    for (Alarms.Alarm alarm : current.notIn(previous)) {
      log.atWarn()
          .addKeyValue("alarm", alarm.type())
          .addKeyValue("member-id", alarm.member())
          .log("alarm raised");
    }
    for (Alarms.Alarm alarm : previous.notIn(current)) {
      log.atInfo()
          .addKeyValue("alarm", alarm.type())
          .addKeyValue("member-id", alarm.member())
          .log("alarm disarmed");
    }
  }
}
