package io.kvorum.client.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.client.ClientException;
import io.kvorum.client.DistributedSemaphore;
import io.kvorum.client.KeyValue;
import io.kvorum.client.KvorumClient;
import io.kvorum.client.Permit;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;

/// Checks that a semaphore never has too many holders whose fencing guard succeeds, and that no key
/// stays in its queue.
///
/// Each holder writes a key of its own several times, fenced by its permit and without asking
/// whether it still holds it. Its guard held from that key's create revision to its mod revision.
final class SemaphoreWorkload implements Workload {
  static final String NAME = "semaphore";
  private static final int PERMITS = 2;
  private static final int MAX_WAIT_MILLIS = 500;

  private final AtomicLong acknowledged = new AtomicLong();
  private final AtomicInteger clients = new AtomicInteger();
  private final AtomicInteger durablePermits = new AtomicInteger();
  private final AtomicInteger expiredWaits = new AtomicInteger();

  @Override
  public List<Worker> workers(KvorumClient client) {
    DistributedSemaphore semaphore = client.getSemaphore(NAME, PERMITS);
    String holder = "holder-" + clients.incrementAndGet();
    return List.of(
        random -> use(client, semaphore.tryAcquire(randomWait(random)), random),
        random -> {
          try {
            Optional<Permit> permit = semaphore.tryAcquireDurable(holder, randomWait(random));
            permit.ifPresent(acquired -> durablePermits.incrementAndGet());
            use(client, permit, random);
          } finally {
            release(semaphore, holder);
          }
        });
  }

  private static Duration randomWait(RandomGenerator random) {
    return Duration.ofMillis(random.nextInt(MAX_WAIT_MILLIS));
  }

  private void use(KvorumClient client, Optional<Permit> acquired, RandomGenerator random)
      throws InterruptedException {
    if (acquired.isEmpty()) {
      expiredWaits.incrementAndGet();
      return;
    }
    try (Permit permit = acquired.get()) {
      for (int writes = random.nextInt(2, 6); writes > 0; writes--) {
        client.fencedBy(permit).put("holders/" + permit.fencingToken(), "");
        acknowledged.incrementAndGet();
        Thread.sleep(random.nextInt(40));
      }
    }
  }

  private static void release(DistributedSemaphore semaphore, String holder) {
    await()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .atMost(Duration.ofMinutes(2))
        .ignoreException(ClientException.class)
        .untilAsserted(() -> semaphore.releaseDurable(holder));
  }

  @Override
  public long progress() {
    return acknowledged.get();
  }

  @Override
  public String verify(KvorumClient client) {
    NavigableMap<Long, Integer> deltas = new TreeMap<>();
    for (KeyValue<String, String> holder : client.scanPrefix("holders/")) {
      deltas.merge(holder.createRevision(), 1, Integer::sum);
      deltas.merge(holder.modRevision() + 1, -1, Integer::sum);
    }
    int holders = 0;
    int maxHolders = 0;
    for (var delta : deltas.entrySet()) {
      holders += delta.getValue();
      maxHolders = Math.max(maxHolders, holders);
      assertThat(holders).as("holders at revision %d", delta.getKey()).isLessThanOrEqualTo(PERMITS);
    }
    await("an empty queue")
        .atMost(Duration.ofMinutes(2))
        .until(() -> client.countPrefix(NAME + "/") == 0);
    return "semaphore: %d holders wrote, at most %d at once; %s durable permits, %s expired waits"
        .formatted(client.countPrefix("holders/"), maxHolders, durablePermits, expiredWaits);
  }
}
