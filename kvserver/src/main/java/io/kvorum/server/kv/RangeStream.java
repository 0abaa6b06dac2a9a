package io.kvorum.server.kv;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.mvcc.KeyValue;
import io.kvorum.mvcc.Projection;
import io.kvorum.mvcc.RangeCursor;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.RevisionRefused;
import io.kvorum.mvcc.SortOrder;
import io.kvorum.mvcc.SortTarget;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RangeStreamResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.replica.command.AuthRefusal;
import io.kvorum.replica.kv.ApiRanges;
import io.kvorum.server.rpc.GrpcErrors;
import io.kvorum.server.rpc.ResponseMemory;
import io.kvorum.server.rpc.StreamReader;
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
/// Confined to the call's event loop, except that a pool thread accesses `position`, `sizes` and
/// `reader` while `reading` is true.
final class RangeStream {
  private final RangeRequest request;
  private final RangeQuery query;
  private final ServerCallStreamObserver<RangeStreamResponse> call;
  private final Executor loop;
  private final RangeStreams streams;
  private final ChunkSizes sizes;
  private final StreamReader reader;
  private final ResponseMemory memory;

  private Optional<Position> position = Optional.empty();
  private boolean started;
  private boolean reading;
  private boolean ended;

  /// The scan position, plus the header and count for the final chunk.
  private record Position(RangeCursor cursor, ResponseHeader header, long count) {}

  /// The result of one read: the next message, and the position after it.
  private record Chunk(RangeStreamResponse message, boolean last, Optional<Position> after) {}

  RangeStream(
      RangeRequest request,
      ServerCallStreamObserver<RangeStreamResponse> call,
      Executor loop,
      RangeStreams streams) {
    this.request = request;
    this.query = ApiRanges.query(request);
    this.call = call;
    this.loop = loop;
    this.streams = streams;
    this.sizes = new ChunkSizes(streams.maxRequestBytes() / 2);
    this.reader = StreamReader.ofCurrentCall(streams.access());
    this.memory = new ResponseMemory(streams.budget(), loop, this::readNext, this::fail);
    call.setOnCancelHandler(this::closed);
    call.setOnCloseHandler(this::closed);
    call.setOnReadyHandler(this::readNext);
  }

  /// Starts the stream from the latest snapshot. Called on the event loop.
  void start() {
    try {
      streams.access().pin(request).close(); // authorize before reserving memory
    } catch (StatusRuntimeException denied) {
      fail(denied.getStatus());
      return;
    }
    started = true;
    readNext();
  }

  void fail(Status status) {
    if (!ended) {
      ended = true;
      call.onError(status.asRuntimeException());
    }
  }

  private void readNext() {
    if (!started || ended || reading || !call.isReady()) {
      return;
    }
    memory.sent();
    if (!memory.take(2 * sizes.maxChunkBytes())) { // the last value can double the chunk size
      return;
    }
    reading = true;
    try {
      streams.threads().execute(this::read);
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
    } catch (RevisionRefused refused) {
      loop.execute(() -> fail(GrpcErrors.statusOf(refused)));
    } catch (StatusRuntimeException refused) {
      loop.execute(() -> fail(refused.getStatus()));
    }
  }

  private Chunk firstChunk() {
    try (ReadTxn pinned = streams.access().pin(request)) {
      ResponseHeader header = streams.headers().at(pinned.head());
      long revision = request.getRevision() > 0 ? request.getRevision() : pinned.head();
      if (query.projection() == Projection.COUNT_ONLY) {
        return last(RangeReads.response(header, pinned.range(query, revision)));
      }
      RangeQuery inKeyOrder = query.sorted(SortTarget.KEY, SortOrder.NONE);
      RangeCursor cursor = pinned.cursor(inKeyOrder, revision);
      List<KeyValue> pairs = cursor.next(sizes.nextKeys(), sizes.maxChunkBytes());
      if (cursor.isExhausted()) {
        return last(RangeReads.response(header, pinned.range(query, revision)));
      }
      Position start = new Position(cursor, header, cursor.count());
      return chunk(start, pairs);
    }
  }

  private Chunk nextChunk(Position at) {
    Optional<AuthRefusal> refusal = reader.refusalToGoOn(query.range());
    if (refusal.isPresent()) {
      throw GrpcErrors.statusOf(refusal.get()).asRuntimeException();
    }
    return chunk(at, at.cursor.next(sizes.nextKeys(), sizes.maxChunkBytes()));
  }

  private Chunk chunk(Position at, List<KeyValue> pairs) {
    if (at.cursor.isExhausted()) {
      return last(
          RangeReads.response(at.header, new RangeResult(pairs, at.cursor.more(), at.count)));
    }
    RangeResponse.Builder part = RangeResponse.newBuilder();
    pairs.forEach(pair -> part.addKvs(ApiRanges.pair(pair)));
    RangeStreamResponse message = RangeStreamResponse.newBuilder().setRangeResponse(part).build();
    sizes.chunkWas(message.getSerializedSize());
    return new Chunk(message, false, Optional.of(at));
  }

  private static Chunk last(RangeResponse response) {
    return new Chunk(
        RangeStreamResponse.newBuilder().setRangeResponse(response).build(),
        true,
        Optional.empty());
  }

  private void send(Chunk chunk) {
    reading = false;
    if (ended) {
      return;
    }
    position = chunk.after;
    call.onNext(chunk.message);
    if (chunk.last) {
      ended = true;
      call.onCompleted();
    } else {
      readNext();
    }
  }

  /// Called when the last chunk has been sent or the call is canceled.
  private void closed() {
    ended = true;
    memory.release();
  }

  /// Chooses the number of keys per chunk. The first chunk is small so that the client gets data
  /// early, and later ones converge on the target size (spec/api.md §3.1). Not thread-safe.
  static final class ChunkSizes {
    private static final int FIRST_KEYS = 10;

    /// Bounds the heap used by a chunk of tiny keys, where object overhead dominates.
    private static final int MAX_KEYS = 1 << 14;

    private final int targetBytes;
    private int keys = FIRST_KEYS;

    ChunkSizes(int targetBytes) {
      this.targetBytes = targetBytes;
    }

    int nextKeys() {
      return keys;
    }

    /// A chunk is cut short once it exceeds this size, because large values can follow many small
    /// ones.
    long maxChunkBytes() {
      return 2L * targetBytes;
    }

    /// Adjusts the key count based on the size of the previous chunk.
    void chunkWas(long bytes) {
      if (bytes < targetBytes) {
        keys = Math.min(2 * keys, MAX_KEYS);
      } else if (bytes > maxChunkBytes()) {
        keys = Math.max(1, keys / 2);
      }
    }
  }
}
