package io.kvorum.server.kv;

import com.google.protobuf.MessageLite;
import io.grpc.stub.ServerCallStreamObserver;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RangeStreamResponse;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.replica.command.ApplyResult.LateRead;
import io.kvorum.replica.kv.LateFilling;
import io.kvorum.server.rpc.ConfirmedReads;
import io.kvorum.server.rpc.Reply;
import io.kvorum.server.rpc.ResponseHeaders;
import java.util.List;
import java.util.function.Function;
import java.util.function.IntConsumer;

/// Serves reads for [KvService]. Serializable reads run immediately against local state;
/// linearizable reads first wait on [ConfirmedReads].
public final class KvReads {
  private final ConfirmedReads confirmed;
  private final RangeReads ranges;
  private final TxnReads transactions;
  private final LateAnswers lateAnswers;
  private final RangeStreams streams;
  private final IntConsumer meter;

  /// @param meter receives the number of ranges that each read looks up; called by any thread
  public KvReads(
      ConfirmedReads confirmed,
      ResponseHeaders headers,
      LargeReads large,
      RangeStreams streams,
      IntConsumer meter) {
    this.confirmed = confirmed;
    this.ranges = new RangeReads(large, headers);
    this.transactions = new TxnReads(large, headers, meter);
    this.lateAnswers = new LateAnswers(large);
    this.streams = streams;
    this.meter = meter;
  }

  void range(RangeRequest request, Reply<Answer<RangeResponse>> reply) {
    if (request.getSerializable()) {
      rangeNow(request, reply);
    } else {
      confirmed.whenConfirmed(reply, () -> rangeNow(request, reply));
    }
  }

  private void rangeNow(RangeRequest request, Reply<Answer<RangeResponse>> reply) {
    meter.accept(1);
    ranges.answer(request, reply);
  }

  void txn(TxnRequest request, Reply<Answer<TxnResponse>> reply) {
    if (TxnReads.isSerializable(request)) {
      transactions.answer(request, reply);
    } else {
      confirmed.whenConfirmed(reply, () -> transactions.answer(request, reply));
    }
  }

  /// Responds to an applied command whose key-values were deferred. Reads them first, then merges
  /// them into the response with `fill`.
  public <M extends MessageLite> void answerLate(
      List<LateRead> late, Reply<Answer<M>> reply, Function<LateFilling, M> fill) {
    lateAnswers.answer(late, reply, fill);
  }

  void rangeStream(RangeRequest request, ServerCallStreamObserver<RangeStreamResponse> call) {
    RangeStream stream = streams.open(request, call);
    if (request.getSerializable()) {
      start(stream);
    } else {
      confirmed.whenConfirmed(() -> start(stream), stream::fail);
    }
  }

  private void start(RangeStream stream) {
    meter.accept(1);
    stream.start();
  }
}
