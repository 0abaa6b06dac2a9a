package io.kvorum.replica.integrity;

import static io.kvorum.replica.integrity.CorruptionLatch.SETTLING_TIME;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.membership.MemberId;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class CorruptionLatchTest {
  private static final MemberId A = new MemberId(3);
  private static final MemberId B = new MemberId(5);
  private static final MemberId C = new MemberId(8);
  private static final Duration LONG = Duration.ofHours(1);

  private final Map<MemberId, Duration> uptimes = new HashMap<>(Map.of(A, LONG, B, LONG));
  private final List<MemberId> stopped = new ArrayList<>();

  private CorruptionLatch corrupt(MemberId self) {
    CorruptionLatch latch =
        new CorruptionLatch(
            self,
            () -> Set.of(A, B, C),
            (peer, time) -> uptimes.getOrDefault(peer, Duration.ZERO).compareTo(time) >= 0,
            _ -> stopped.add(self));
    latch.set(new IOException("bad block"));
    return latch;
  }

  @Test
  void voterDown_ticked_keepsRunning() {
    corrupt(A).tick();

    assertThat(stopped).isEmpty();
  }

  @Test
  void twoCorruptMembers_thirdReturns_onlyOneStops() {
    uptimes.put(C, SETTLING_TIME);

    corrupt(A).tick();
    corrupt(B).tick();

    assertThat(stopped).containsExactly(A);
  }

  @Test
  void corruptFileDropped_quorumReturns_keepsRunning() {
    CorruptionLatch latch = corrupt(A);
    latch.clear();

    uptimes.put(C, LONG);
    latch.tick();

    assertThat(stopped).isEmpty();
  }
}
