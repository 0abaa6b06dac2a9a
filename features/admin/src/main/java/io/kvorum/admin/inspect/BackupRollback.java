package io.kvorum.admin.inspect;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.admin.client.AdminClient;
import io.kvorum.admin.inspect.BackupComparison.Difference;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.Txn;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.KeySelector;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.RollbackAction;
import io.kvorum.proto.admin.RollbackAction.Result;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.RollbackResponse;
import io.kvorum.proto.admin.RollbackSummary.State;
import io.kvorum.proto.admin.ShowRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

/// Restores a cluster's keys to their values in a backup, by writing the differences that a
/// [BackupComparison] finds. It runs as an ordinary client, with one transaction for each page, in
/// which every write is guarded by the key's mod revision. If a transaction is too large or fails,
/// its keys are written one by one, to find out which of them is at fault.
///
/// It shares its rules and guards ([RollbackPlanner]) and its [RollbackReport] with [RollbackScan].
/// That class runs in a member, where it can predict each key's outcome from the history, leases,
/// and permissions. A client learns the outcome only by trying the write.
final class BackupRollback {
  /// A larger transaction is split without being tried. This is safely below the default
  /// `--max-request-bytes`.
  private static final int MAX_TXN_BYTES = 1 << 20;

  private final RollbackRequest request;
  private final BackupComparison keys;
  private final RpcClient cluster;
  private final RollbackReport report;

  BackupRollback(RollbackRequest request, BackupComparison keys, RpcClient cluster) {
    this.request = request;
    this.keys = keys;
    this.cluster = cluster;
    this.report = new RollbackReport(request.getReportLimit());
  }

  RollbackResponse run(Consumer<RollbackResponse> consumer) {
    while (true) {
      List<Difference> page = keys.next();
      long base = request.getBaseRevision() == 0 ? keys.firstRevision() : request.getBaseRevision();
      report.setRevisions(keys.backupRevision(), base);
      List<Difference> writes = new ArrayList<>();
      Set<ByteString> deleted = deletedAfter(base, page);
      for (Difference key : page) {
        if (RollbackPlanner.skipsLeased(
            request, key.saved().map(QueueKey::of), key.current().map(QueueKey::of))) {
          add(key, Result.SKIPPED_LEASED);
        } else if (modRevision(key) > base || deleted.contains(key.key())) {
          add(key, Result.CONFLICT);
        } else if (request.getDryRun()) {
          add(key, Result.APPLIED);
        } else {
          writes.add(key);
        }
      }
      try {
        write(writes);
      } catch (RuntimeException e) {
        consumer.accept(nextResponse(State.RUNNING)); // so that the totals are accurate
        throw e;
      }
      RollbackResponse response = nextResponse(keys.isDone() ? State.COMPLETE : State.RUNNING);
      consumer.accept(response);
      if (keys.isDone()) {
        return response;
      }
    }
  }

  /// Returns the keys of a page that were deleted from the cluster after revision `base`. Restoring
  /// one would undo a delete that the caller has not seen in the dry run. An absent key has no mod
  /// revision that would reveal this, so the cluster's history has to be asked.
  private Set<ByteString> deletedAfter(long base, List<Difference> page) {
    KeySelector.Builder absent = KeySelector.newBuilder();
    page.stream().filter(key -> key.current().isEmpty()).forEach(key -> absent.addKeys(key.key()));
    Set<ByteString> deleted = new TreeSet<>(KEY_ORDER);
    if (absent.getKeysCount() > 0 && keys.header().getRevision() > base) {
      DiffRequest diff =
          DiffRequest.newBuilder()
              .setSelector(absent)
              .setFrom(RevisionSelector.newBuilder().setRevision(base))
              .build();
      var unused =
          new AdminClient(cluster)
              .diff(
                  diff,
                  response ->
                      response.getDifferencesList().forEach(key -> deleted.add(key.getKey())))
              .join();
    }
    return deleted;
  }

  private RollbackResponse nextResponse(State state) {
    return report.nextResponse(state, keys.header()).response().orElseThrow();
  }

  private void write(List<Difference> writes) {
    if (writes.isEmpty()) {
      return;
    }
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (Difference key : writes) {
      // The backup's leases have ended, or belong to another cluster.
      var put = key.saved().map(saved -> PutRequest.newBuilder().setValue(saved.value()));
      RollbackPlanner.addWrite(txn, key.key(), modRevision(key), put);
    }
    TxnRequest built = txn.build();
    boolean isTooLarge = writes.size() > 1 && built.getSerializedSize() > MAX_TXN_BYTES;
    // For a transaction with several keys, any result but APPLIED only means that it must be split.
    Result result = isTooLarge ? Result.CONFLICT : submit(built);
    if (result == Result.APPLIED || writes.size() == 1) {
      writes.forEach(key -> add(key, result));
    } else {
      writes.forEach(key -> write(List.of(key)));
    }
  }

  private Result submit(TxnRequest txn) {
    try {
      TxnResponse response = cluster.kv().txn(new Txn(txn)).join();
      if (!response.getSucceeded()) {
        return Result.CONFLICT;
      }
      report.addWrittenRevision(response.getHeader().getRevision());
      return Result.APPLIED;
    } catch (CompletionException e) {
      if (e.getCause() instanceof RpcException failure) {
        if (failure.code() == Status.Code.PERMISSION_DENIED) {
          return Result.SKIPPED_DENIED;
        }
        if (failure.code() == Status.Code.INVALID_ARGUMENT && txn.getSuccessCount() > 1) {
          return Result.CONFLICT; // the cluster's limits are lower than the defaults
        }
      }
      throw e;
    }
  }

  private void add(Difference key, Result result) {
    RollbackAction.Builder action =
        RollbackAction.newBuilder()
            .setKey(key.key())
            .setKind(RollbackPlanner.kind(key.saved(), key.current()))
            .setResult(result);
    if (request.getDryRun() && key.current().isPresent() && report.wouldList(action)) {
      ShowRequest show = ShowRequest.newBuilder().setKey(key.key()).build();
      action.setLastChange(new AdminClient(cluster).show(show).join().getModified());
    }
    report.add(action.build());
  }

  private static long modRevision(Difference key) {
    return key.current().map(StoredKeyValue::modRevision).orElse(0L);
  }
}
