package io.kvorum.cli.mirror;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.client.ClientException;
import io.kvorum.client.Guard;
import io.kvorum.client.KeyRange;
import io.kvorum.client.Op;
import io.kvorum.client.Put;
import io.kvorum.client.Txn;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.TxnResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadLocalRandom;

/// Writes changes in order, each of them exactly once, with many transactions under way at a time.
///
/// Each transaction stores a [ProgressMarker], and requires the one that the transaction before it
/// has stored. So it has no effect before its turn, and none if it arrives twice. When the outcome
/// of a transaction is unknown, the stored progress shows which ones have been carried out. The
/// others are sent again.
final class WritePipeline {
  private static final int MOST_UNDER_WAY = 64;
  private static final long MOST_BYTES = 1 << 20;

  /// After so many transactions without trouble, one more may be under way.
  private static final int CALM = 500;

  private final RetryingClient destination;
  private final KeyRange progress;
  private final long cluster;
  private final int mostChanges;
  private final String writer = Long.toHexString(ThreadLocalRandom.current().nextLong());
  private final Deque<Step> waiting = new ArrayDeque<>();
  private final Deque<Sent> underWay = new ArrayDeque<>();
  private ByteString newest;
  private long steps;
  private long carriedOut;
  private int window = MOST_UNDER_WAY;

  /// @param before the progress that is stored now
  /// @param cluster the id of the source's cluster
  /// @param mostOperations how many operations a transaction may have
  WritePipeline(
      RetryingClient destination,
      KeyRange progress,
      ProgressMarker before,
      long cluster,
      int mostOperations) {
    this.destination = destination;
    this.progress = progress;
    this.newest = before.value();
    this.cluster = cluster;
    this.mostChanges = Math.max(1, mostOperations - 1);
  }

  /// A transaction, and the values of the progress before and after it.
  private record Step(Txn txn, ByteString before, ByteString after) {}

  private record Sent(Step step, CompletableFuture<TxnResponse> answer) {}

  /// Writes changes of one revision of the source, and its number as the progress. There may be no
  /// changes. This is one transaction, unless that would have too many operations or more than a
  /// mebibyte.
  void write(List<Op> changes, long revision) {
    int first = 0;
    long bytes = 0;
    for (int i = 0; i < changes.size(); i++) {
      long size = changes.get(i).asOp().getSerializedSize();
      if (i > first && (i - first == mostChanges || bytes + size > MOST_BYTES)) {
        writeAtOnce(changes.subList(first, i), revision);
        first = i;
        bytes = 0;
      }
      bytes += size;
    }
    writeAtOnce(changes.subList(first, changes.size()), revision);
  }

  private void writeAtOnce(List<Op> changes, long revision) {
    ByteString after = ProgressMarker.value(cluster, revision, writer + "-" + ++steps);
    List<Op> operations = new ArrayList<>(changes);
    operations.add(Put.of(progress.key(), after));
    Guard turn =
        newest.isEmpty()
            ? Guard.createRevision(progress, CompareResult.EQUAL, 0)
            : Guard.value(progress, CompareResult.EQUAL, newest);
    waiting.add(new Step(Txn.when(turn).then(operations.toArray(Op[]::new)), newest, after));
    newest = after;
    send();
    while (!waiting.isEmpty()) {
      settleFirst();
    }
  }

  private void send() {
    while (underWay.size() < window && !waiting.isEmpty()) {
      Step next = waiting.remove();
      underWay.add(new Sent(next, destination.client().kv().txn(next.txn())));
    }
  }

  /// Waits until everything has been carried out.
  void settle() {
    while (!underWay.isEmpty()) {
      settleFirst();
    }
  }

  private void settleFirst() {
    if (isCarriedOut(underWay.getFirst().answer())) {
      Sent _ = underWay.remove();
      if (++carriedOut % CALM == 0) {
        window = Math.min(window + 1, MOST_UNDER_WAY);
      }
    } else {
      takeBack();
    }
    send();
  }

  private boolean isCarriedOut(CompletableFuture<TxnResponse> answer) {
    try {
      return answer.join().getSucceeded();
    } catch (CompletionException e) {
      if (e.getCause() instanceof ClientException failure
          && failure.code() == Status.Code.NOT_FOUND) {
        throw new ResyncException("a copied lease has ended here");
      }
      destination.endure(e);
      return false;
    }
  }

  /// Waits until nothing is under way, and lets those transactions wait again that have not been
  /// carried out.
  ///
  /// From now on, fewer are under way. etcd may carry out requests in another order than they were
  /// sent, so that a transaction comes before its turn.
  private void takeBack() {
    for (Sent sent : underWay) {
      boolean _ = sent.answer().handle((_, _) -> true).join();
    }
    ByteString stored = ProgressMarker.read(destination, progress).value();
    if (!stored.equals(underWay.getFirst().step().before())
        && underWay.stream().noneMatch(sent -> sent.step().after().equals(stored))) {
      throw new ResyncException("another mirror has written the same keys");
    }
    while (!underWay.isEmpty() && !underWay.getLast().step().after().equals(stored)) {
      waiting.addFirst(underWay.removeLast().step());
    }
    underWay.clear();
    window = Math.max(1, window / 2);
  }
}
