package io.kvorum.server.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.Compare;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.StatusRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchProgressRequest;
import io.kvorum.proto.etcd.WatchRequest;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.sdk.trace.ReadableSpan;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// Tests the spans in spec/operations.md §5.16 against those of etcd 3.7.4.
class RequestSpansTest {
  private static final Tracer TRACER =
      SdkTracerProvider.builder()
          .addSpanProcessor(SimpleSpanProcessor.create(SpanExporter.composite()))
          .build()
          .get("test");
  private static final ByteString A = ByteString.copyFromUtf8("a");
  private static final ByteString B = ByteString.copyFromUtf8("b");
  private static final RangeRequest RANGE =
      RangeRequest.newBuilder().setKey(A).setRangeEnd(B).setLimit(5).setCountOnly(true).build();
  private static final PutRequest PUT =
      PutRequest.newBuilder().setKey(B).setValue(A).setLease(1234).build();

  static Stream<Arguments> requests() {
    return Stream.of(
        Arguments.of(
            "KV/Range",
            RANGE,
            "range {count_only=true, keys_only=false, limit=5, range_begin=a, range_end=b, rev=0}"),
        Arguments.of(
            "KV/RangeStream",
            RANGE,
            "range_streaming {count_only=true, limit=5, range_begin=a, range_end=b, rev=0}"),
        Arguments.of("KV/Put", PUT, "put {key=b}"),
        Arguments.of(
            "KV/DeleteRange",
            DeleteRangeRequest.newBuilder().setKey(A).build(),
            "delete_range {range_begin=a, range_end=}"),
        Arguments.of(
            "KV/Txn",
            TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder().setKey(A))
                .addSuccess(RequestOp.newBuilder().setRequestPut(PUT))
                .addSuccess(RequestOp.newBuilder().setRequestRange(RANGE))
                .build(),
            "txn {compare_first_key=a, compare_len=1, failure_len=0, read_only=false,"
                + " success_first_key=b, success_first_lease=1234, success_first_type=put,"
                + " success_len=2}"),
        Arguments.of(
            "KV/Txn",
            TxnRequest.newBuilder()
                .addFailure(RequestOp.newBuilder().setRequestRange(RANGE))
                .build(),
            "txn {compare_first_key=, compare_len=0, failure_len=1, read_only=true,"
                + " success_first_key=, success_first_lease=-1, success_first_type=,"
                + " success_len=0}"),
        Arguments.of(
            "KV/Compact",
            CompactionRequest.newBuilder().setRevision(9).setPhysical(true).build(),
            "compact {is_physical=true, rev=9}"),
        Arguments.of(
            "Lease/LeaseGrant",
            LeaseGrantRequest.newBuilder().setID(3).setTTL(60).build(),
            "lease_grant {id=3, ttl=60}"),
        Arguments.of(
            "Lease/LeaseRevoke",
            LeaseRevokeRequest.newBuilder().setID(3).build(),
            "lease_revoke {id=3}"),
        Arguments.of(
            "Lease/LeaseKeepAlive",
            LeaseKeepAliveRequest.newBuilder().setID(3).build(),
            "lease_renew {id=3}"),
        Arguments.of(
            "Watch/Watch",
            WatchRequest.newBuilder()
                .setCreateRequest(
                    WatchCreateRequest.newBuilder()
                        .setKey(A)
                        .setStartRevision(1)
                        .setProgressNotify(true))
                .build(),
            "watch {fragment=false, key=a, prev_kv=false, progress_notify=true, range_end=,"
                + " start_rev=1}"));
  }

  @ParameterizedTest
  @MethodSource("requests")
  void request_traced_matchesEtcdSpan(String method, MessageLite request, String expected) {
    ReadableSpan span =
        (ReadableSpan)
            RequestSpans.of("etcdserverpb." + method, request, TRACER::spanBuilder)
                .orElseThrow()
                .startSpan();

    Map<String, Object> attributes = new TreeMap<>();
    span.toSpanData().getAttributes().forEach((key, value) -> attributes.put(key.getKey(), value));
    assertThat(span.getName() + " " + attributes).isEqualTo(expected);
  }

  @Test
  void otherRequests_traced_haveOnlyRpcSpan() {
    WatchRequest progress =
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build();

    assertThat(RequestSpans.of("", progress, TRACER::spanBuilder)).isEmpty();
    assertThat(RequestSpans.of("", StatusRequest.getDefaultInstance(), TRACER::spanBuilder))
        .isEmpty();
  }
}
