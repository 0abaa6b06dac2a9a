package io.kvorum.replica.data;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.log.DirectoryFiles;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.Recovery;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.log.UnusableLogException;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A member's open store and log, with no gap between the store's applied index and the first entry
/// in the log.
public record StateAndLog(MvccStore store, Recovery recovery) implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(StateAndLog.class);
  private static final Executor OWN_THREAD =
      task -> Thread.ofPlatform().name("open-state").start(task);

  /// Opens the store and the log concurrently. A gap between them means that an earlier process
  /// recorded a received snapshot in the log but exited before installing it, so that snapshot is
  /// installed first.
  public static StateAndLog open(
      DataDirectory directory,
      SnapshotFiles snapshots,
      StoreOptions storeOptions,
      LogOptions logOptions)
      throws IOException {
    CompletableFuture<MvccStore> opening =
        CompletableFuture.supplyAsync(
            () -> MvccStore.open(directory.database(), storeOptions), OWN_THREAD);
    try {
      Recovery recovery = openLog(directory, logOptions, () -> opened(opening).appliedIndex());
      return new StateAndLog(opened(opening), recovery);
    } catch (UnusableLogException gap) {
      MvccStore store = opened(opening);
      long appliedIndex = store.appliedIndex();
      store.close();
      if (gap.reason() != UnusableLogException.Reason.GAP) {
        throw gap;
      }
      for (EntryId last : snapshots.receivedAfter(appliedIndex)) {
        Optional<Recovery> recovery = openLogAfter(directory, logOptions, last);
        if (recovery.isPresent()) {
          return installed(snapshots, last, storeOptions, recovery.get());
        }
      }
      throw gap;
    } catch (Throwable failure) {
      opening.thenAccept(MvccStore::close).exceptionally(e -> null).join();
      throw failure;
    }
  }

  private static StateAndLog installed(
      SnapshotFiles snapshots, EntryId last, StoreOptions options, Recovery recovery)
      throws IOException {
    try {
      return new StateAndLog(MvccStore.open(snapshots.moveIntoPlace(last), options), recovery);
    } catch (Throwable failure) {
      recovery.log().close();
      throw failure;
    }
  }

  /// Waits for the store to open, rethrowing any failure.
  private static MvccStore opened(CompletableFuture<MvccStore> opening) {
    try {
      return opening.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof RuntimeException failure) {
        throw failure;
      }
      throw e;
    }
  }

  /// Opens the log if it starts immediately after `last`; otherwise returns empty.
  private static Optional<Recovery> openLogAfter(
      DataDirectory directory, LogOptions logOptions, EntryId last) throws IOException {
    try {
      Recovery recovery = openLog(directory, logOptions, last::index);
      if (recovery.recovered().previous().equals(last)) {
        return Optional.of(recovery);
      }
      recovery.log().close();
      return Optional.empty();
    } catch (UnusableLogException refused) {
      log.atWarn()
          .addKeyValue("entry", last)
          .setCause(refused)
          .log("snapshot does not match the log");
      return Optional.empty();
    }
  }

  private static Recovery openLog(
      DataDirectory directory, LogOptions logOptions, LongSupplier appliedIndex)
      throws IOException {
    return SegmentedLog.open(
        DirectoryFiles.at(directory.wal()), directory.identity().ofLog(), logOptions, appliedIndex);
  }

  @Override
  public void close() throws IOException {
    try (store) {
      recovery.log().close();
    }
  }
}
