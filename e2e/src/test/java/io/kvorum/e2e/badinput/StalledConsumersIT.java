package io.kvorum.e2e.badinput;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchRequest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests clients that request a lot of data and never read it. They advertise the maximum HTTP/2
/// window, so only the server's own limits protect its memory.
@Tag("full")
class StalledConsumersIT {

  private static final int MIB = 1 << 20;
  private static final int VALUES = 40;
  private static final int READERS_PER_KIND = 40;
  private static final int CANARY_ROUNDS = 50;
  private static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[1]);

  /// The server's total memory allowance: the heap, the budgets for storage, large responses and
  /// the network, and JVM overhead (code, threads, class data). The clients request three times as
  /// much.
  private static final long HEAP_MIB = 512;

  private static final long READ_BUDGET_MIB = 128;
  private static final long BUDGETS_MIB = 256 + READ_BUDGET_MIB + 128;
  private static final long JVM_OVERHEAD_MIB = 150;

  private static final String[] LOW_MEMORY_FLAGS = {
    "--kvorum-read-memory-bytes=" + 16 * MIB, "--kvorum-network-memory-bytes=" + 64 * MIB
  };

  @TempDir private Path directory;

  @Test
  void watchesAndLargeReads_neverRead_doNotAffectOtherClients() throws Exception {
    try (ServerProcess server =
            ServerProcess.kvorum(directory, "--kvorum-read-memory-bytes=" + READ_BUDGET_MIB * MIB);
        TestClient client = TestClient.of(server)) {
      SplittableRandom random = new SplittableRandom(11);
      for (int i = 0; i < VALUES; i++) {
        long _ = client.put("large/" + i, value(random));
      }
      assertThat(largeRange(client).getCount()).isEqualTo(VALUES);
      long before = server.residentBytes() / MIB;
      long filesBefore = server.openFiles();
      List<RawHttp2> readers = new ArrayList<>();
      ByteString last;
      long peak;
      try (CanaryClient canary = CanaryClient.start(server, "ordinary/", CANARY_ROUNDS)) {
        for (int i = 0; i < READERS_PER_KIND; i++) {
          readers.add(call(server, "etcdserverpb.Watch/Watch", watchAllKeys(), false));
          readers.add(call(server, "etcdserverpb.KV/Range", rangeAllKeys().toByteArray(), true));
          readers.add(
              call(server, "etcdserverpb.KV/RangeStream", rangeAllKeys().toByteArray(), true));
        }

        last = value(random);
        peak = 0;
        for (int i = 0; i < 60; i++) {
          last = value(random);
          long _ = client.put("large/" + i % VALUES, last);
          peak = Math.max(peak, server.residentBytes() / MIB);
        }

        canary.finish();
      }
      for (RawHttp2 reader : readers) {
        reader.close();
      }
      System.out.printf("never-reading clients: %d MiB before, %d MiB at most%n", before, peak);
      assertThat(peak).as("MiB").isLessThan(HEAP_MIB + BUDGETS_MIB + JVM_OVERHEAD_MIB);
      assertThat(client.get("large/19").getKvs(0).getValue()).isEqualTo(last);
      assertThat(largeRange(client).getCount()).as("the memory is free again").isEqualTo(VALUES);
      assertThat(server.openFiles()).isLessThan(filesBefore + 20);
    }
  }

  /// The unread responses add up to more than the network memory budget.
  @Test
  void watchesOfLargeValues_neverRead_makeRoomForOthers() throws Exception {
    try (ServerProcess server = ServerProcess.kvorum(directory, LOW_MEMORY_FLAGS);
        TestClient client = TestClient.of(server)) {
      SplittableRandom random = new SplittableRandom(13);
      List<RawHttp2> readers = new ArrayList<>();
      for (int i = 0; i < READERS_PER_KIND; i++) {
        readers.add(call(server, "etcdserverpb.Watch/Watch", watchAllKeys(), false));
      }
      PausableWatch reading = PausableWatch.open(client);
      reading.watch(ALL_KEYS, ALL_KEYS);
      assertThat(reading.next().getCreated()).isTrue();

      long last = 0;
      for (int i = 0; i < VALUES; i++) {
        last = client.put("large", value(random));
      }

      assertThat(reading.revisionsUpTo(last)).isEqualTo(VALUES);
      for (RawHttp2 reader : readers) {
        reader.close();
      }
    }
  }

  private static ByteString value(SplittableRandom random) {
    byte[] bytes = new byte[MIB];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  private static RangeResponse largeRange(TestClient client) {
    return client
        .kv()
        .range(
            RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("large/"))
                .setRangeEnd(ByteString.copyFromUtf8("large0"))
                .build());
  }

  private static RangeRequest rangeAllKeys() {
    return RangeRequest.newBuilder().setKey(ALL_KEYS).setRangeEnd(ALL_KEYS).build();
  }

  private static byte[] watchAllKeys() {
    return WatchRequest.newBuilder()
        .setCreateRequest(
            WatchCreateRequest.newBuilder().setKey(ALL_KEYS).setRangeEnd(ALL_KEYS).setPrevKv(true))
        .build()
        .toByteArray();
  }

  private static RawHttp2 call(
      ServerProcess server, String method, byte[] request, boolean endStream) throws Exception {
    RawHttp2 connection = RawHttp2.connectWithPreface(server.clientPort(), RawHttp2.MAX_WINDOW);
    connection.call(1, method, request, endStream);
    return connection;
  }
}
