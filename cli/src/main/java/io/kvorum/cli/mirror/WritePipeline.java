package io.kvorum.cli.mirror;

import static io.kvorum.cli.command.Rpcs.await;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.client.core.Guard;
import io.kvorum.client.core.KeyRange;
import io.kvorum.client.core.Op;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.Txn;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.TxnResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;

/// Applies transactions to the destination in order and exactly once, with many in flight.
///
/// The transactions form a compare-and-swap chain: each writes a unique [ProgressMarker] and is
/// conditional on its predecessor's. A reordered or duplicate transaction therefore has no effect.
/// After a failure, the stored marker identifies the last committed transaction, and the remaining
/// ones are resent.
final class WritePipeline {
  private static final int MAX_IN_FLIGHT = 64;
  private static final long MAX_TXN_BYTES = 1 << 20;

  /// The window halves on each failure, and grows by one after this many commits.
  private static final int COMMITS_PER_WINDOW_INCREASE = 500;

  private final RetryingClient destination;
  private final KeyRange markerKey;
  private final long clusterId;
  private final int maxChangesPerTxn;
  private final String writerId = Long.toHexString(ThreadLocalRandom.current().nextLong());

  private final Deque<ChainedTxn> queued = new ArrayDeque<>();
  private final Deque<SentTxn> inFlight = new ArrayDeque<>();
  private ByteString lastMarker;
  private long sequence;
  private long commits;
  private int window = MAX_IN_FLIGHT;

  /// A transaction with the marker it expects and the marker it writes.
  private record ChainedTxn(Txn txn, ByteString expectedMarker, ByteString newMarker) {}

  private record SentTxn(ChainedTxn chained, CompletableFuture<TxnResponse> response) {}

  /// @param storedMarker the marker that the destination currently holds
  /// @param clusterId the source's cluster ID
  WritePipeline(
      RetryingClient destination,
      KeyRange markerKey,
      ProgressMarker storedMarker,
      long clusterId,
      int maxTxnOps) {
    this.destination = destination;
    this.markerKey = markerKey;
    this.lastMarker = storedMarker.value();
    this.clusterId = clusterId;
    this.maxChangesPerTxn = Math.max(1, maxTxnOps - 1); // one operation writes the marker
  }

  /// Writes the changes of one source revision, which may be empty, and advances the marker. They
  /// are atomic unless they exceed the operation or size limit. Blocks while the window is full.
  void write(List<Op> changes, long revision) {
    int first = 0;
    long bytes = 0;
    for (int i = 0; i < changes.size(); i++) {
      long size = changes.get(i).toRequestOp().getSerializedSize();
      if (i > first && (i - first == maxChangesPerTxn || bytes + size > MAX_TXN_BYTES)) {
        submit(changes.subList(first, i), revision);
        first = i;
        bytes = 0;
      }
      bytes += size;
    }
    submit(changes.subList(first, changes.size()), revision);
  }

  /// Blocks until every write has committed.
  void flush() {
    while (!inFlight.isEmpty()) {
      awaitOldest();
    }
  }

  private void submit(List<Op> changes, long revision) {
    ByteString marker = ProgressMarker.encode(clusterId, revision, writerId + "-" + ++sequence);
    List<Op> operations = new ArrayList<>(changes);
    operations.add(Put.of(markerKey.key(), marker));
    Guard precondition =
        lastMarker.isEmpty()
            ? Guard.createRevision(markerKey, CompareResult.EQUAL, 0)
            : Guard.value(markerKey, CompareResult.EQUAL, lastMarker);
    queued.add(
        new ChainedTxn(
            Txn.when(precondition).then(operations.toArray(Op[]::new)), lastMarker, marker));
    lastMarker = marker;
    fillWindow();
    while (!queued.isEmpty()) {
      awaitOldest();
    }
  }

  private void fillWindow() {
    while (inFlight.size() < window && !queued.isEmpty()) {
      ChainedTxn next = queued.remove();
      inFlight.add(new SentTxn(next, destination.client().kv().txn(next.txn())));
    }
  }

  private void awaitOldest() {
    if (awaitCommit(inFlight.getFirst().response())) {
      inFlight.removeFirst();
      if (++commits % COMMITS_PER_WINDOW_INCREASE == 0) {
        window = Math.min(window + 1, MAX_IN_FLIGHT);
      }
    } else {
      requeueUncommitted();
      // etcd may reorder concurrent requests, and a smaller window makes that less likely.
      window = Math.max(1, window / 2);
    }
    fillWindow();
  }

  private boolean awaitCommit(CompletableFuture<TxnResponse> response) {
    try {
      return await(response).getSucceeded();
    } catch (RpcException e) {
      if (e.code() == Status.Code.NOT_FOUND) {
        throw new ResyncException("a replicated lease expired on the destination");
      }
      destination.backOffOrThrow(e);
      return false;
    }
  }

  /// Waits for everything in flight, then requeues the transactions after the stored marker.
  private void requeueUncommitted() {
    for (SentTxn sent : inFlight) {
      sent.response().handle((_, _) -> true).join();
    }
    ByteString storedMarker = ProgressMarker.read(destination, markerKey).value();
    if (!storedMarker.equals(inFlight.getFirst().chained().expectedMarker())
        && inFlight.stream().noneMatch(sent -> sent.chained().newMarker().equals(storedMarker))) {
      throw new ResyncException("another mirror is writing the same keys");
    }
    while (!inFlight.isEmpty() && !inFlight.getLast().chained().newMarker().equals(storedMarker)) {
      queued.addFirst(inFlight.removeLast().chained());
    }
    inFlight.clear();
  }
}
