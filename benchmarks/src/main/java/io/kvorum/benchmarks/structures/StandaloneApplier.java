package io.kvorum.benchmarks.structures;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.ChangeSet;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.apply.Applier;
import io.kvorum.replica.apply.ApplyLimits;
import io.kvorum.replica.apply.ApplyListener;
import io.kvorum.replica.apply.ApplyRecorder;
import io.kvorum.replica.command.ProposalId;
import io.kvorum.replica.proposal.ApplyBacklog;
import io.kvorum.replica.proposal.ProposalLimits;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.replica.state.ClusterState;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// An applier without clients or watchers. Its entries come from another member, so no local
/// proposals await a result. Must be used from a single thread, which blocks while the `apply`
/// thread runs.
final class StandaloneApplier implements AutoCloseable {
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(7);
  private static final MemberId SELF = new MemberId(1);

  private final Applier applier;
  private final Semaphore done = new Semaphore(0);
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
  // Written by the caller only while the `apply` thread, which also reads it, is idle.
  private long lastIndex;

  /// Creates the applier.
  ///
  /// @param batchSize the number of entries per store batch
  StandaloneApplier(MvccStore store, int batchSize) {
    ProposalTracker noProposals =
        new ProposalTracker(
            new ProposalId.Proposer(SELF, 1),
            ProposalLimits.of(ELECTION_TIMEOUT),
            (_, _, _) -> false,
            new ApplyBacklog(),
            System::nanoTime,
            InstantSource.system());
    ApplyLimits limits = ApplyLimits.of(ELECTION_TIMEOUT, REQUEST_TIMEOUT);
    applier =
        new Applier(
            store,
            noProposals,
            new CompletionListener(),
            ApplyRecorder.NOOP,
            limits.withBatch(batchSize, limits.batchBytes()),
            System::nanoTime);
    applier.start();
  }

  /// Submits the commands as the next committed entries and waits until they are applied.
  void apply(List<ByteString> commands) {
    List<Entry> entries = new ArrayList<>(commands.size());
    for (ByteString command : commands) {
      entries.add(new Entry(new EntryId(1, ++lastIndex), EntryKind.NORMAL, command));
    }
    applier.onCommitted(entries);
    done.acquireUninterruptibly();
    Throwable error = failure.get();
    if (error != null) {
      throw new IllegalStateException("the apply thread failed", error);
    }
  }

  /// The number of entries applied.
  long appliedCount() {
    return lastIndex;
  }

  @Override
  public void close() {
    applier.close();
  }

  private final class CompletionListener implements ApplyListener {
    @Override
    public void onChanges(
        Supplier<List<ChangeSet>> changes, long currentRevision, long compacted) {}

    @Override
    public void onConfigurationApplied(long index, Configuration configuration) {}

    @Override
    public void onMembershipChanged(ClusterState state) {}

    @Override
    public void onApplied(long index) {
      if (index == lastIndex) {
        done.release();
      }
    }

    @Override
    public void install(SnapshotMetadata snapshot) {
      throw new UnsupportedOperationException("unexpected snapshot");
    }

    @Override
    public void onFailure(Throwable cause) {
      failure.set(cause);
      done.release();
    }
  }
}
