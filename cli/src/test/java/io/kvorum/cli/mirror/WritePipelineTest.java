package io.kvorum.cli.mirror;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.client.core.KeyRange;
import io.kvorum.client.core.Put;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class WritePipelineTest {
  private static final KeyRange MARKER_KEY = ProgressMarker.key(ByteString.EMPTY);
  private static final long CLUSTER_ID = 0xabc;

  @AutoClose private final FakeCluster destination = new FakeCluster();
  private final RetryingClient client = destination.connect();

  private WritePipeline newPipeline(int maxTxnOps) {
    return new WritePipeline(
        client, MARKER_KEY, ProgressMarker.read(client, MARKER_KEY), CLUSTER_ID, maxTxnOps);
  }

  /// Writes `k=1`, `k=2` and so on, one revision each, and returns that history.
  private List<String> writeRevisions(int count) {
    WritePipeline pipeline = newPipeline(128);
    IntStream.rangeClosed(1, count)
        .forEach(revision -> pipeline.write(List.of(Put.of("k", "" + revision)), revision));
    pipeline.flush();
    return IntStream.rangeClosed(1, count).mapToObj(revision -> "k=" + revision).toList();
  }

  /// Routes the transaction that writes `k=1` through `fault`, once.
  private void injectFault(Function<TxnRequest, TxnResponse> fault) {
    AtomicBoolean injected = new AtomicBoolean();
    destination.server.handle(
        KVGrpc.getTxnMethod(),
        request -> {
          boolean isFirst =
              request.getSuccess(0).getRequestPut().getValue().equals(copyFromUtf8("1"));
          return isFirst && !injected.getAndSet(true)
              ? fault.apply(request)
              : destination.txn(request);
        });
  }

  @Test
  void moreRevisionsThanTheWindow_written_applyInOrderAndAdvanceTheMarker() {
    List<String> expected = writeRevisions(100);

    assertThat(destination.history()).isEqualTo(expected);
    ProgressMarker marker = ProgressMarker.read(client, MARKER_KEY);
    assertThat(marker.sourceRevision()).isEqualTo(100);
    assertThat(marker.clusterId()).isEqualTo(CLUSTER_ID);
  }

  @Test
  void request_lost_isResentBeforeItsSuccessorsApply() {
    injectFault(
        _ -> {
          throw Status.UNKNOWN.asRuntimeException();
        });

    List<String> expected = writeRevisions(5);

    assertThat(destination.history()).isEqualTo(expected);
  }

  @Test
  void response_lost_isNotAppliedTwice() {
    injectFault(
        request -> {
          destination.txn(request);
          throw Status.UNKNOWN.asRuntimeException();
        });

    List<String> expected = writeRevisions(5);

    assertThat(destination.history()).isEqualTo(expected);
  }

  @Test
  void revisionOverTheOperationLimit_written_isSplit() {
    WritePipeline pipeline = newPipeline(3);

    pipeline.write(List.of(Put.of("a", "1"), Put.of("b", "2"), Put.of("c", "3")), 17);
    pipeline.flush();

    assertThat(destination.history()).containsExactly("a=1", "b=2", "c=3");
    assertThat(destination.server.requests(TxnRequest.class))
        .map(TxnRequest::getSuccessCount)
        .containsOnly(3, 2);
  }

  @Test
  void revisionOverTheSizeLimit_written_isSplit() {
    WritePipeline pipeline = newPipeline(128);
    String large = "x".repeat(600_000);

    pipeline.write(List.of(Put.of("a", large), Put.of("b", large)), 17);
    pipeline.flush();

    assertThat(destination.server.requests(TxnRequest.class))
        .map(TxnRequest::getSuccessCount)
        .containsOnly(2);
  }

  @Test
  void pipeline_supersededByAnotherMirror_cannotWrite() {
    WritePipeline stale = newPipeline(128);
    List<String> expected = writeRevisions(1);

    stale.write(List.of(Put.of("k", "stale")), 17);

    assertThatThrownBy(stale::flush).isInstanceOf(ResyncException.class);
    assertThat(destination.history()).isEqualTo(expected);
  }
}
