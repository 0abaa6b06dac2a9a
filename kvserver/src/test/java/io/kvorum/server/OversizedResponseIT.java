package io.kvorum.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.mvcc.KeyValue;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests a unary response that exceeds the entire memory budget for large responses.
@Tag("slow")
class OversizedResponseIT {
  private static final int BUDGET_BYTES = 16 << 20;
  private static final int VALUE_BYTES = 1_000_000;
  private static final int KEYS = 24;

  /// If a canceled call leaked its thread or its half of the budget, this many calls would exhaust
  /// them.
  private static final int CANCELED_CALLS = 10;

  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);
  private static final RangeRequest ALL_KEYS =
      RangeRequest.newBuilder().setKey(ZERO).setRangeEnd(ZERO).build();

  @TempDir private Path directory;

  @ParameterizedTest
  @EnumSource
  @Tag("full")
  void responseLargerThanBudget_isSentInFull(ApiProtocol protocol) throws Exception {
    try (RunningMember runningMember = startMember()) {
      List<ByteString> values = fill(runningMember.channel());

      RangeResponse response = client(runningMember.channel(protocol)).range(ALL_KEYS);

      assertThat(response.getSerializedSize()).isGreaterThan(BUDGET_BYTES);
      assertThat(response.getCount()).isEqualTo(KEYS);
      assertThat(response.getKvsList()).extracting(KeyValue::getValue).isEqualTo(values);
    }
  }

  @Test
  void manyClientsCancelWhileReceiving_nextClientGetsItsResponse() throws Exception {
    try (RunningMember runningMember = startMember()) {
      List<ByteString> values = fill(runningMember.channel());
      for (int i = 0; i < CANCELED_CALLS; i++) {
        CompletableFuture<Void> headersReceived = new CompletableFuture<>();
        ClientCall<RangeRequest, RangeResponse> call =
            runningMember.channel().newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT);
        call.start(
            new ClientCall.Listener<>() {
              @Override
              public void onHeaders(Metadata headers) {
                headersReceived.complete(null);
              }

              @Override
              public void onClose(Status status, Metadata trailers) {
                headersReceived.completeExceptionally(status.asException());
              }
            },
            new Metadata());
        call.sendMessage(ALL_KEYS);
        call.halfClose();
        headersReceived.join();
        call.cancel("gone", null);
      }

      RangeResponse response = client(runningMember.channel()).range(ALL_KEYS);

      assertThat(response.getKvsList()).extracting(KeyValue::getValue).isEqualTo(values);
    }
  }

  private RunningMember startMember() throws Exception {
    return new RunningMember(
        directory,
        builder -> builder.set("kvorum-read-memory-bytes", String.valueOf(BUDGET_BYTES)));
  }

  private static KVGrpc.KVBlockingStub client(Channel channel) {
    return KVGrpc.newBlockingStub(channel).withMaxInboundMessageSize(2 * BUDGET_BYTES);
  }

  private static List<ByteString> fill(Channel channel) {
    List<ByteString> values = new ArrayList<>();
    for (int i = 0; i < KEYS; i++) {
      ByteString value = ByteString.copyFrom(new byte[VALUE_BYTES + i]);
      values.add(value);
      var _ =
          client(channel)
              .put(
                  PutRequest.newBuilder()
                      .setKey(ByteString.copyFromUtf8("key-%02d".formatted(i)))
                      .setValue(value)
                      .build());
    }
    return values;
  }
}
