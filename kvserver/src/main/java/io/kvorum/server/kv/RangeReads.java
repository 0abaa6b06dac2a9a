package io.kvorum.server.kv;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.RevisionRefused;
import io.kvorum.mvcc.rocks.ReadLimit;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.replica.kv.ApiRanges;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.ConnectionAccount;
import io.kvorum.server.kv.LargeAnswer.Part;
import io.kvorum.server.kv.LargeReads.Sized;
import io.kvorum.server.kv.PinnedRead.RangeAnswer;
import io.kvorum.server.kv.PinnedRead.SizedRange;
import io.kvorum.server.rpc.AccessControl;
import io.kvorum.server.rpc.GrpcErrors;
import io.kvorum.server.rpc.Reply;
import io.kvorum.server.rpc.ResponseHeaders;
import java.util.List;
import java.util.Optional;

/// Serves unary range reads. Each is first attempted inline on the event loop, because a thread
/// handoff costs more than a short read. If the attempt would hit the disk or scan more than a few
/// rows, it falls back to [LargeReads].
final class RangeReads {
  /// A connection with this many offloaded reads skips the inline attempt, which would likely fail.
  private static final int MAX_PENDING_TASKS = 16;

  private final LargeReads reads;
  private final ResponseHeaders headers;

  RangeReads(LargeReads reads, ResponseHeaders headers) {
    this.reads = reads;
    this.headers = headers;
  }

  /// Serves a validated request from the latest state. Called on the event loop.
  void answer(RangeRequest request, Reply<Answer<RangeResponse>> reply) {
    RangeQuery query = ApiRanges.query(request);
    try {
      Optional<RangeResponse> quick = quick(query, request);
      if (quick.isPresent()) {
        reply.send(new Answer.Whole<>(quick.get()));
        return;
      }
    } catch (RevisionRefused refused) {
      reply.fail(GrpcErrors.statusOf(refused));
      return;
    } catch (StatusRuntimeException refused) {
      reply.fail(refused.getStatus());
      return;
    }
    reads.answer(request, reply, read -> sized(read, request));
  }

  /// Returns the response if the read is short and fits in the client's memory share.
  private Optional<RangeResponse> quick(RangeQuery query, RangeRequest request) {
    ConnectionAccount connection = CallAccount.current().connection();
    if (connection.pendingTasks() >= MAX_PENDING_TASKS) {
      return Optional.empty();
    }
    try (ReadTxn pinned = reads.pin(request)) {
      pinned.limitTo(AccessControl.INLINE);
      RangeResponse response =
          response(headers.at(pinned.head()), pinned.range(query, request.getRevision()));
      int bytes = response.getSerializedSize();
      return bytes <= AccessControl.INLINE.bytes() && connection.admits(bytes)
          ? Optional.of(response)
          : Optional.empty();
    } catch (ReadLimit.Exceeded e) {
      return Optional.empty();
    }
  }

  private Sized<Answer<RangeResponse>> sized(PinnedRead read, RangeRequest request) {
    SizedRange range = read.size(read.state().at(request.getRevision()), ApiRanges.query(request));
    ResponseHeader header = headers.at(read.state().head());
    return new Sized<>(
        range.size(),
        () -> new Answer.Large<>(new LargeAnswer(parts(header, range.answer().get()))));
  }

  static RangeResponse response(ResponseHeader header, RangeResult result) {
    return ApiRanges.answer(result).setHeader(header).build();
  }

  /// Returns the segments of an encoded `RangeResponse`, in field order.
  static List<Part> parts(ResponseHeader header, RangeAnswer answer) {
    ByteString head = RangeResponse.newBuilder().setHeader(header).build().toByteString();
    ByteString tail =
        RangeResponse.newBuilder()
            .setMore(answer.more())
            .setCount(answer.count())
            .build()
            .toByteString();
    return List.of(new Part.Fixed(head), answer.pairs(), new Part.Fixed(tail));
  }
}
