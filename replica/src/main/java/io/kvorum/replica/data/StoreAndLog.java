package io.kvorum.replica.data;

import io.kvorum.common.Threads;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.OpenedLog;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.log.UnusableLogException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A member's open store and log, with no gap between the store's applied index and the first entry
/// in the log.
public record StoreAndLog(MvccStore store, OpenedLog openedLog) implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(StoreAndLog.class);

  /// Opens the store and the log concurrently. A gap between them means that an earlier process
  /// recorded a received snapshot in the log but exited before installing it, so that snapshot is
  /// installed first.
  public static StoreAndLog open(
      DataDirectory directory,
      SnapshotFiles snapshots,
      StoreOptions storeOptions,
      LogOptions logOptions)
      throws IOException {
    Path database = directory.database();
    CompletableFuture<MvccStore> storeFuture =
        CompletableFuture.supplyAsync(
            () -> MvccStore.open(database, storeOptions), Threads.threadPerTask("open-state"));
    try {
      OpenedLog openedLog =
          openLog(directory, logOptions, () -> awaitStore(storeFuture).appliedIndex());
      return new StoreAndLog(awaitStore(storeFuture), openedLog);
    } catch (UnusableLogException logException) {
      MvccStore store = awaitStore(storeFuture);
      long appliedIndex = store.appliedIndex();
      store.close();
      if (logException.reason() != UnusableLogException.Reason.GAP) {
        throw logException;
      }
      for (EntryId lastEntry : snapshots.receivedAfter(appliedIndex)) {
        Optional<OpenedLog> recoveredLog = openLogAfter(directory, logOptions, lastEntry);
        if (recoveredLog.isPresent()) {
          return installSnapshot(snapshots, lastEntry, storeOptions, recoveredLog.get());
        }
      }
      throw logException;
    } catch (Throwable failure) {
      storeFuture.thenAccept(MvccStore::close).exceptionally(e -> null).join();
      throw failure;
    }
  }

  private static StoreAndLog installSnapshot(
      SnapshotFiles snapshots, EntryId lastEntry, StoreOptions options, OpenedLog openedLog)
      throws IOException {
    try {
      return new StoreAndLog(
          MvccStore.open(snapshots.moveIntoPlace(lastEntry), options), openedLog);
    } catch (Throwable failure) {
      openedLog.log().close();
      throw failure;
    }
  }

  /// Waits for the store to open, rethrowing any failure.
  private static MvccStore awaitStore(CompletableFuture<MvccStore> storeFuture) {
    try {
      return storeFuture.join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof RuntimeException failure) {
        throw failure;
      }
      throw e;
    }
  }

  /// Opens the log if it starts immediately after `lastEntry`; otherwise returns empty.
  private static Optional<OpenedLog> openLogAfter(
      DataDirectory directory, LogOptions logOptions, EntryId lastEntry) throws IOException {
    try {
      OpenedLog openedLog = openLog(directory, logOptions, lastEntry::index);
      if (openedLog.recoveredLog().previous().equals(lastEntry)) {
        return Optional.of(openedLog);
      }
      openedLog.log().close();
      return Optional.empty();
    } catch (UnusableLogException e) {
      log.atWarn()
          .addKeyValue("entry", lastEntry)
          .setCause(e)
          .log("snapshot does not match the log");
      return Optional.empty();
    }
  }

  static OpenedLog openLog(
      DataDirectory directory, LogOptions logOptions, LongSupplier appliedIndex)
      throws IOException {
    return SegmentedLog.open(
        directory.files(directory.wal()),
        directory.identity().toLogIdentity(),
        logOptions,
        appliedIndex);
  }

  @Override
  public void close() throws IOException {
    try (store) {
      openedLog.log().close();
    }
  }
}
