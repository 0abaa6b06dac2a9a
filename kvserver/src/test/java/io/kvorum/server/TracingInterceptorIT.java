package io.kvorum.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.ServerCalls;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.StatusRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the call traces that a collector receives (spec/operations.md §5.16).
class TracingInterceptorIT {
  private static final String TRACE = "0af7651916cd43dd8448eb211c80319c";
  private static final String PARENT_SPAN = "b7ad6b7169203331";
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  @TempDir private Path directory;

  @Test
  void tracedAndUntracedCalls_samplingRateZero_onlyTracedAreExported() throws Exception {
    try (Collector collector = new Collector()) {
      try (RunningMember member =
          new RunningMember(
              directory,
              builder ->
                  builder
                      .set("enable-distributed-tracing", "true")
                      .set("distributed-tracing-address", collector.address())
                      .set("distributed-tracing-service-name", "shop")
                      .set("distributed-tracing-instance-id", "n1"))) {
        Channel traced =
            ClientInterceptors.intercept(
                member.channel(), MetadataUtils.newAttachHeadersInterceptor(trace()));

        var _ =
            KVGrpc.newBlockingStub(traced)
                .put(PutRequest.newBuilder().setKey(KEY).setValue(KEY).build());
        var _ =
            LeaseGrpc.newBlockingStub(traced)
                .leaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(60).build());
        var _ =
            KVGrpc.newBlockingStub(member.channel())
                .range(RangeRequest.newBuilder().setKey(KEY).build());
      } // spans are flushed on shutdown

      assertThat(collector.spans())
          .containsExactlyInAnyOrder(
              "etcdserverpb.KV/Put " + attributes("etcdserverpb.KV/Put") + " []",
              "put {key=k} [Send raft proposal, Receive raft result]",
              "etcdserverpb.Lease/LeaseGrant "
                  + attributes("etcdserverpb.Lease/LeaseGrant")
                  + " []",
              "lease_grant {id=7, ttl=60} [Send raft proposal, Receive raft result]");
      assertThat(collector.members())
          .isNotEmpty()
          .allMatch(member -> member.contains("service.instance.id=n1, service.name=shop"));
      assertThat(collector.traces()).containsOnly(TRACE);
    }
  }

  @Test
  void collectorHostWithUnderscore_configured_memberStarts() throws Exception {
    try (RunningMember member =
        new RunningMember(
            directory,
            builder ->
                builder
                    .set("enable-distributed-tracing", "true")
                    .set("distributed-tracing-address", "otel_collector:4317"))) {
      RangeRequest request = RangeRequest.newBuilder().setKey(KEY).build();

      assertThat(KVGrpc.newBlockingStub(member.channel()).range(request).getCount()).isZero();
    }
  }

  private static Metadata trace() {
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER),
        "00-" + TRACE + "-" + PARENT_SPAN + "-01");
    return headers;
  }

  private static String attributes(String method) {
    return "{rpc.method="
        + method
        + ", rpc.response.status_code=OK, rpc.system.name=grpc, server.address=127.0.0.1,"
        + " server.port=?}";
  }

  /// A minimal OpenTelemetry collector.
  private static final class Collector implements AutoCloseable {
    /// A message with no fields retains all parsed data as unknown fields.
    private static final MethodDescriptor.Marshaller<StatusRequest> ANY =
        ProtoUtils.marshaller(StatusRequest.getDefaultInstance());

    private static final String SERVICE = "opentelemetry.proto.collector.trace.v1.TraceService";
    private static final MethodDescriptor<StatusRequest, StatusRequest> EXPORT =
        MethodDescriptor.newBuilder(ANY, ANY)
            .setFullMethodName(SERVICE + "/Export")
            .setType(MethodDescriptor.MethodType.UNARY)
            .build();

    private final Queue<ByteString> requests = new ConcurrentLinkedQueue<>();
    private final Server server;

    Collector() throws IOException {
      server =
          NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
              .addService(
                  ServerServiceDefinition.builder(SERVICE)
                      .addMethod(
                          EXPORT,
                          ServerCalls.asyncUnaryCall((request, response) -> {
                            requests.add(request.toByteString());
                            response.onNext(StatusRequest.getDefaultInstance());
                            response.onCompleted();
                          }))
                      .build())
              .build()
              .start();
    }

    String address() {
      return "127.0.0.1:" + server.getPort();
    }

    /// Returns the attributes of the members that have exported spans.
    List<String> members() {
      return batches()
          .flatMap(batch -> repeatedField(batch, 1))
          .map(resource -> attributes(repeatedField(resource, 1)))
          .toList();
    }

    /// Returns the names, attributes and events of all spans.
    List<String> spans() {
      return sent()
          .map(span ->
              stringField(span, 5)
                  + " "
                  + attributes(repeatedField(span, 9))
                  + " "
                  + repeatedField(span, 11).map(event -> stringField(event, 2)).toList())
          .toList();
    }

    /// Returns the traces that the spans belong to.
    List<String> traces() {
      return sent()
          .flatMap(span -> repeatedField(span, 1))
          .map(id -> HexFormat.of().formatHex(id.toByteArray()))
          .toList();
    }

    private Stream<ByteString> batches() {
      return requests.stream().flatMap(request -> repeatedField(request, 1));
    }

    private Stream<ByteString> sent() {
      return batches()
          .flatMap(batch -> repeatedField(batch, 2))
          .flatMap(scope -> repeatedField(scope, 2));
    }

    /// Formats attributes with string or integer values.
    private static String attributes(Stream<ByteString> keyValues) {
      TreeMap<String, String> values = new TreeMap<>();
      for (ByteString pair : keyValues.toList()) {
        UnknownFieldSet value = fields(repeatedField(pair, 2).findFirst().orElseThrow());
        values.put(
            stringField(pair, 1),
            value.hasField(1)
                ? value.getField(1).getLengthDelimitedList().getFirst().toStringUtf8()
                : String.valueOf(value.getField(3).getVarintList().getFirst()));
      }
      values.computeIfPresent("server.port", (_, _) -> "?");
      return values.toString();
    }

    private static String stringField(ByteString message, int field) {
      return repeatedField(message, field).findFirst().orElseThrow().toStringUtf8();
    }

    private static Stream<ByteString> repeatedField(ByteString message, int field) {
      return fields(message).getField(field).getLengthDelimitedList().stream();
    }

    private static UnknownFieldSet fields(ByteString message) {
      try {
        return UnknownFieldSet.parseFrom(message);
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError(e);
      }
    }

    @Override
    public void close() {
      server.shutdownNow();
    }
  }
}
