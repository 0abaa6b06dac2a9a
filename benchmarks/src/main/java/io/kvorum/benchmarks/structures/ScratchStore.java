package io.kvorum.benchmarks.structures;

import io.kvorum.e2e.Directories;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.replica.proto.storage.Member;
import io.kvorum.replica.state.ClusterState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// A store in a temporary directory that is deleted on close. The first thread to write becomes the
/// store's writer thread.
record ScratchStore(Path directory, MvccStore store) implements AutoCloseable {
  private static final List<Member> INITIAL_MEMBERS = List.of(Member.newBuilder().setId(1).build());

  /// Creates an empty store.
  static ScratchStore open() throws IOException {
    return openIn(newDirectory());
  }

  /// Creates a store for an applier, bootstrapped as a single-member cluster.
  static ScratchStore openBootstrapped() throws IOException {
    Path directory = newDirectory();
    try (MvccStore initial = openIn(directory).store()) {
      ApplyBatch batch = initial.newBatch();
      ClusterState.bootstrap(batch, INITIAL_MEMBERS);
      batch.commit(0, 0);
    }
    return openIn(directory);
  }

  static Path newDirectory() throws IOException {
    return Files.createTempDirectory("kvorum-benchmark-");
  }

  private static ScratchStore openIn(Path directory) {
    return new ScratchStore(directory, MvccStore.open(directory, StoreOptions.defaults()));
  }

  @Override
  public void close() throws IOException {
    store.close();
    Directories.delete(directory);
  }
}
