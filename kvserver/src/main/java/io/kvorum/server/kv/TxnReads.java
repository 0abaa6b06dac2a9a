package io.kvorum.server.kv;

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
import io.kvorum.replica.kv.ApiRanges;
import io.kvorum.replica.kv.TxnCompares;
import io.kvorum.server.admission.ReadBudget.Size;
import io.kvorum.server.kv.LargeAnswer.Part;
import io.kvorum.server.kv.LargeReads.Sized;
import io.kvorum.server.kv.PinnedRead.RangeAnswer;
import io.kvorum.server.kv.PinnedRead.SizedRange;
import io.kvorum.server.rpc.GrpcErrors;
import io.kvorum.server.rpc.Reply;
import io.kvorum.server.rpc.ResponseHeaders;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;

/// Serves read-only transactions from a pinned snapshot, bypassing the Raft log (spec/api.md §3.2).
final class TxnReads {
  private final LargeReads reads;
  private final ResponseHeaders headers;
  private final IntConsumer meter;

  /// @param meter see [KvReads]
  TxnReads(LargeReads reads, ResponseHeaders headers, IntConsumer meter) {
    this.reads = reads;
    this.headers = headers;
    this.meter = meter;
  }

  /// Returns whether every operation in both branches is a range.
  public static boolean isReadOnly(TxnRequest request) {
    return request.getSuccessList().stream().allMatch(RequestOp::hasRequestRange)
        && request.getFailureList().stream().allMatch(RequestOp::hasRequestRange);
  }

  /// Returns whether all ranges in a read-only transaction are serializable, so that it can be
  /// served from local state. As in etcd, an empty transaction is serializable.
  static boolean isSerializable(TxnRequest request) {
    return request.getSuccessList().stream().allMatch(TxnReads::isSerializable)
        && request.getFailureList().stream().allMatch(TxnReads::isSerializable);
  }

  private static boolean isSerializable(RequestOp operation) {
    return operation.getRequestRange().getSerializable();
  }

  /// Serves a validated read-only request from the latest snapshot. Called on the event loop.
  void answer(TxnRequest request, Reply<Answer<TxnResponse>> reply) {
    reads.answer(request, reply, read -> sized(read, request));
  }

  private Sized<Answer<TxnResponse>> sized(PinnedRead read, TxnRequest request) {
    ReadTxn pinned = read.state();
    boolean succeeded = TxnCompares.holdAt(pinned.at(0), request, read::abortIfGone);
    List<RequestOp> operations = succeeded ? request.getSuccessList() : request.getFailureList();
    meter.accept(operations.size());
    List<SizedRange> ranges = new ArrayList<>(operations.size());
    Size size = Size.ZERO;
    for (RequestOp operation : operations) {
      SizedRange range = sized(read, operation.getRequestRange());
      ranges.add(range);
      size = size.plus(range.size());
    }
    ResponseFields fields =
        new ResponseFields(
            headers.at(pinned.head()),
            ResponseHeader.newBuilder().setRevision(pinned.head()).build(),
            succeeded);
    return new Sized<>(size, () -> new Answer.Large<>(new LargeAnswer(parts(fields, ranges))));
  }

  /// Sizes one range of the transaction. Unlike a standalone range request, it rejects a negative
  /// revision below the compacted revision.
  private static SizedRange sized(PinnedRead read, RangeRequest request) {
    long revision = request.getRevision();
    if (revision < 0 && revision < read.state().compacted()) {
      throw GrpcErrors.COMPACTED.asRuntimeException();
    }
    return read.size(read.state().at(revision), ApiRanges.query(request));
  }

  /// The response fields other than the operation results. Nested response headers contain only the
  /// revision.
  private record ResponseFields(ResponseHeader header, ResponseHeader inner, boolean succeeded) {
    TxnResponse.Builder response() {
      return TxnResponse.newBuilder().setHeader(header).setSucceeded(succeeded);
    }
  }

  private static List<Part> parts(ResponseFields fields, List<SizedRange> ranges) {
    List<Part> parts = new ArrayList<>();
    parts.add(new Part.Fixed(fields.response().build().toByteString()));
    for (SizedRange range : ranges) {
      RangeAnswer answer = range.answer().get();
      List<Part> rangeParts = RangeReads.parts(fields.inner, answer);
      parts.add(new Part.Fixed(operationFrame(rangeParts)));
      parts.addAll(rangeParts);
    }
    return parts;
  }

  /// Returns the tags and lengths of the `ResponseOp` and `RangeResponse` that enclose these
  /// segments.
  private static ByteString operationFrame(List<Part> rangeParts) {
    int range = Math.toIntExact(rangeParts.stream().mapToLong(Part::sizeBytes).sum());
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
      throw new UncheckedIOException("writing to memory failed", e);
    }
    return frame.toByteString();
  }
}
