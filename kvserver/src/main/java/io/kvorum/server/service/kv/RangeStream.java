package io.kvorum.server.service.kv;

import io.grpc.Context;
import io.kvorum.mvcc.RangeCursor;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.ReadTxn;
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
import io.kvorum.server.pipeline.ReadTask;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.pipeline.StreamAuthorizer;
import io.kvorum.server.response.Piece;
import io.kvorum.server.response.ResponseSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Streams a range response in chunks, all read at the same revision (etcd API: KV.RangeStream,
/// spec/api.md §3.1).
///
/// Each chunk is one message, and waits for its memory. No snapshot is pinned between chunks, so
/// the revision can be compacted mid-stream, which fails the stream with `compacted`.
///
/// Its steps run on different threads, but never overlap.
final class RangeStream implements ResponseSource {
  private final Context call = Context.current();
  private final ServiceContext context;
  private final RangeRequest request;
  private final RangeQuery query;
  private final ChunkSizer sizer;
  private final StreamAuthorizer authorizer;
  private @Nullable Position position; // null before the first chunk
  private volatile boolean isClosed;

  /// The scan position, plus the header and count for the final chunk.
  private record Position(RangeCursor cursor, ResponseHeader header, long count) {}

  /// @param maxRequestBytes twice the target size of a chunk, as in etcd
  RangeStream(ServiceContext context, RangeRequest request, int maxRequestBytes) {
    this.context = context;
    this.request = request;
    this.query = RangeConverter.toQuery(request);
    this.sizer = new ChunkSizer(maxRequestBytes / 2);
    this.authorizer = StreamAuthorizer.forCurrentCall(context.access());
  }

  @Override
  public CompletableFuture<Boolean> read(Piece piece) {
    if (position == null) {
      context.access().pin(request).close(); // authorize before reserving memory
    }
    return piece
        .reserve(2 * sizer.maxChunkBytes()) // the last value can double the size of a chunk
        .thenCompose(
            granted -> ReadTask.submit(call, context.pools().bulkReads(), () -> readChunk(piece)));
  }

  private boolean readChunk(Piece piece) {
    if (isClosed) {
      return false;
    }
    if (position == null) {
      return readFirstChunk(piece);
    }
    Optional<AuthError> rejection = authorizer.reauthorize(query.range());
    if (rejection.isPresent()) {
      throw GrpcErrors.toStatus(rejection.get()).asRuntimeException();
    }
    return addChunk(piece, position, nextKeyValues(position.cursor()));
  }

  private boolean readFirstChunk(Piece piece) {
    try (ReadTxn txn = context.access().pin(request)) {
      ResponseHeader header = context.headers().at(txn.currentRevision());
      long revision = request.getRevision() > 0 ? request.getRevision() : txn.currentRevision();
      RangeCursor cursor = txn.cursor(query.withSort(SortTarget.KEY, SortOrder.NONE), revision);
      List<StoredKeyValue> kvs = nextKeyValues(cursor);
      if (cursor.isExhausted()) {
        add(piece, RangeConverter.toResponse(txn.range(query, revision)).setHeader(header));
        return false;
      }
      position = new Position(cursor, header, cursor.count());
      return addChunk(piece, position, kvs);
    }
  }

  private List<StoredKeyValue> nextKeyValues(RangeCursor cursor) {
    return cursor.next(sizer.nextKeyLimit(), sizer.maxChunkBytes());
  }

  /// Returns whether more chunks follow. Only the last has more than key-values.
  private boolean addChunk(Piece piece, Position current, List<StoredKeyValue> kvs) {
    RangeCursor cursor = current.cursor();
    if (cursor.isExhausted()) {
      RangeResult last = new RangeResult(kvs, cursor.isTruncated(), current.count());
      add(piece, RangeConverter.toResponse(last).setHeader(current.header()));
    } else {
      add(piece, RangeConverter.toResponse(new RangeResult(kvs, false, 0)));
    }
    return !cursor.isExhausted();
  }

  private void add(Piece piece, RangeResponse.Builder chunk) {
    RangeStreamResponse message = RangeStreamResponse.newBuilder().setRangeResponse(chunk).build();
    sizer.recordChunkSize(message.getSerializedSize());
    piece.add(message);
  }

  @Override
  public void close() {
    isClosed = true;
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
