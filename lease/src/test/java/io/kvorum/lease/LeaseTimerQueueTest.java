package io.kvorum.lease;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class LeaseTimerQueueTest {
  private final LeaseTimerQueue queue = new LeaseTimerQueue();

  @Test
  void slotRepeatedlyPostponed_heapHasOneEntry() {
    LeaseTimerQueue.Slot slot = slot(7);

    for (long at = 100; at < 5_100; at++) {
      queue.schedule(slot, at);
    }

    assertThat(queue.heapSize()).isEqualTo(1);
    assertThat(queue.pollDue(5_098, 10)).isEmpty();
    assertThat(queue.pollDue(5_099, 10)).containsExactly(slot.lease);
  }

  @Test
  void slotMovedEarlier_firesOnceAtNewDeadline() {
    LeaseTimerQueue.Slot slot = slot(7);
    queue.schedule(slot, 100);

    queue.schedule(slot, 40);

    assertThat(queue.pollDue(50, 10)).containsExactly(slot.lease);
    assertThat(queue.pollDue(200, 10)).isEmpty();
  }

  @Test
  void slotMovedEarlierThenBack_staleEntriesDoNotFireTwice() {
    LeaseTimerQueue.Slot slot = slot(7);
    queue.schedule(slot, 100);
    queue.schedule(slot, 40);
    queue.schedule(slot, 100);

    assertThat(queue.pollDue(60, 10)).isEmpty();
    assertThat(queue.pollDue(100, 10)).containsExactly(slot.lease);
    assertThat(queue.pollDue(500, 10)).isEmpty();
  }

  @Test
  void longLeasesGrantedAndRevoked_heapStaysBounded() {
    for (int i = 1; i <= 10_000; i++) {
      LeaseTimerQueue.Slot slot = slot(i);
      queue.schedule(slot, 1_000_000);
      queue.cancel(slot);
    }

    assertThat(queue.heapSize()).isLessThanOrEqualTo(65);
  }

  private static LeaseTimerQueue.Slot slot(long id) {
    GrantedLease lease = GrantedLease.create(new LeaseId(id), 60, new LeaseGeneration(17));
    return new ActiveLease(lease, 0).expiryTimer;
  }
}
