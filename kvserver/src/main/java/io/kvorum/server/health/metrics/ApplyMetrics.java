package io.kvorum.server.health.metrics;

import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.replica.apply.ApplyRecorder;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.command.CommandTraits;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.LogCommand.CommandCase;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/// Records metrics for applied commands, and reports them to the [SlowRequestLog]. Confined to the
/// apply thread, except for [#recordRead].
final class ApplyMetrics implements ApplyRecorder {
  private record ApplyTimers(Timer applied, Timer rejected) {}

  private final Map<CommandCase, ApplyTimers> timersByCommand = new EnumMap<>(CommandCase.class);
  private final SlowRequestLog slowRequests;
  private final LongAdder putBytes = new LongAdder();
  private final Timer storeCommit;
  private final Counter puts;
  private final Counter deletes;
  private final Counter ranges;
  private final Counter transactions;
  private final Counter leasesGranted;
  private final Counter leasesRevoked;
  private final Counter leasesExpired;
  private final Timer leaseTtls;

  ApplyMetrics(Meters meters, SlowRequestLog slowRequests) {
    this.slowRequests = slowRequests;
    for (CommandCase command : CommandCase.values()) {
      CommandTraits.of(command)
          .etcdName()
          .ifPresent(name ->
              timersByCommand.put(
                  command,
                  new ApplyTimers(
                      applyTimer(meters, name, "true"), applyTimer(meters, name, "false"))));
    }
    storeCommit =
        meters.histogram(
            "etcd_disk_backend_commit_duration_seconds",
            "Latency of backend commits in seconds.",
            Meters.exponentialBuckets(Duration.ofMillis(1), 14));
    puts =
        meters.counter(
            "etcd_mvcc_put_total", "Total number of puts, including those in transactions.");
    deletes =
        meters.counter(
            "etcd_mvcc_delete_total",
            "Total number of deletes, including those in transactions and of keys with revoked leases.");
    ranges =
        meters.counter(
            "etcd_mvcc_range_total", "Total number of ranges, including those in transactions.");
    transactions =
        meters.counter("etcd_mvcc_txn_total", "Total number of multi-operation transactions.");
    leasesGranted = meters.counter("etcd_debugging_lease_granted_total", "Leases granted.");
    leasesRevoked =
        meters.counter("etcd_debugging_lease_revoked_total", "Leases revoked or expired.");
    leasesExpired = meters.counter("etcd_debugging_server_lease_expired_total", "Leases expired.");
    leaseTtls =
        meters.histogram(
            "etcd_debugging_lease_ttl_total",
            "TTLs of granted leases, in seconds.",
            Meters.exponentialBuckets(Duration.ofSeconds(1), 24));
    meters.gauge(
        "etcd_debugging_mvcc_total_put_size_in_bytes",
        "Total size of keys and values put since startup.",
        putBytes::sum);
  }

  private static Timer applyTimer(Meters meters, String operation, String success) {
    return meters.histogram(
        "etcd_server_apply_duration_seconds",
        "Latency of applying a command in seconds.",
        Meters.exponentialBuckets(Duration.ofNanos(100_000), 20),
        "version",
        "v3",
        "op",
        operation,
        "success",
        success);
  }

  @Override
  public void recordExecution(LogCommand command, ApplyResult result, long nanos) {
    ApplyTimers timers = timersByCommand.get(command.getCommandCase());
    boolean isApplied = result instanceof ApplyResult.Applied;
    if (timers != null) {
      (isApplied ? timers.applied() : timers.rejected()).record(nanos, TimeUnit.NANOSECONDS);
    }
    slowRequests.onCommand(command, nanos);
    if (result instanceof ApplyResult.Applied applied) {
      recordCounts(command, applied);
    }
  }

  /// Counts the same operations as etcd. Other commands are only timed.
  private void recordCounts(LogCommand command, ApplyResult.Applied applied) {
    if (command.hasPut()) {
      recordPut(command.getPut());
    } else if (command.hasDeleteRange()) {
      deletes.increment();
    } else if (command.hasTxn()) {
      if (applied.response() instanceof TxnResponse response
          && recordOperations(command.getTxn(), response) > 1) {
        transactions.increment();
      }
    } else if (command.hasLeaseGrant()) {
      leasesGranted.increment();
      leaseTtls.record(command.getLeaseGrant().getTTL(), TimeUnit.SECONDS);
    } else if (command.hasLeaseExpiry()) {
      leasesExpired.increment(applied.revocations().size());
    }
    applied.revocations().forEach(this::recordRevocation);
  }

  /// etcd revokes a lease with a transaction that has one delete for each key.
  private void recordRevocation(int keys) {
    leasesRevoked.increment();
    deletes.increment(keys);
    if (keys > 1) {
      transactions.increment();
    }
  }

  private void recordPut(PutRequest request) {
    puts.increment();
    putBytes.add(request.getKey().size() + (long) request.getValue().size());
  }

  /// Counts a read that bypasses the Raft log. Thread-safe.
  void recordRead(int rangeCount) {
    ranges.increment(rangeCount);
    if (rangeCount > 1) {
      transactions.increment();
    }
  }

  /// Records the operations of the executed branch and returns the operation count.
  private int recordOperations(TxnRequest request, TxnResponse response) {
    List<RequestOp> branch =
        response.getSucceeded() ? request.getSuccessList() : request.getFailureList();
    int count = 0;
    for (int i = 0; i < branch.size(); i++) {
      RequestOp operation = branch.get(i);
      switch (operation.getRequestCase()) {
        case REQUEST_PUT -> recordPut(operation.getRequestPut());
        case REQUEST_DELETE_RANGE -> deletes.increment();
        case REQUEST_RANGE -> ranges.increment();
        case REQUEST_TXN ->
            count +=
                recordOperations(
                        operation.getRequestTxn(), response.getResponses(i).getResponseTxn())
                    - 1;
        case REQUEST_NOT_SET -> {}
      }
      count++;
    }
    return count;
  }

  @Override
  public void recordCommit(long nanos) {
    storeCommit.record(nanos, TimeUnit.NANOSECONDS);
  }
}
