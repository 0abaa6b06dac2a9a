package io.kvorum.admin.inspect;

import io.kvorum.backup.BackupFile;
import io.kvorum.backup.DigestPolicy;
import io.kvorum.backup.StoreRestorer;
import io.kvorum.client.core.RpcClient;
import io.kvorum.common.FileOperations;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.StoreOptions;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.DiffResponse;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.HistoryResponse;
import io.kvorum.proto.admin.KeyDifference;
import io.kvorum.proto.admin.KeySelector;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Consumer;

/// Runs History, Diff, and Rollback on a backup file or an archive, in the caller's own process
/// (spec/admin.md §4.5). It restores the backup into a scratch store, which the ordinary scans then
/// read. Changes have times and authors only if they come from the segments of an archive.
///
/// The methods block, pass each response to a consumer, and return the last one. They throw
/// [io.grpc.StatusRuntimeException] where the admin API would fail, and let the exceptions of the
/// cluster's client propagate. Not thread-safe.
public final class BackupInspector implements AutoCloseable {
  private static final long NATIVE_BUDGET_BYTES = 64L << 20;

  private final Path directory;
  private final MvccStore store;
  private final boolean hasAuthors;

  private BackupInspector(Path directory, MvccStore store, boolean hasAuthors) {
    this.directory = directory;
    this.store = store;
    this.hasAuthors = hasAuthors;
  }

  /// Verifies and restores a backup.
  ///
  /// @param directory an empty, private directory, which [#close] deletes
  public static BackupInspector open(Path file, Path directory) throws IOException {
    try (BackupFile backup = BackupFile.open(file, DigestPolicy.CHECKED_IF_PRESENT)) {
      backup.awaitDigestCheck();
      var all = new StoreRestorer.Revisions(backup.compactedRevision(), backup.latestRevision());
      return new BackupInspector(
          directory,
          StoreRestorer.create(
              directory.resolve("db"), options(directory), backup, all, 0, bytes -> {}, size -> {}),
          false);
    } catch (Throwable failure) {
      FileOperations.deleteTree(directory);
      throw failure;
    }
  }

  /// Creates the scratch store at the given path, and loads the history to inspect into it.
  @FunctionalInterface
  public interface Restorer {
    MvccStore restore(Path database, StoreOptions options) throws IOException;
  }

  /// Restores history from a source other than a file.
  ///
  /// @param directory an empty, private directory, which [#close] deletes
  /// @param hasAuthors whether that source records who made each change
  public static BackupInspector open(Restorer restorer, Path directory, boolean hasAuthors)
      throws IOException {
    try {
      return new BackupInspector(
          directory, restorer.restore(directory.resolve("db"), options(directory)), hasAuthors);
    } catch (Throwable failure) {
      FileOperations.deleteTree(directory);
      throw failure;
    }
  }

  private static StoreOptions options(Path directory) {
    return StoreOptions.defaults()
        .withNativeBudgetBytes(NATIVE_BUDGET_BYTES)
        .withNativeLibraryDirectory(directory);
  }

  public HistoryResponse history(HistoryRequest request, Consumer<HistoryResponse> consumer) {
    checkAuthor(request.getSelector());
    return run(new HistoryScan(request), consumer);
  }

  /// Compares two revisions of the backup.
  public DiffResponse diff(DiffRequest request, Consumer<DiffResponse> consumer) {
    checkAuthor(request.getSelector());
    return run(new DiffScan(request), consumer);
  }

  /// Compares the backup at `from`, or else at its end, with the current state of a cluster.
  public DiffResponse diff(
      DiffRequest request, RpcClient cluster, Consumer<DiffResponse> consumer) {
    StoreScan.checkLimit(request.getLimit());
    ValueFormatter formatter = new ValueFormatter(request.getValues());
    BackupComparison keys = compare(request.getSelector(), request.getFrom(), cluster);
    DiffResponse.Builder response = DiffResponse.newBuilder().setFrom(keys.backupRevision());
    long remaining = request.getLimit() == 0 ? Long.MAX_VALUE : request.getLimit();
    while (true) {
      for (BackupComparison.Difference difference : keys.next()) {
        if (remaining-- <= 0) {
          response.setMore(true);
          break;
        }
        KeyDifference.Builder item = response.addDifferencesBuilder().setKey(difference.key());
        difference.saved().map(formatter::format).ifPresent(item::setFrom);
        difference.current().map(formatter::format).ifPresent(item::setTo);
      }
      response.setHeader(keys.header()).getToBuilder().setRevision(keys.firstRevision());
      consumer.accept(response.build());
      if (keys.isDone() || response.getMore()) {
        return response.build();
      }
      response.clearDifferences();
    }
  }

  /// Restores the keys of a cluster to their values in the backup at `to`, or else at its end.
  public RollbackResponse rollback(
      RollbackRequest request, RpcClient cluster, Consumer<RollbackResponse> consumer) {
    StoreScan.checkLimit(request.getReportLimit());
    return new BackupRollback(
            request, compare(request.getSelector(), request.getTo(), cluster), cluster)
        .run(consumer);
  }

  private BackupComparison compare(KeySelector selector, RevisionSelector at, RpcClient cluster) {
    checkAuthor(selector);
    if (!selector.getAuthor().isEmpty()) {
      throw StoreScan.invalid("an archive cannot be compared with the cluster by author");
    }
    try (ReadTxn txn = store.read()) {
      return new BackupComparison(
          store, resolver(txn).resolve(at), new Selection(selector), cluster.kv());
    }
  }

  private void checkAuthor(KeySelector selector) {
    if (!hasAuthors && !selector.getAuthor().isEmpty()) {
      throw StoreScan.invalid("a backup does not record authors");
    }
  }

  private <T> T run(StoreScan<T> scan, Consumer<T> consumer) {
    try (ReadTxn txn = store.read()) {
      ResponseHeader header =
          ResponseHeader.newBuilder().setRevision(txn.currentRevision()).build();
      StoreScan.View view =
          new StoreScan.View(
              txn, List.of(scan.range()), header, resolver(txn), StoreScan.TARGET_RESPONSE_BYTES);
      while (true) {
        StoreScan.Step<T> step = scan.next(view);
        step.response().ifPresent(consumer);
        if (step.isLast()) {
          return step.response().orElseThrow();
        }
      }
    }
  }

  /// Returns a resolver that never selects a backup's revisions by time, since they have none. A
  /// member selects its last restored revision for any time since it started, so this passes a
  /// start that no time reaches.
  private static RevisionResolver resolver(ReadTxn txn) {
    return new RevisionResolver(txn, Long.MAX_VALUE, InstantSource.system().millis(), false);
  }

  @Override
  public void close() throws IOException {
    store.closeWithoutFlush();
    FileOperations.deleteTree(directory);
  }
}
