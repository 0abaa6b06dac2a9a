package io.kvorum.server.service.kv;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.MessageLite;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.replica.command.ApplyResult.DeferredRead;
import io.kvorum.replica.kv.DeferredReadMerger;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.admission.MemoryBudget.Size;
import io.kvorum.server.service.kv.PinnedRead.RangeBody;
import io.kvorum.server.service.kv.PinnedRead.SizedRange;
import io.kvorum.server.service.kv.ReadExecutor.SizedResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/// Completes responses to applied commands that return too many key-value pairs to read during
/// apply ([DeferredRead]). [ReadExecutor] reads them afterward, as of the command's revision, and
/// reserves memory for them.
///
/// This can fail if a compaction removes them first or there is not enough memory. The command has
/// taken effect regardless.
final class DeferredReadHandler {
  private final ReadExecutor readExecutor;

  DeferredReadHandler(ReadExecutor readExecutor) {
    this.readExecutor = readExecutor;
  }

  /// Reads the key-values and responds with the message that `merge` builds from them.
  <M extends MessageLite> void respond(
      List<DeferredRead> deferredReads,
      Reply<ResponsePayload<M>> reply,
      Function<DeferredReadMerger, M> merge) {
    reply.markApplied();
    readExecutor.submitAuthorized(reply, read -> computeSize(read, deferredReads, merge));
  }

  private static <M extends MessageLite> SizedResponse<ResponsePayload<M>> computeSize(
      PinnedRead read, List<DeferredRead> deferredReads, Function<DeferredReadMerger, M> merge) {
    Map<Integer, SizedRange> ranges = new HashMap<>();
    Size size = Size.ZERO;
    for (DeferredRead deferred : deferredReads) {
      SizedRange range = read.size(read.txn().before(deferred.end()), deferred.query());
      ranges.put(deferred.operationIndex(), range);
      long messageBytes = range.size().bytes() + range.rows() * PinnedRead.KV_OVERHEAD_BYTES;
      size = size.plus(range.size()).plus(new Size(0, messageBytes));
    }
    return new SizedResponse<>(
        size,
        () ->
            new ResponsePayload.Materialized<>(
                merge.apply(new DeferredReadMerger(toResponses(ranges)))));
  }

  private static Map<Integer, RangeResponse> toResponses(Map<Integer, SizedRange> ranges) {
    Map<Integer, RangeResponse> responses = new HashMap<>();
    ranges.forEach(
        (operation, range) -> responses.put(operation, toMessage(range.response().get())));
    return responses;
  }

  /// Converts the result to a message whose key-values alias the encoded bytes.
  private static RangeResponse toMessage(RangeBody response) {
    LargeResponse bytes =
        new LargeResponse(RangeHandler.toSegments(ResponseHeader.getDefaultInstance(), response));
    try {
      CodedInputStream in = bytes.readPiece(bytes.unreadBytes()).newCodedInput();
      in.enableAliasing(true);
      return RangeResponse.parseFrom(in);
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error reading from a byte array", e);
    }
  }
}
