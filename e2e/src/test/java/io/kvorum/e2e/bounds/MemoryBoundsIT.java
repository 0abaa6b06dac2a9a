package io.kvorum.e2e.bounds;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.RangeStreamResponse;
import io.kvorum.proto.mvcc.KeyValue;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Server memory for large responses must stay bounded no matter how much clients request.
///
/// The data is written once. Each test starts a new server on it, so no test benefits from memory
/// allocated by an earlier one.
@Tag("full")
class MemoryBoundsIT {
  private static final long MIB = 1 << 20;
  private static final long MAX_STREAM_GROWTH_BYTES = 256 * MIB;
  private static final long READ_BUDGET_BYTES = 128 * MIB;
  private static final long SMALL_BUDGET_BYTES = 64 * MIB;
  private static final int LARGE_RESPONSE_VALUES = 500;
  private static final int CLIENTS = 10;
  private static final int VALUES_PER_CLIENT = 60;
  private static final Duration NO_PAUSE = Duration.ZERO;
  private static final Duration SLOW_READER_PAUSE = Duration.ofMillis(5);

  @TempDir static Path directory;

  @BeforeAll
  static void load() throws Exception {
    try (ServerProcess server = ServerProcess.kvorum(directory)) {
      ManagedChannel channel = channel(server);
      LargeValues.load(channel);
      channel.shutdownNow();
      server.terminate();
    }
  }

  @Test
  void oneGibStreamed_fastClient_memoryGrowsByAtMost256Mib() throws Exception {
    assertStreamIsBounded("normal", NO_PAUSE);
  }

  @Test
  void oneGibStreamed_slowClient_memoryGrowsByAtMost256Mib() throws Exception {
    assertStreamIsBounded("slow", SLOW_READER_PAUSE);
  }

  private static void assertStreamIsBounded(String client, Duration pause) throws Exception {
    try (ServerProcess server = ServerProcess.kvorum(directory)) {
      ManagedChannel channel = channel(server);
      try (ResidentMemory memory = ResidentMemory.watch(server)) {
        int correct = stream(channel, pause);

        report("stream, %s client".formatted(client), memory);
        assertThat(correct).isEqualTo(LargeValues.COUNT);
        assertThat(memory.growthBytes()).isLessThanOrEqualTo(MAX_STREAM_GROWTH_BYTES);
      }
      channel.shutdownNow();
    }
  }

  /// Reads all values, pausing after each message, and returns the number that were correct.
  private static int stream(ManagedChannel channel, Duration pause) throws InterruptedException {
    Iterator<RangeStreamResponse> chunks =
        KVGrpc.newBlockingStub(channel).rangeStream(LargeValues.range(0, LargeValues.COUNT));
    int correct = 0;
    while (chunks.hasNext()) {
      for (KeyValue kv : chunks.next().getRangeResponse().getKvsList()) {
        if (LargeValues.matches(kv, correct)) {
          correct++;
        }
      }
      TimeUnit.NANOSECONDS.sleep(pause.toNanos());
    }
    return correct;
  }

  @Test
  void tenConcurrentRangesOf60Mib_memoryGrowsByAtMost256Mib() throws Exception {
    try (ServerProcess server =
        ServerProcess.kvorum(directory, "--kvorum-read-memory-bytes=" + READ_BUDGET_BYTES)) {
      List<ManagedChannel> channels = new ArrayList<>();
      for (int i = 0; i < CLIENTS; i++) {
        channels.add(channel(server));
      }
      try (ResidentMemory memory = ResidentMemory.watch(server)) {
        List<Integer> correct = readConcurrently(channels);

        report("ten ranges of 60 MiB", memory);
        assertThat(correct).hasSize(CLIENTS).containsOnly(VALUES_PER_CLIENT);
        assertThat(memory.growthBytes()).isLessThanOrEqualTo(MAX_STREAM_GROWTH_BYTES);
      }
      channels.forEach(ManagedChannel::shutdownNow);
    }
  }

  @Test
  void rangeLargerThanReadBudget_isSentInChunks() throws Exception {
    try (ServerProcess server =
        ServerProcess.kvorum(directory, "--kvorum-read-memory-bytes=" + SMALL_BUDGET_BYTES)) {
      ManagedChannel channel = channel(server);
      try (ResidentMemory memory = ResidentMemory.watch(server)) {
        int correct = LargeRangeReader.read(channel, 0, LARGE_RESPONSE_VALUES);

        report("a range of %d MiB".formatted(LARGE_RESPONSE_VALUES), memory);
        assertThat(correct).isEqualTo(LARGE_RESPONSE_VALUES);
        assertThat(memory.growthBytes()).isLessThanOrEqualTo(MAX_STREAM_GROWTH_BYTES);
      }
      channel.shutdownNow();
    }
  }

  private static List<Integer> readConcurrently(List<ManagedChannel> channels) throws Exception {
    List<Callable<Integer>> reads = new ArrayList<>();
    for (ManagedChannel channel : channels) {
      int first = reads.size() * (LargeValues.COUNT - VALUES_PER_CLIENT) / CLIENTS;
      reads.add(() -> LargeRangeReader.read(channel, first, VALUES_PER_CLIENT));
    }
    List<Integer> correct = new ArrayList<>();
    try (ExecutorService clients = Executors.newFixedThreadPool(CLIENTS)) {
      for (Future<Integer> read : clients.invokeAll(reads)) {
        correct.add(read.get());
      }
    }
    return correct;
  }

  private static ManagedChannel channel(ServerProcess server) {
    return NettyChannelBuilder.forTarget(server.endpoint())
        .usePlaintext()
        .maxInboundMessageSize(Integer.MAX_VALUE)
        .build();
  }

  private static void report(String label, ResidentMemory memory) {
    System.out.printf(
        "memory, %s: %d MiB before, at most %d MiB more%n",
        label, memory.startBytes() / MIB, memory.growthBytes() / MIB);
  }
}
