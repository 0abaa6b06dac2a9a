package io.kvorum.admin.inspect;

import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.Status;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.ReadTask;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.response.Piece;
import io.kvorum.server.response.ResponseSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/// Produces the responses of a [StoreScan] (decision 26). For each piece, it runs a step on the
/// bulk pool, which stops at the size that the piece has room for, and commits that on the event
/// loop.
///
/// The caller is authenticated once, so the scan survives the expiry of its token, but each step
/// checks its permissions again. Confined to the call's event loop, except for [#runStep].
final class ScanStream<T extends MessageLite> implements ResponseSource {
  private final ServiceContext context;
  private final Function<ReadTxn, RevisionResolver> resolvers;
  private final StoreScan<T> scan;
  private final Executor loop;
  private final Context credentials;
  private final CallAccount account = CallAccount.current();
  private long chargedBytes;
  private volatile boolean isClosed;

  /// Must be called from the call's handler.
  ScanStream(
      ServiceContext context, Function<ReadTxn, RevisionResolver> resolvers, StoreScan<T> scan) {
    this.context = context;
    this.resolvers = resolvers;
    this.scan = scan;
    this.loop = context.loops().current();
    this.credentials = context.access().longLivedContext();
  }

  /// Charges any growth of the scan's state to the client. Returns false if that exceeds the
  /// client's share.
  boolean tryChargeState() {
    long growthBytes = scan.retainedBytes() - chargedBytes;
    if (growthBytes > 0 && !account.tryCharge(growthBytes)) {
      return false;
    }
    chargedBytes += Math.max(0, growthBytes);
    return true;
  }

  /// The last item of a response can exceed the piece's room. If no memory is spare for it then, it
  /// is charged to the client.
  @Override
  public CompletableFuture<Boolean> read(Piece piece) {
    return ReadTask.submit(
            credentials,
            context.pools().bulkReads(),
            () -> runStep(piece.room(StoreScan.TARGET_RESPONSE_BYTES)))
        .thenComposeAsync(this::commit, loop)
        .thenApply(step -> {
          step.response()
              .ifPresent(response -> {
                var unused = piece.room(response.getSerializedSize());
                piece.add(response);
              });
          return !step.isLast();
        });
  }

  private StoreScan.Step<T> runStep(long targetBytes) {
    checkOpen();
    try (ReadTxn txn = context.access().pinHistory()) {
      RevisionResolver resolver = resolvers.apply(txn);
      try {
        return scan.next(
            new StoreScan.View(
                txn,
                context.access().readableParts(txn, scan.range()),
                context.headers().at(txn.currentRevision()),
                resolver,
                targetBytes));
      } catch (RevisionOutOfRangeException e) {
        throw resolver.unavailable(e.requestedRevision());
      }
    }
  }

  private CompletableFuture<StoreScan.Step<T>> commit(StoreScan.Step<T> step) {
    checkOpen();
    if (!step.isLast() && !tryChargeState()) {
      throw GrpcErrors.TOO_MANY_REQUESTS.asRuntimeException();
    }
    CompletableFuture<StoreScan.Step<T>> committed = new CompletableFuture<>();
    credentials.run(() ->
        scan.commit(
            step,
            committed::complete,
            failure -> committed.completeExceptionally(failure.asRuntimeException())));
    return committed;
  }

  private void checkOpen() {
    if (isClosed) {
      throw Status.CANCELLED.asRuntimeException();
    }
  }

  @Override
  public void close() {
    isClosed = true;
  }
}
