package io.kvorum.server.service.kv;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.mvcc.Projection;
import io.kvorum.mvcc.RangeCursor;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import io.kvorum.mvcc.SortOrder;
import io.kvorum.mvcc.SortTarget;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RangeStreamResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.replica.command.AuthError;
import io.kvorum.replica.kv.RangeConverter;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.ResponseMemoryLimiter;
import io.kvorum.server.pipeline.StreamAuthorizer;
import io.kvorum.server.pipeline.admission.MemoryBudget.Size;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/// Streams a range response in chunks, all read at the same revision (etcd API: KV.RangeStream,
/// spec/api.md §3.1).
///
/// ```
///   start ──▶ reading (on bulk pool)   ──chunk──▶ sending (event loop) ──last chunk──▶ done
///                 ▲                                   │
///                 └────────── client is ready ────────┘
/// ```
///
/// The next chunk is read only when the client is ready and the budget has room. No snapshot is
/// pinned between chunks, so the revision can be compacted mid-stream, which fails the stream with
/// `compacted`.
///
/// Confined to the call's event loop, except that a pool thread accesses `position`, `sizer` and
/// `authorizer` while `reading` is true.
final class RangeStream {
  private final RangeRequest request;
  private final RangeQuery query;
  private final ServerCallStreamObserver<RangeStreamResponse> call;
  private final Executor loop;
  private final RangeStreamFactory factory;
  private final ChunkSizer sizer;
  private final StreamAuthorizer authorizer;
  private final ResponseMemoryLimiter memory;

  private Optional<Position> position = Optional.empty();
  private boolean started;
  private boolean reading;
  private boolean done;

  /// The scan position, plus the header and count for the final chunk.
  private record Position(RangeCursor cursor, ResponseHeader header, long count) {}

  /// The result of one read: the next message, and the position after it.
  private record Chunk(
      RangeStreamResponse message, boolean last, Optional<Position> nextPosition) {}

  RangeStream(
      RangeRequest request,
      ServerCallStreamObserver<RangeStreamResponse> call,
      Executor loop,
      RangeStreamFactory factory) {
    this.request = request;
    this.query = RangeConverter.toQuery(request);
    this.call = call;
    this.loop = loop;
    this.factory = factory;
    this.sizer = new ChunkSizer(factory.maxRequestBytes() / 2);
    this.authorizer = StreamAuthorizer.forCurrentCall(factory.access());
    this.memory = new ResponseMemoryLimiter(factory.budget(), loop, this::readNext);
    call.setOnCancelHandler(this::onClose);
    call.setOnCloseHandler(this::onClose);
    call.setOnReadyHandler(this::readNext);
  }

  /// Starts the stream from the latest snapshot. Called on the event loop.
  void start() {
    try {
      factory.access().pin(request).close(); // authorize before reserving memory
    } catch (StatusRuntimeException e) {
      fail(e.getStatus());
      return;
    }
    started = true;
    readNext();
  }

  void fail(Status status) {
    if (!done) {
      done = true;
      call.onError(status.asRuntimeException());
    }
  }

  private void readNext() {
    if (!started || done || reading || !call.isReady()) {
      return;
    }
    memory.onDrained();
    // The last value can double the size of a chunk.
    if (!memory.tryAcquire(Size.ofBuffers(2 * sizer.maxChunkBytes()))) {
      return;
    }
    reading = true;
    try {
      factory.executor().execute(this::read);
    } catch (RejectedExecutionException e) {
      fail(GrpcErrors.STOPPED);
    }
  }

  /// Runs on the bulk pool.
  private void read() {
    if (call.isCancelled()) {
      return;
    }
    try {
      Chunk chunk = position.isPresent() ? nextChunk(position.get()) : firstChunk();
      loop.execute(() -> send(chunk));
    } catch (RevisionOutOfRangeException e) {
      loop.execute(() -> fail(GrpcErrors.toStatus(e)));
    } catch (StatusRuntimeException e) {
      loop.execute(() -> fail(e.getStatus()));
    }
  }

