package io.kvorum.replica.apply;

import io.kvorum.mvcc.ChangeSet;
import io.kvorum.raft.SnapshotMarker;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.replica.state.ClusterState;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/// Records the calls to an [ApplyListener], in order.
public final class ToldApplied implements ApplyListener {
  public sealed interface Told {
    record Configured(long index, Configuration configuration) implements Told {}

    record Membership(ClusterState state) implements Told {}

    record Applied(long index) implements Told {}
  }

  public final List<Told> all = new CopyOnWriteArrayList<>();
  final List<ChangeSet> changes = Collections.synchronizedList(new ArrayList<>());
  final CompletableFuture<Throwable> failure = new CompletableFuture<>();
  private final Consumer<SnapshotMarker> installer;

  ToldApplied(Consumer<SnapshotMarker> installer) {
    this.installer = installer;
  }

  @Override
  public void changed(List<ChangeSet> more, long head, long compacted) {
    changes.addAll(more);
  }

  @Override
  public void configured(long index, Configuration configuration) {
    all.add(new Told.Configured(index, configuration));
  }

  @Override
  public void membershipChanged(ClusterState state) {
    all.add(new Told.Membership(state));
  }

  @Override
  public void applied(long index) {
    all.add(new Told.Applied(index));
  }

  @Override
  public void install(SnapshotMarker snapshot) {
    installer.accept(snapshot);
  }

  @Override
  public void failed(Throwable cause) {
    failure.complete(cause);
  }
}
