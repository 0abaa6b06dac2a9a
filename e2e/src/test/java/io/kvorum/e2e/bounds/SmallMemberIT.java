package io.kvorum.e2e.bounds;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.mvcc.KeyValue;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Asks a member with 512 MiB of memory for responses that etcd returns, and that are large beside
/// its heap.
@Tag("full")
class SmallMemberIT {
  private static final SmallKeys KEYS = new SmallKeys("/registry/pods/namespace/", 200_000);

  private ServerProcess server;
  private ManagedChannel channel;
  private KVGrpc.KVBlockingStub kv;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    server =
        ServerProcess.kvorum(
            directory,
            Map.of("_JAVA_OPTIONS", "-Xmx128m -XX:NewSize=16m"),
            "--kvorum-read-memory-bytes=" + (64 << 20),
            "--kvorum-network-memory-bytes=" + (32 << 20));
    channel = server.newChannel();
    kv = KVGrpc.newBlockingStub(channel).withMaxInboundMessageSize(Integer.MAX_VALUE);
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.close();
  }

  @Test
  void deleteOf60Megabytes_returnsThePreviousValues() {
    SplittableRandom random = new SplittableRandom(1);
    List<ByteString> values = new ArrayList<>();
    for (int i = 0; i < 600; i++) {
      byte[] value = new byte[100_000];
      random.nextBytes(value);
      values.add(ByteString.copyFrom(value));
      var _ = kv.put(PutRequest.newBuilder().setKey(KEYS.key(i)).setValue(values.get(i)).build());
    }
    RangeRequest all = KEYS.from(0, 0);

    List<KeyValue> previous =
        kv.deleteRange(
                DeleteRangeRequest.newBuilder()
                    .setKey(all.getKey())
                    .setRangeEnd(all.getRangeEnd())
                    .setPrevKv(true)
                    .build())
            .getPrevKvsList();

    assertThat(previous.stream().map(KeyValue::getValue).toList().equals(values)).isTrue();
  }

  @Test
  void listOf200000Keys_sortedByRevision_isComplete() throws Exception {
    KEYS.load(channel);

    List<KeyValue> kvs =
        kv.range(
                KEYS.from(0, 0).toBuilder()
                    .setKeysOnly(true)
                    .setSortTarget(RangeRequest.SortTarget.MOD)
                    .setSortOrder(RangeRequest.SortOrder.DESCEND)
                    .build())
            .getKvsList();

    assertThat(kvs.stream().map(KeyValue::getKey).distinct().count()).isEqualTo(KEYS.count());
    assertThat(kvs.stream().map(KeyValue::getModRevision).toList())
        .isSortedAccordingTo(Comparator.reverseOrder());
  }
}
