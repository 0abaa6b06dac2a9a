package io.kvorum.server.service.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.replica.kv.RangeConverter;
import io.kvorum.replica.kv.TxnCompareEvaluator;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ResponseHeaders;
import io.kvorum.server.pipeline.admission.ReadBudget.Size;
import io.kvorum.server.service.kv.LargeResponse.Segment;
import io.kvorum.server.service.kv.PinnedRead.RangeBody;
import io.kvorum.server.service.kv.PinnedRead.SizedRange;
import io.kvorum.server.service.kv.ReadExecutor.SizedResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;

/// Serves read-only transactions from a pinned snapshot, bypassing the Raft log (spec/api.md §3.2).
final class ReadOnlyTxnHandler {
  private final ReadExecutor reads;
  private final ResponseHeaders headers;
  private final IntConsumer rangeCounter;

  /// @param rangeCounter see [KvReadHandler]
  ReadOnlyTxnHandler(ReadExecutor reads, ResponseHeaders headers, IntConsumer rangeCounter) {
    this.reads = reads;
    this.headers = headers;
    this.rangeCounter = rangeCounter;
  }

  /// Returns whether every operation in both branches is a range.
  static boolean isReadOnly(TxnRequest request) {
    return request.getSuccessList().stream().allMatch(RequestOp::hasRequestRange)
        && request.getFailureList().stream().allMatch(RequestOp::hasRequestRange);
  }

  /// Returns whether all ranges in a read-only transaction are serializable, so that it can be
  /// served from local state. As in etcd, an empty transaction is serializable.
  static boolean isSerializable(TxnRequest request) {
    return request.getSuccessList().stream().allMatch(ReadOnlyTxnHandler::isSerializable)
        && request.getFailureList().stream().allMatch(ReadOnlyTxnHandler::isSerializable);
  }

  private static boolean isSerializable(RequestOp operation) {
    return operation.getRequestRange().getSerializable();
  }

  /// Serves a validated read-only request from the latest snapshot. Called on the event loop.
  void handle(TxnRequest request, Reply<ResponsePayload<TxnResponse>> reply) {
    reads.submit(request, reply, read -> computeSize(read, request));
  }

  private SizedResponse<ResponsePayload<TxnResponse>> computeSize(
      PinnedRead read, TxnRequest request) {
    ReadTxn txn = read.txn();
    boolean succeeded = TxnCompareEvaluator.evaluateAt(txn.at(0), request, read::throwIfCanceled);
    List<RequestOp> operations = succeeded ? request.getSuccessList() : request.getFailureList();
    rangeCounter.accept(operations.size());
    List<SizedRange> ranges = new ArrayList<>(operations.size());
    Size size = Size.ZERO;
    for (RequestOp operation : operations) {
      SizedRange range = computeSize(read, operation.getRequestRange());
      ranges.add(range);
      size = size.plus(range.size());
    }
    ResponseFields fields =
        new ResponseFields(
            headers.at(txn.currentRevision()),
            ResponseHeader.newBuilder().setRevision(txn.currentRevision()).build(),
            succeeded);
    return new SizedResponse<>(
        size, () -> new ResponsePayload.Encoded<>(new LargeResponse(toSegments(fields, ranges))));
  }

  /// Sizes one range of the transaction. Unlike a standalone range request, it rejects a negative
  /// revision below the compacted revision.
  private static SizedRange computeSize(PinnedRead read, RangeRequest request) {
    long revision = request.getRevision();
    if (revision < 0 && revision < read.txn().compactedRevision()) {
      throw GrpcErrors.COMPACTED.asRuntimeException();
    }
    return read.size(read.txn().at(revision), RangeConverter.toQuery(request));
  }

  /// The response fields other than the operation results. Nested response headers contain only the
  /// revision.
  private record ResponseFields(
      ResponseHeader header, ResponseHeader nestedHeader, boolean succeeded) {
    TxnResponse.Builder toBuilder() {
      return TxnResponse.newBuilder().setHeader(header).setSucceeded(succeeded);
    }
  }

  private static List<Segment> toSegments(ResponseFields fields, List<SizedRange> ranges) {
    List<Segment> segments = new ArrayList<>();
    segments.add(new Segment.Fixed(fields.toBuilder().build().toByteString()));
    for (SizedRange range : ranges) {
      RangeBody response = range.response().get();
      List<Segment> rangeSegments = RangeHandler.toSegments(fields.nestedHeader, response);
      segments.add(new Segment.Fixed(encodeOperationPrefix(rangeSegments)));
      segments.addAll(rangeSegments);
    }
    return segments;
  }

  /// Returns the tags and lengths of the `ResponseOp` and `RangeResponse` that enclose these
  /// segments.
  private static ByteString encodeOperationPrefix(List<Segment> rangeSegments) {
    int range = Math.toIntExact(rangeSegments.stream().mapToLong(Segment::sizeBytes).sum());
    int operation =
        CodedOutputStream.computeTagSize(ResponseOp.RESPONSE_RANGE_FIELD_NUMBER)
            + CodedOutputStream.computeUInt32SizeNoTag(range)
            + range;
    ByteString.Output frame = ByteString.newOutput();
    CodedOutputStream out = CodedOutputStream.newInstance(frame);
    try {
      out.writeTag(TxnResponse.RESPONSES_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(operation);
      out.writeTag(ResponseOp.RESPONSE_RANGE_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(range);
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error writing to a byte array", e);
    }
    return frame.toByteString();
  }
}
