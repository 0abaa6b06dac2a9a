package io.kvorum.client.faults;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.ClientException;
import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.KvorumClient;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/// Checks that no update is lost or applied twice, and that every reported outcome is true. Each
/// update appends a unique ID to a list that the workers contend for.
final class UpdateWorkload implements Workload {
  private static final int IDS_PER_LIST = 100;

  private final AtomicLong acknowledged = new AtomicLong();
  private final AtomicLong ids = new AtomicLong();
  private final Map<Long, Outcome> outcomes = new ConcurrentHashMap<>();

  @Override
  public List<Worker> workers(KvorumClient client) {
    return List.of(random -> append(client, random.nextBoolean()));
  }

  private void append(KvorumClient client, boolean usesRevision) {
    long id = ids.incrementAndGet();
    try {
      String key = "lists/" + id / IDS_PER_LIST;
      if (!usesRevision) {
        client.update(key, list -> list == null ? "" + id : list + " " + id);
      } else if (!appendIfUnchanged(client, key, id)) {
        outcomes.put(id, Outcome.NOT_APPLIED);
        return;
      }
      outcomes.put(id, Outcome.APPLIED);
      acknowledged.incrementAndGet();
    } catch (ClientException e) {
      outcomes.put(id, e.outcome());
      throw e;
    }
  }

  private static boolean appendIfUnchanged(KvorumClient client, String key, long id) {
    return client
        .get(key)
        .map(list ->
            client.updateIfUnchanged(key, list.value() + " " + id, list.modRevision()).isPresent())
        .orElseGet(() -> client.putIfAbsent(key, "" + id, Duration.ofDays(1)));
  }

  @Override
  public long progress() {
    return acknowledged.get();
  }

  @Override
  public String verify(KvorumClient client) {
    Map<Long, Long> occurrences =
        client.scanPrefix("lists/").stream()
            .flatMap(list -> Arrays.stream(list.value().split(" ", -1)))
            .collect(groupingBy(Long::valueOf, counting()));
    Map<String, Integer> summary = new TreeMap<>();
    outcomes.forEach((id, outcome) -> {
      long count = occurrences.getOrDefault(id, 0L);
      assertThat(count)
          .as("occurrences of update %d, reported as %s", id, outcome)
          .isBetween(
              outcome == Outcome.APPLIED ? 1L : 0L, outcome == Outcome.NOT_APPLIED ? 0L : 1L);
      summary.merge(outcome + (count == 0 ? " and absent" : " and present"), 1, Integer::sum);
    });
    return "updates: " + summary;
  }
}
