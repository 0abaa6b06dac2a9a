package io.kvorum.replica.apply;

import io.kvorum.mvcc.ChangeSet;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.replica.state.ClusterState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Records the calls to an [ApplyListener], in order.
public final class RecordingApplyListener implements ApplyListener {
  public sealed interface Notification {
    record Configured(long index, Configuration configuration) implements Notification {}

    record Membership(ClusterState state) implements Notification {}

    record Applied(long index) implements Notification {}
  }

  public final List<Notification> all = new CopyOnWriteArrayList<>();
  final List<ChangeSet> changes = Collections.synchronizedList(new ArrayList<>());
  final CompletableFuture<Throwable> failure = new CompletableFuture<>();
  private final Consumer<SnapshotMetadata> installer;

  RecordingApplyListener(Consumer<SnapshotMetadata> installer) {
    this.installer = installer;
  }

  @Override
  public void onChanges(
      Supplier<List<ChangeSet>> newChanges, long currentRevision, long compacted) {
    changes.addAll(newChanges.get());
  }

  @Override
  public void onConfigurationApplied(long index, Configuration configuration) {
    all.add(new Notification.Configured(index, configuration));
  }

  @Override
  public void onMembershipChanged(ClusterState state) {
    all.add(new Notification.Membership(state));
  }

  @Override
  public void onApplied(long index) {
    all.add(new Notification.Applied(index));
  }

  @Override
  public void install(SnapshotMetadata snapshot) {
    installer.accept(snapshot);
  }

  @Override
  public void onFailure(Throwable cause) {
    failure.complete(cause);
  }
}
