package io.kvorum.e2e.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LeaseRecordTest {
  private static final long TTL = 1_000;

  private final CommittedHistory committed =
      new CommittedHistory().add(1, List.of(Change.put("a", "1"), Change.put("b", "2")));
  private final LeaseRecord lease = new LeaseRecord(7, TTL, List.of("a", "b"));

  @Test
  void expiresAfterTtl_allKeysTogether_isAllowed() {
    lease.recordRenewal(0).recordRenewal(500).recordAbsent(1_700);
    committed.add(2, List.of(Change.delete("a"), Change.delete("b")));

    assertThat(violations()).isEmpty();
  }

  @Test
  void expiresTooSoonAfterLastKeepAlive_isDetected() {
    lease.recordRenewal(0).recordRenewal(500).recordAbsent(1_400);

    assertThat(violations()).singleElement().asString().contains("expired 100 ns too early");
  }

  @Test
  void revokedBeforeTtl_isAllowed() {
    lease.recordRenewal(0).recordRevocation().recordAbsent(50);

    assertThat(violations()).isEmpty();
  }

  @Test
  void renewedAfterExpiry_isDetected() {
    lease.recordRenewal(0).recordAbsent(1_200).recordRenewal(1_201);

    assertThat(violations()).singleElement().asString().contains("expired 1001 ns too early");
  }

  @Test
  void keysDeletedInTwoRevisions_isDetected() {
    lease.recordRenewal(0).recordAbsent(1_100);
    committed.add(2, List.of(Change.delete("a"))).add(3, List.of(Change.delete("b")));

    assertThat(violations()).singleElement().asString().contains("[2, 3]");
  }

  @Test
  void oneKeyRemains_isDetected() {
    lease.recordRenewal(0).recordAbsent(1_100);
    committed.add(2, List.of(Change.delete("a")));

    assertThat(violations()).singleElement().asString().contains("deleted [a]");
  }

  @Test
  void keyNeverWritten_isIgnored() {
    LeaseRecord third = new LeaseRecord(7, 1_000, List.of("a", "b", "c")).recordRenewal(0);
    committed.add(2, List.of(Change.delete("a"), Change.delete("b")));

    assertThat(third.atomicityViolations(committed)).isEmpty();
  }

  private List<String> violations() {
    return Stream.concat(
            lease.timingViolations().stream(), lease.atomicityViolations(committed).stream())
        .toList();
  }
}
