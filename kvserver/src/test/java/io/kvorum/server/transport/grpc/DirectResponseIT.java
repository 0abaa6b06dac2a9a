package io.kvorum.server.transport.grpc;

import static io.kvorum.server.RunningMember.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.server.RunningMember;
import io.kvorum.server.ServerHooks;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Pins the behavior of grpc-java that lets a response be written past it.
class DirectResponseIT {
  private static final int KEYS = 20;
  private static final String SENT_BYTES = "etcd_network_client_grpc_sent_bytes_total";

  private final Queue<Channel> connections = new ConcurrentLinkedQueue<>();
  private final List<ByteString> values = new ArrayList<>();
  private RunningMember member;

  /// Holds back grpc-java's frames for a moment, as a thread does that is descheduled while it
  /// schedules their queue.
  private static final class LateQueue extends ChannelOutboundHandlerAdapter {
    private final List<Runnable> frames = new ArrayList<>();

    @Override
    public void write(ChannelHandlerContext context, Object frame, ChannelPromise promise) {
      if (frames.isEmpty()) {
        var _ = context.executor().schedule(() -> release(context), 100, TimeUnit.MILLISECONDS);
      }
      frames.add(() -> {
        var _ = context.write(frame, promise);
      });
    }

    private void release(ChannelHandlerContext context) {
      List<Runnable> due = List.copyOf(frames);
      frames.clear();
      due.forEach(Runnable::run);
      context.flush();
    }
  }

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    ServerHooks hooks =
        new ServerHooks() {
          @Override
          public void onClientChannel(Channel channel) {
            connections.add(channel);
          }
        };
    member =
        new RunningMember(
            directory,
            builder -> builder.hooks(hooks).set("kvorum-read-memory-bytes", "" + (16 << 20)));
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < KEYS; i++) {
      byte[] value = new byte[i % 2 == 0 ? 100 : 1 << 20];
      random.nextBytes(value);
      values.add(ByteString.copyFrom(value));
      var put = PutRequest.newBuilder().setKey(key(i)).setValue(values.getLast()).build();
      var _ = KVGrpc.newBlockingStub(member.channel()).put(put);
    }
  }

  @AfterEach
  void stop() {
    member.close();
  }

  @Test
  void grpcWritesItsFramesLate_responsesOfAllSizes_arriveBetweenHeadersAndTrailers()
      throws Exception {
    connections.forEach(channel -> channel.pipeline().addLast(new LateQueue()));

    List<Future<RangeResponse>> responses = new ArrayList<>();
    for (int count = 1; count <= KEYS; count++) {
      responses.add(firstKeys(count));
    }

    for (int count = 1; count <= KEYS; count++) {
      List<KeyValue> kvs = responses.get(count - 1).get().getKvsList();
      assertThat(kvs.stream().map(KeyValue::getValue).toList().equals(values.subList(0, count)))
          .as("%d keys", count)
          .isTrue();
    }
  }

  @Test
  void responseInPieces_isCountedLikeAnyOther() throws Exception {
    double before = member.metric(SENT_BYTES);

    RangeResponse response = firstKeys(KEYS).get();

    assertThat(member.metric(SENT_BYTES) - before).isEqualTo(response.getSerializedSize());
  }

  private Future<RangeResponse> firstKeys(int count) {
    var kv =
        KVGrpc.newBlockingStub(member.channel())
            .withMaxInboundMessageSize(Integer.MAX_VALUE)
            .withDeadlineAfter(Duration.ofMinutes(1));
    var request = RangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(count)).build();
    return CompletableFuture.supplyAsync(() -> kv.range(request), Thread.ofVirtual()::start);
  }

  private static ByteString key(int number) {
    return bytes("k%02d".formatted(number));
  }
}
