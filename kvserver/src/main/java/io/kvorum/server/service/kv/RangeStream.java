package io.kvorum.server.service.kv;

import static java.util.Objects.requireNonNull;

import io.grpc.Context;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.SortOrder;
import io.kvorum.mvcc.SortTarget;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RangeStreamResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.replica.command.AuthError;
import io.kvorum.replica.kv.RangeConverter;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.pipeline.StreamAuthorizer;
import io.kvorum.server.response.Piece;
import io.kvorum.server.response.ResponseSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Streams a range response in chunks, all read at the same revision (etcd API: KV.RangeStream,
/// spec/api.md §3.1).
///
/// Each chunk is one message, which a [PinnedRead] sends like that of a range. No snapshot is
/// pinned between chunks, so the revision can be compacted mid-stream, which fails the stream with
/// `compacted`.
///
/// Its steps run on different threads, but never overlap.
final class RangeStream implements ResponseSource {
  private final Context call = Context.current();
  private final ServiceContext context;
  private final RangeRequest request;
  private final RangeQuery query;
  private final ChunkSizer sizer;
  private final StreamAuthorizer authorizer;
  private final AtomicReference<@Nullable PinnedRead> chunk = new AtomicReference<>();
  private @Nullable Position position; // null before the first chunk has been measured
  private boolean isLastChunk;

  /// What the next chunk reads, plus the header and count for the final chunk.
  private record Position(RangeQuery rest, long revision, ResponseHeader header, long count) {}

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
    if (chunk.get() == null) {
      call.run(() -> chunk.set(PinnedRead.start(context, this::pin, this::plan)));
    }
    return requireNonNull(chunk.get())
        .read(piece)
        .thenApply(hasMore -> {
          if (!hasMore) {
            close();
          }
          return hasMore || !isLastChunk;
        });
  }

  private ReadTxn pin() {
    if (position == null) {
      return context.access().pin(request);
    }
    Optional<AuthError> rejection = authorizer.reauthorize(query.range());
    if (rejection.isPresent()) {
      throw GrpcErrors.toStatus(rejection.get()).asRuntimeException();
    }
    return context.access().pinUnchecked();
  }

  private PinnedRead.Plan plan(ReadTxn txn, ReadScope scope) {
    if (position != null) {
      return planChunk(txn.at(position.revision()), position, scope);
    }
    ReadView view = txn.at(request.getRevision());
    ResponseHeader header = context.headers().at(txn.currentRevision());
    long count = view.count(query.range());
    long keys = query.limit() > 0 ? Math.min(count, query.limit()) : count;
    boolean isSorted = !query.isInKeyOrder() && keys <= sizer.nextKeyLimit(); // as in etcd
    if (isSorted || query.range().isSingleKey()) {
      KeyValueResponse whole = responseOf(RangeRows.of(view, query, scope), scope);
      return first -> wrap(Optional.of(header), whole.layOut(first), whole.rowCount());
    }
    long revision = request.getRevision() > 0 ? request.getRevision() : txn.currentRevision();
    RangeQuery inKeyOrder = query.withSort(SortTarget.KEY, SortOrder.NONE);
    return planChunk(view, new Position(inKeyOrder, revision, header, count), scope);
  }

  private PinnedRead.Plan planChunk(ReadView view, Position start, ReadScope scope) {
    ChunkRows rows =
        new ChunkRows(
            view, start.rest(), start.count(), sizer.nextKeyLimit(), sizer.maxChunkBytes());
    KeyValueResponse response = responseOf(rows, scope);
    return first -> {
      List<Segment> fields = response.layOut(first);
      Optional<RangeQuery> rest = rows.rest();
      rest.ifPresent(
          next -> position = new Position(next, start.revision(), start.header(), start.count()));
      return wrap(
          rest.isEmpty() ? Optional.of(start.header()) : Optional.empty(),
          fields,
          response.rowCount());
    };
  }

  private static KeyValueResponse responseOf(RangeRows rows, ReadScope scope) {
    return new KeyValueResponse(
        RangeResponse.getDefaultInstance(), Map.of(0, rows), scope.checkOpen());
  }

  /// Returns the `RangeStreamResponse` around the fields of a `RangeResponse`.
  ///
  /// @param header present for the last chunk
  private SegmentedMessage wrap(
      Optional<ResponseHeader> header, List<Segment> fields, long keyValues) {
    List<Segment> segments = new ArrayList<>(fields);
    header.ifPresent(it ->
        segments.addFirst(Segment.Fixed.of(RangeResponse.newBuilder().setHeader(it).build())));
    segments.addFirst(
        Segment.Fixed.prefix(
            RangeStreamResponse.RANGE_RESPONSE_FIELD_NUMBER, SegmentedMessage.lengthOf(segments)));
    isLastChunk = header.isPresent();
    sizer.recordChunkSize(SegmentedMessage.lengthOf(segments));
    return new SegmentedMessage(segments, keyValues);
  }

  /// Closes the current chunk. It is also called between chunks.
  @Override
  public void close() {
    PinnedRead current = chunk.getAndSet(null);
    if (current != null) {
      current.close();
    }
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
