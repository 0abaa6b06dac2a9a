package io.kvorum.client.faults;

import static java.util.Comparator.comparingLong;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.kvorum.client.ClientException;
import io.kvorum.client.DistributedLock;
import io.kvorum.client.KeyValue;
import io.kvorum.client.KvorumClient;
import io.kvorum.client.Leadership;
import io.kvorum.client.Permit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;

/// Checks that leaders and the holders of a polled, reentrant lock follow one another in the order
/// of their tokens, and that a candidate never runs two tasks at once.
///
/// Both contend for the same name, and each writes a key of its own as in [SemaphoreWorkload]. They
/// also keep data under that name.
final class ExclusionWorkload implements Workload {
  static final String NAME = "exclusive";
  private static final String HOLDERS = "exclusive-holders/";
  private static final List<Integer> WAITS_MILLIS = List.of(0, 100, 60_000);

  private final AtomicLong leaderWrites = new AtomicLong();
  private final AtomicLong lockWrites = new AtomicLong();
  private final AtomicInteger overlappingTasks = new AtomicInteger();
  private final List<Leadership> candidates = new ArrayList<>();

  @Override
  public List<Worker> workers(KvorumClient client) {
    AtomicInteger running = new AtomicInteger();
    candidates.add(client.lead(NAME, "", leadership -> serve(client, leadership, running)));
    return List.of(random -> poll(client, random));
  }

  /// Serves a short term, and then yields.
  private void serve(KvorumClient client, Permit leadership, AtomicInteger running)
      throws InterruptedException {
    overlappingTasks.addAndGet(running.getAndIncrement());
    try {
      for (int i = 0; i < 3; i++) {
        write(client, leadership, leaderWrites);
      }
      client.fencedBy(leadership).put(NAME + "/last-run", "");
    } catch (ClientException e) {
      // The next term tries again.
    } finally {
      leadership.close();
      running.decrementAndGet();
    }
  }

  private void poll(KvorumClient client, RandomGenerator random) throws InterruptedException {
    DistributedLock lock = client.getLock(NAME);
    if (lock.tryLock(
        WAITS_MILLIS.get(random.nextInt(WAITS_MILLIS.size())), TimeUnit.MILLISECONDS)) {
      try {
        write(client, lock.permit(), lockWrites);
        lock.lock();
        try {
          write(client, lock.permit(), lockWrites);
        } finally {
          lock.unlock();
        }
      } finally {
        lock.unlock();
      }
    }
  }

  private static void write(KvorumClient client, Permit permit, AtomicLong acknowledged)
      throws InterruptedException {
    String token = Long.toString(permit.fencingToken());
    client.fencedBy(permit).put(HOLDERS + token, token);
    acknowledged.incrementAndGet();
    Thread.sleep(10);
  }

  @Override
  public long progress() {
    return leaderWrites.get();
  }

  @Override
  public String verify(KvorumClient client) {
    assertThat(candidates).noneMatch(candidate -> candidate.done().toCompletableFuture().isDone());
    candidates.forEach(Leadership::close);
    List<KeyValue<String, String>> holders =
        client.scanPrefix(HOLDERS).stream()
            .sorted(comparingLong(kv -> Long.parseLong(kv.value())))
            .toList();
    for (int i = 1; i < holders.size(); i++) {
      assertThat(holders.get(i).createRevision())
          .as("first write with the token %s", holders.get(i).value())
          .isGreaterThan(holders.get(i - 1).modRevision());
    }
    assertThat(overlappingTasks).hasValue(0);
    assertThat(lockWrites).hasPositiveValue();
    await("an empty queue")
        .atMost(Duration.ofMinutes(2))
        .until(() -> client.getLeader(NAME).isEmpty());
    return "exclusion: %d holders in order; %s writes by leaders, %s under the lock"
        .formatted(holders.size(), leaderWrites, lockWrites);
  }
}
