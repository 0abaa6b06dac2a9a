package io.kvorum.server.service.kv;

import com.google.protobuf.MessageLite;
import io.grpc.StatusRuntimeException;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import io.kvorum.mvcc.rocks.ReadLimit;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RangeStreamResponse;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.replica.command.ApplyResult.DeferredRead;
import io.kvorum.replica.kv.RangeConverter;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.ConnectionAccount;
import io.kvorum.server.pipeline.AccessControl;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ServiceContext;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntConsumer;

/// Starts the reads of [KvService]. Serializable reads run at once against local state, and
/// linearizable ones first wait on `ReadIndexBarrier`. A response that is not short is given to the
/// [Reply] as a source of pieces, with an empty message that stands for it in the interceptors.
/// Called on the call's event loop.
final class KvReadHandler {
  /// A connection with this many tasks in the pools starts its ranges there too, because they would
  /// likely end up there anyway. That also bounds the snapshots that wait for a first step.
  private static final int MAX_PENDING_TASKS = 16;

  private final ServiceContext context;
  private final int maxRequestBytes;
  private final IntConsumer rangeCounter;

  /// @param rangeCounter receives the number of ranges that each read looks up; may be called from
  ///   any thread
  KvReadHandler(ServiceContext context, int maxRequestBytes, IntConsumer rangeCounter) {
    this.context = context;
    this.maxRequestBytes = maxRequestBytes;
    this.rangeCounter = rangeCounter;
  }

  void range(RangeRequest request, Reply<RangeResponse> reply) {
    whenReadable(request.getSerializable(), reply, () -> startRange(request, reply));
  }

  /// A short range is served on the event loop, because a handoff to another thread would cost more
  /// than the read. Any other continues in a [PinnedRead], with the same snapshot.
  private void startRange(RangeRequest request, Reply<RangeResponse> reply) {
    rangeCounter.accept(1);
    ConnectionAccount connection = CallAccount.current().connection();
    if (connection.pendingTasks() >= MAX_PENDING_TASKS) {
      reply.send(
          PinnedRead.start(context, () -> context.access().pin(request), plan(request)),
          RangeResponse.getDefaultInstance());
      return;
    }
    ReadTxn txn = null;
    try {
      txn = context.access().pin(request);
      Optional<RangeResponse> response = readShort(txn, request, connection);
      if (response.isPresent()) {
        reply.send(response.get());
      } else {
        PinnedRead read = PinnedRead.resume(context, txn, plan(request));
        txn = null;
        reply.send(read, RangeResponse.getDefaultInstance());
      }
    } catch (RevisionOutOfRangeException e) {
      reply.fail(GrpcErrors.toStatus(e));
    } catch (StatusRuntimeException e) {
      reply.fail(e.getStatus());
    } finally {
      if (txn != null) {
        txn.close();
      }
    }
  }

  /// Returns the response if it needs no disk and few rows, and fits in the client's memory share.
  private Optional<RangeResponse> readShort(
      ReadTxn txn, RangeRequest request, ConnectionAccount connection) {
    txn.setLimit(AccessControl.INLINE_READ_LIMIT);
    try {
      RangeResponse response =
          RangeConverter.toResponse(
                  txn.range(RangeConverter.toQuery(request), request.getRevision()))
              .setHeader(context.headers().at(txn.currentRevision()))
              .build();
      int bytes = response.getSerializedSize();
      return bytes <= AccessControl.INLINE_READ_LIMIT.bytes() && connection.canAllocate(bytes)
          ? Optional.of(response)
          : Optional.empty();
    } catch (ReadLimit.ExceededException e) {
      return Optional.empty();
    }
  }

  private PinnedRead.Planner plan(RangeRequest request) {
    return (txn, scope) ->
        new KeyValueResponse(
            RangeResponse.newBuilder()
                .setHeader(context.headers().at(txn.currentRevision()))
                .build(),
            Map.of(
                0,
                RangeRows.of(
                    txn.at(request.getRevision()), RangeConverter.toQuery(request), scope)),
            scope.checkOpen());
  }

  /// Serves a transaction that is [read-only][ReadOnlyTxn#isReadOnly].
  void txn(TxnRequest request, Reply<TxnResponse> reply) {
    PinnedRead.Planner planner =
        (txn, scope) ->
            ReadOnlyTxn.plan(
                request, txn, context.headers().at(txn.currentRevision()), scope, rangeCounter);
    whenReadable(
        ReadOnlyTxn.isSerializable(request),
        reply,
        () ->
            reply.send(
                PinnedRead.start(context, () -> context.access().pin(request), planner),
                TxnResponse.getDefaultInstance()));
  }

  /// Responds to an applied command. Key-values that were too many to read while applying it are
  /// read now, as of its revision. That fails if a compaction has removed them meanwhile.
  <M extends MessageLite> void respond(M response, List<DeferredRead> reads, Reply<M> reply) {
    reply.markApplied();
    if (reads.isEmpty()) {
      reply.send(response);
      return;
    }
    PinnedRead.Planner planner =
        (txn, scope) -> {
          Map<Integer, RangeRows> ranges = new TreeMap<>();
          for (DeferredRead read : reads) {
            ranges.put(
                read.operationIndex(), RangeRows.of(txn.before(read.end()), read.query(), scope));
          }
          return new KeyValueResponse(response, ranges, scope.checkOpen());
        };
    reply.send(PinnedRead.start(context, context.access()::pinUnchecked, planner), response);
  }

  void rangeStream(RangeRequest request, Reply<RangeStreamResponse> reply) {
    RangeStream stream = new RangeStream(context, request, maxRequestBytes);
    whenReadable(
        request.getSerializable(),
        reply,
        () -> {
          rangeCounter.accept(1);
          reply.send(stream, RangeStreamResponse.getDefaultInstance());
        });
  }

  private void whenReadable(boolean isSerializable, Reply<?> reply, Runnable read) {
    if (isSerializable) {
      read.run();
    } else {
      context.reads().runLinearizable(reply, read);
    }
  }
}
