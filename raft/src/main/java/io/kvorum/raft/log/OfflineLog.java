package io.kvorum.raft.log;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.HardState;
import io.kvorum.raft.LogTerms;
import io.kvorum.raft.Persist;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.TermAndVote;
import io.kvorum.raft.recovery.StateReplacement;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// The log of a stopped member whose state is being replaced with a snapshot (raft-S11). Confined
/// to the thread that opens it.
public final class OfflineLog implements AutoCloseable {
  private final LogStore log;
  private final RecoveredLog recovered;

  private OfflineLog(OpenedLog opened) {
    this.log = opened.log();
    this.recovered = opened.recoveredLog();
  }

  /// Like [SegmentedLog#open], but does not check the log against a state store.
  public static OfflineLog open(LogFiles files, LogIdentity identity, LogOptions options)
      throws IOException {
    return new OfflineLog(
        SegmentedLog.recover(files, identity, options, contents -> contents.previous().index()));
  }

  /// Returns the boot epoch, which opening the log has advanced.
  public long bootEpoch() {
    return recovered.bootEpoch();
  }

  /// Returns the highest index that is known to be committed. The log does not start after it.
  public long commitIndex() {
    return recovered.hardState().commitIndex();
  }

  /// Returns the entry at [#commitIndex].
  public EntryId lastCommitted() {
    return entryAt(commitIndex());
  }

  /// Makes the log consistent with `snapshot`, in one durable write. Unless the snapshot is
  /// rejected, the caller must then close the log and install the snapshot. From now on the old
  /// state must not be used, even after a crash.
  ///
  /// @param sourceTerm the sender's term after it took the snapshot. A member that learned of a
  ///   commit from a later term without adopting that term would report it to a deposed leader
  public StateReplacement prepareFor(SnapshotMetadata snapshot, long sourceTerm)
      throws IOException {
    EntryId id = snapshot.id();
    StateReplacement decision =
        StateReplacement.decide(id, recovered.previous().index(), this::contains);
    TermAndVote current = recovered.hardState().termAndVote();
    long term = Math.max(sourceTerm, id.term());
    Optional<HardState> state =
        Optional.of(
            new HardState(
                term > current.term() ? new TermAndVote(term, Optional.empty()) : current,
                Math.max(commitIndex(), id.index())));
    switch (decision) {
      case REJECT_SNAPSHOT -> {}
      case KEEP_LOG -> log.append(List.of(new Persist(1, state, List.of(), Optional.empty())));
      case RESET_LOG ->
          log.append(List.of(new Persist(1, state, List.of(), Optional.of(snapshot))));
    }
    return decision;
  }

  private boolean contains(EntryId id) {
    return id.index() <= recovered.lastIndex() && entryAt(id.index()).equals(id);
  }

  private EntryId entryAt(long index) {
    return new EntryId(
        new LogTerms(recovered.previous(), recovered.termStarts()).termAt(index), index);
  }

  @Override
  public void close() throws IOException {
    log.close();
  }
}