  private Chunk firstChunk() {
    try (ReadTxn txn = factory.access().pin(request)) {
      ResponseHeader header = factory.headers().at(txn.currentRevision());
      long revision = request.getRevision() > 0 ? request.getRevision() : txn.currentRevision();
      if (query.projection() == Projection.COUNT_ONLY) {
        return last(RangeHandler.toResponse(header, txn.range(query, revision)));
      }
      RangeQuery keyOrderQuery = query.withSort(SortTarget.KEY, SortOrder.NONE);
      RangeCursor cursor = txn.cursor(keyOrderQuery, revision);
      List<StoredKeyValue> kvs = cursor.next(sizer.nextKeyLimit(), sizer.maxChunkBytes());
      if (cursor.isExhausted()) {
        return last(RangeHandler.toResponse(header, txn.range(query, revision)));
      }
      Position start = new Position(cursor, header, cursor.count());
      return toChunk(start, kvs);
    }
  }

  private Chunk nextChunk(Position current) {
    Optional<AuthError> rejection = authorizer.reauthorize(query.range());
    if (rejection.isPresent()) {
      throw GrpcErrors.toStatus(rejection.get()).asRuntimeException();
    }
    return toChunk(current, current.cursor.next(sizer.nextKeyLimit(), sizer.maxChunkBytes()));
  }

  private Chunk toChunk(Position current, List<StoredKeyValue> kvs) {
    if (current.cursor.isExhausted()) {
      return last(
          RangeHandler.toResponse(
              current.header, new RangeResult(kvs, current.cursor.isTruncated(), current.count)));
    }
    RangeResponse.Builder partialResponse = RangeResponse.newBuilder();
    kvs.forEach(kv -> partialResponse.addKvs(RangeConverter.toProto(kv)));
    RangeStreamResponse message =
        RangeStreamResponse.newBuilder().setRangeResponse(partialResponse).build();
    sizer.recordChunkSize(message.getSerializedSize());
    return new Chunk(message, false, Optional.of(current));
  }

  private static Chunk last(RangeResponse response) {
    return new Chunk(
        RangeStreamResponse.newBuilder().setRangeResponse(response).build(),
        true,
        Optional.empty());
  }

  private void send(Chunk chunk) {
    reading = false;
    if (done) {
      return;
    }
    position = chunk.nextPosition;
    call.onNext(chunk.message);
    memory.shrinkTo(Size.ofBuffers(chunk.message.getSerializedSize()));
    if (chunk.last) {
      done = true;
      call.onCompleted();
    } else {
      readNext();
    }
  }

  /// Called when the last chunk has been sent or the call is canceled.
  private void onClose() {
    done = true;
    memory.release();
  }

  /// Chooses the number of keys per chunk. The first chunk is small so that the client gets data
  /// early, and later ones converge on the target size (spec/api.md §3.1). Not thread-safe.
  static final class ChunkSizer {
    private static final int INITIAL_KEYS = 10;

    /// Bounds the heap used by a chunk of tiny keys, where object overhead dominates.
    private static final int MAX_KEYS = 1 << 14;

    private final int targetBytes;
    private int keys = INITIAL_KEYS;

    ChunkSizer(int targetBytes) {
      this.targetBytes = targetBytes;
    }

    int nextKeyLimit() {
      return keys;
    }

    /// A chunk ends early once it exceeds this size, because large values can follow many small
    /// ones.
    long maxChunkBytes() {
      return 2L * targetBytes;
    }

    /// Adjusts the key count based on the size of the previous chunk.
    void recordChunkSize(long bytes) {
      if (bytes < targetBytes) {
        keys = Math.min(2 * keys, MAX_KEYS);
      } else if (bytes > maxChunkBytes()) {
        keys = Math.max(1, keys / 2);
      }
    }
  }
}
