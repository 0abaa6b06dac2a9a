package io.kvorum.simulation.workload;

import static io.kvorum.simulation.workload.Workloads.bytes;
import static io.kvorum.simulation.workload.Workloads.key;

import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DefragmentRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.simulation.machine.Scheduler;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// Puts, deletes, nested transactions, and paged and historical reads of keys that all clients
/// share.
final class KvWorkload {
  private final Workloads shared;
  private final Client client;
  private final Scheduler scheduler = Scheduler.current();
  private final RandomGenerator random = scheduler.random();
  private final double writeShare = random.nextDouble(0.05, 0.6);

  /// Frequent compactions cancel the slow watchers, so some runs must have few.
  private final long maxCompactionGapMillis = scheduler.chance(0.5) ? 3_000 : 30_000;

  KvWorkload(Workloads shared, Client client) {
    this.shared = shared;
    this.client = client;
  }

  void step() {
    shared.think();
    int first = random.nextInt(shared.keyCount);
    if (scheduler.chance(writeShare)) {
      int end = scheduler.chance(0.03) ? shared.keyCount : first + 1 + random.nextInt(6);
      shared.execute(client, write(first, end, 0));
    } else if (scheduler.chance(0.05)) {
      readPages();
    } else if (scheduler.chance(0.1)) {
      shared.execute(client, txn(this::reads));
    } else {
      shared.execute(client, readAnyRevision(0.2));
    }
  }

  void compact() {
    scheduler.sleepMillis(maxCompactionGapMillis / 10, maxCompactionGapMillis);
    long revision = shared.history.revision() + 1 - scheduler.logUniform(1, 500);
    client.call(
        KVGrpc.getCompactMethod(),
        CompactionRequest.newBuilder()
            .setRevision(Math.max(1, revision))
            .setPhysical(scheduler.chance(0.3))
            .build());
    if (scheduler.chance(0.1)) {
      client.call(MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance());
    }
  }

  /// Returns a revision that is often next to the compacted one.
  private long pastRevision() {
    long compacted = shared.history.compactedRevision();
    return Math.max(
        1,
        scheduler.chance(0.3)
            ? compacted + random.nextInt(-1, 2)
            : random.nextLong(compacted, shared.history.revision() + 2));
  }

  private RequestOp readAnyRevision(double serializableShare) {
    RangeRequest.Builder read = read().setSerializable(scheduler.chance(serializableShare));
    if (scheduler.chance(0.2)) {
      read.setRevision(pastRevision());
    }
    return RequestOp.newBuilder().setRequestRange(read).build();
  }

  /// Returns a branch of a read-only transaction, which can be empty.
  private List<RequestOp> reads() {
    return Stream.generate(() -> readAnyRevision(0.5)).limit(random.nextInt(3)).toList();
  }

  private RangeRequest.Builder read() {
    int first = random.nextInt(shared.keyCount);
    RangeRequest.Builder read = RangeRequest.newBuilder().setKey(key(first));
    if (scheduler.chance(0.25)) {
      read.setRangeEnd(key(first + (int) scheduler.logUniform(1, shared.keyCount)))
          .setLimit(scheduler.chance(0.5) ? random.nextInt(1, 8) : 0)
          .setKeysOnly(scheduler.chance(0.2))
          .setCountOnly(scheduler.chance(0.2));
    }
    return read;
  }

  /// Lists the keys at one revision, from any member for each page.
  private void readPages() {
    RangeRequest.Builder next =
        RangeRequest.newBuilder()
            .setKey(key(0))
            .setRangeEnd(bytes("k0"))
            .setLimit(1 + shared.keyCount / 4);
    while (true) {
      Optional<RangeResponse> page =
          shared
              .execute(client, RequestOp.newBuilder().setRequestRange(next).build())
              .response()
              .map(ResponseOp::getResponseRange)
              .filter(RangeResponse::getMore);
      if (page.isEmpty()) {
        return;
      }
      if (next.getRevision() == 0) {
        next.setRevision(page.get().getHeader().getRevision());
      }
      next.setKey(page.get().getKvsList().getLast().getKey().concat(bytes("\0")));
    }
  }

  /// Returns a request that changes only keys in `[first, end)`, each at most once.
  private RequestOp write(int first, int end, int depth) {
    int choice = random.nextInt(10);
    if (choice < 2 && depth < 3) {
      return txn(() -> branch(first, end, depth));
    }
    if (choice == 2) {
      return RequestOp.newBuilder()
          .setRequestDeleteRange(
              DeleteRangeRequest.newBuilder()
                  .setKey(key(first))
                  .setRangeEnd(key(end))
                  .setPrevKv(random.nextBoolean()))
          .build();
    }
    List<Long> leases = shared.sharedLeases;
    boolean hasLease = !leases.isEmpty() && scheduler.chance(0.1);
    return shared.put(key(first), hasLease ? leases.get(random.nextInt(leases.size())) : 0);
  }

  private RequestOp txn(Supplier<List<RequestOp>> branch) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = random.nextInt(3); i > 0; i--) {
      txn.addCompare(compare());
    }
    txn.addAllSuccess(branch.get()).addAllFailure(branch.get());
    return RequestOp.newBuilder().setRequestTxn(txn).build();
  }

  private List<RequestOp> branch(int first, int end, int depth) {
    List<RequestOp> operations = new ArrayList<>();
    for (int from = first; from < end && operations.size() < 30 >> (2 * depth); ) {
      int to = Math.min(end, from + 1 + random.nextInt(3));
      operations.add(scheduler.chance(0.25) ? readAnyRevision(0) : write(from, to, depth + 1));
      from = to;
    }
    return operations;
  }

  private Compare.Builder compare() {
    Compare.Builder compare =
        Compare.newBuilder()
            .setKey(key(random.nextInt(shared.keyCount)))
            .setResultValue(random.nextInt(4));
    long recent = shared.history.revision() - random.nextInt(shared.keyCount);
    return switch (random.nextInt(4)) {
      case 0 -> compare.setTarget(Compare.CompareTarget.VERSION).setVersion(random.nextInt(4));
      case 1 -> compare.setTarget(Compare.CompareTarget.CREATE).setCreateRevision(recent);
      case 2 -> compare.setTarget(Compare.CompareTarget.MOD).setModRevision(recent);
      default -> compare.setTarget(Compare.CompareTarget.LEASE).setLease(0);
    };
  }
}
