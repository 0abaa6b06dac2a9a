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
import io.kvorum.replica.kv.TxnPath;
import io.kvorum.replica.kv.TxnPath.Step;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.Reply;
import io.kvorum.server.pipeline.ResponseHeaders;
import io.kvorum.server.pipeline.admission.MemoryBudget.Size;
import io.kvorum.server.service.kv.LargeResponse.Segment;
import io.kvorum.server.service.kv.PinnedRead.SizedRange;
import io.kvorum.server.service.kv.ReadExecutor.SizedResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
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

  /// Returns whether the transaction and all nested ones contain only ranges. Unlike etcd, this
  /// keeps nested reads out of the log, where a user without any write permission could occupy the
  /// applier with them.
  static boolean isReadOnly(TxnRequest request) {
    return !TxnPath.containsOperation(
        request, operation -> operation.hasRequestPut() || operation.hasRequestDeleteRange());
  }

  /// Returns whether all ranges in a read-only transaction are serializable, so that it can be
  /// served from local state. As in etcd, an empty transaction is serializable, and one with a
  /// nested transaction is not.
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
    TxnPath path =
        TxnPath.select(request, TxnCompareEvaluator.at(txn.at(0), request, read::throwIfCanceled));
    List<SizedRange> ranges = new ArrayList<>();
    Size size = Size.ZERO;
    for (Step step : path.steps()) {
      if (step instanceof Step.Execute(var operation)) {
        ranges.add(computeSize(read, operation.getRequestRange()));
        size = size.plus(ranges.getLast().size());
      }
    }
    rangeCounter.accept(ranges.size());
    ResponseHeader header = headers.at(txn.currentRevision());
    return new SizedResponse<>(
        size,
        () -> new ResponsePayload.Encoded<>(new LargeResponse(toSegments(header, path, ranges))));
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

  /// Encodes the response. The header of a range has only the revision, and that of a nested
  /// transaction is empty.
  private static List<Segment> toSegments(
      ResponseHeader header, TxnPath path, List<SizedRange> ranges) {
    ResponseHeader rangeHeader =
        ResponseHeader.newBuilder().setRevision(header.getRevision()).build();
    Iterator<SizedRange> nextRange = ranges.iterator();
    Deque<List<Segment>> openResponses = new ArrayDeque<>();
    openResponses.push(startResponse(header, path.succeeded()));
    for (Step step : path.steps()) {
      switch (step) {
        case Step.Execute execute ->
            addOperation(
                ResponseOp.RESPONSE_RANGE_FIELD_NUMBER,
                RangeHandler.toSegments(rangeHeader, nextRange.next().response().get()),
                openResponses.element());
        case Step.Enter(var succeeded) ->
            openResponses.push(startResponse(ResponseHeader.getDefaultInstance(), succeeded));
        case Step.Exit() -> {
          List<Segment> nested = openResponses.pop();
          addOperation(ResponseOp.RESPONSE_TXN_FIELD_NUMBER, nested, openResponses.element());
        }
      }
    }
    return openResponses.pop();
  }

  private static List<Segment> startResponse(ResponseHeader header, boolean succeeded) {
    TxnResponse fields = TxnResponse.newBuilder().setHeader(header).setSucceeded(succeeded).build();
    return new ArrayList<>(List.of(new Segment.Fixed(fields.toByteString())));
  }

  /// Appends a `ResponseOp` to `response`, with the given message in the given field.
  private static void addOperation(int fieldNumber, List<Segment> message, List<Segment> response) {
    response.add(new Segment.Fixed(encodeOperationPrefix(fieldNumber, message)));
    response.addAll(message);
  }

  /// Returns the tags and lengths that enclose a message in a field of a `ResponseOp`.
  private static ByteString encodeOperationPrefix(int fieldNumber, List<Segment> message) {
    int length = Math.toIntExact(message.stream().mapToLong(Segment::sizeBytes).sum());
    int operation =
        CodedOutputStream.computeTagSize(fieldNumber)
            + CodedOutputStream.computeUInt32SizeNoTag(length)
            + length;
    ByteString.Output frame = ByteString.newOutput();
    CodedOutputStream out = CodedOutputStream.newInstance(frame);
    try {
      out.writeTag(TxnResponse.RESPONSES_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(operation);
      out.writeTag(fieldNumber, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(length);
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error writing to a byte array", e);
    }
    return frame.toByteString();
  }
}
