package io.kvorum.e2e.bounds;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.kvorum.e2e.ServerProcess;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Reads many keys page by page. The cost of a page must depend on its own size and not on the
/// number of keys after it, although the answer contains their number.
///
/// The test measures the page and a comparable read by turns, and compares the medians. So neither
/// the speed of the machine nor its other work matters.
class PageCostIT {
  private static final int PAGE = 500;
  private static final int WARM_UP = 300;
  private static final int PAIRS = 300;
  private static final double MOST = 3;
  private static final SmallKeys MANY = new SmallKeys("many/", 300_000);
  private static final SmallKeys FEW = new SmallKeys("few/", PAGE);

  @TempDir static Path directory;
  private static ServerProcess server;
  private static ManagedChannel channel;

  @BeforeAll
  static void load() throws Exception {
    server = ServerProcess.kvorum(directory);
    channel = server.newChannel();
    MANY.load(channel);
    FEW.load(channel);
  }

  @AfterAll
  static void stop() {
    channel.shutdownNow();
    server.close();
  }

  @Test
  void manyKeys_pageAtTheStart_costsAtMostThreeTimesAsMuchAsItsKeysAlone() {
    assertPageIsCheap("start", 0);
  }

  @Test
  void manyKeys_pageInTheMiddle_costsAtMostThreeTimesAsMuchAsItsKeysAlone() {
    assertPageIsCheap("middle", MANY.count() / 2 + 77);
  }

  @Test
  void manyKeys_pageAtTheEnd_costsAtMostThreeTimesAsMuchAsItsKeysAlone() {
    assertPageIsCheap("end", MANY.count() - PAGE);
  }

  private static void assertPageIsCheap(String where, int first) {
    RangeRequest page = MANY.from(first, PAGE);
    RangeRequest whole = FEW.from(0, 0);
    for (int i = 0; i < WARM_UP; i++) {
      timed(page);
      timed(whole);
    }

    long[] pageNanos = new long[PAIRS];
    long[] wholeNanos = new long[PAIRS];
    for (int i = 0; i < PAIRS; i++) {
      pageNanos[i] = timed(page);
      wholeNanos[i] = timed(whole);
    }
    RangeResponse answer = KVGrpc.newBlockingStub(channel).range(page);

    assertThat(answer.getKvsCount()).isEqualTo(PAGE);
    assertThat(answer.getKvs(0).getKey()).isEqualTo(MANY.key(first));
    assertThat(answer.getKvs(PAGE - 1).getKey()).isEqualTo(MANY.key(first + PAGE - 1));
    assertThat(answer.getCount()).isEqualTo(MANY.count() - first);
    assertThat(answer.getMore()).isEqualTo(first + PAGE < MANY.count());
    double ratio = (double) median(pageNanos) / median(wholeNanos);
    System.out.printf(
        "page of %d at the %s of %d: %d us, range over %d: %d us, ratio %.2f%n",
        PAGE,
        where,
        MANY.count(),
        median(pageNanos) / 1000,
        PAGE,
        median(wholeNanos) / 1000,
        ratio);
    assertThat(ratio).isLessThanOrEqualTo(MOST);
  }

  private static long timed(RangeRequest request) {
    long start = System.nanoTime();
    RangeResponse answer = KVGrpc.newBlockingStub(channel).range(request);
    long nanos = System.nanoTime() - start;
    assertThat(answer.getKvsCount()).isEqualTo(PAGE);
    return nanos;
  }

  private static long median(long[] nanos) {
    long[] sorted = nanos.clone();
    Arrays.sort(sorted);
    return sorted[sorted.length / 2];
  }
}
