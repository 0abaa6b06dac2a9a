package io.kvorum.server.service.kv;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import io.kvorum.mvcc.rocks.ReadLimit;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.replica.kv.RangeConverter;
import io.kvorum.server.pipeline.AccessControl;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ResponseHeaders;
import io.kvorum.server.pipeline.admission.CallAccount;
import io.kvorum.server.pipeline.admission.ConnectionAccount;
import io.kvorum.server.service.kv.LargeResponse.Segment;
import io.kvorum.server.service.kv.PinnedRead.RangeBody;
import io.kvorum.server.service.kv.PinnedRead.SizedRange;
import io.kvorum.server.service.kv.ReadExecutor.SizedResponse;
import java.util.List;
import java.util.Optional;

/// Serves unary range reads. Each is first attempted inline on the event loop, because a thread
/// handoff costs more than a short read. If the attempt would hit the disk or scan more than a few
/// rows, it falls back to [ReadExecutor].
final class RangeHandler {
  /// A connection with this many offloaded reads skips the inline attempt, which would likely fail.
  private static final int MAX_PENDING_TASKS = 16;

  private final ReadExecutor reads;
  private final ResponseHeaders headers;

  RangeHandler(ReadExecutor reads, ResponseHeaders headers) {
    this.reads = reads;
    this.headers = headers;
  }

  /// Serves a validated request from the latest state. Called on the event loop.
  void handle(RangeRequest request, Reply<ResponsePayload<RangeResponse>> reply) {
    RangeQuery query = RangeConverter.toQuery(request);
    try {
      Optional<RangeResponse> inlineResponse = tryInline(query, request);
      if (inlineResponse.isPresent()) {
        reply.send(new ResponsePayload.Materialized<>(inlineResponse.get()));
        return;
      }
    } catch (RevisionOutOfRangeException e) {
      reply.fail(GrpcErrors.toStatus(e));
      return;
    } catch (StatusRuntimeException e) {
      reply.fail(e.getStatus());
      return;
    }
    reads.submit(request, reply, read -> computeSize(read, request));
  }

  /// Returns the response if the read is short and fits in the client's memory share.
  private Optional<RangeResponse> tryInline(RangeQuery query, RangeRequest request) {
    ConnectionAccount connection = CallAccount.current().connection();
    if (connection.pendingTasks() >= MAX_PENDING_TASKS) {
      return Optional.empty();
    }
    try (ReadTxn txn = reads.pin(request)) {
      txn.setLimit(AccessControl.INLINE_READ_LIMIT);
      RangeResponse response =
          toResponse(headers.at(txn.currentRevision()), txn.range(query, request.getRevision()));
      int bytes = response.getSerializedSize();
      return bytes <= AccessControl.INLINE_READ_LIMIT.bytes() && connection.canAllocate(bytes)
          ? Optional.of(response)
          : Optional.empty();
    } catch (ReadLimit.ExceededException e) {
      return Optional.empty();
    }
  }

  private SizedResponse<ResponsePayload<RangeResponse>> computeSize(
      PinnedRead read, RangeRequest request) {
    SizedRange range =
        read.size(read.txn().at(request.getRevision()), RangeConverter.toQuery(request));
    ResponseHeader header = headers.at(read.txn().currentRevision());
    return new SizedResponse<>(
        range.size(),
        () ->
            new ResponsePayload.Encoded<>(
                new LargeResponse(toSegments(header, range.response().get()))));
  }

  static RangeResponse toResponse(ResponseHeader header, RangeResult result) {
    return RangeConverter.toResponse(result).setHeader(header).build();
  }

  /// Returns the segments of an encoded `RangeResponse`, in field order.
  static List<Segment> toSegments(ResponseHeader header, RangeBody response) {
    ByteString prefix = RangeResponse.newBuilder().setHeader(header).build().toByteString();
    ByteString suffix =
        RangeResponse.newBuilder()
            .setMore(response.more())
            .setCount(response.count())
            .build()
            .toByteString();
    return List.of(new Segment.Fixed(prefix), response.kvs(), new Segment.Fixed(suffix));
  }
}
