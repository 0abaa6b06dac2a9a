package io.kvorum.client.faults;

import io.kvorum.client.ClientException;
import io.kvorum.client.KeyValue;
import io.kvorum.client.KvorumClient;
import io.kvorum.embedded.Fault;
import io.kvorum.embedded.TestCluster;
import io.kvorum.embedded.TestMember;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/// Injects one fault after another, in rounds that contain every kind once.
@SuppressWarnings("try") // a fault is only opened and closed
final class RandomFaults {
  private enum Kind {
    CRASH,
    ISOLATION,
    BLOCKED_CLIENTS,
    RESET_CONNECTIONS,
    LOST_RESPONSE,
    EXPIRED_LEASE,
    COMPACTION
  }

  /// Longer than the clients' timeout and session TTL, so that some faults outlast them.
  private static final int MAX_FAULT_MILLIS = 4000;

  private static final int MAX_PAUSE_MILLIS = 500;

  private final TestCluster kvorum;
  private final KvorumClient client;
  private final Random random;
  private final Map<Kind, Integer> counts = new EnumMap<>(Kind.class);

  RandomFaults(TestCluster kvorum, KvorumClient client, long seed) {
    this.kvorum = kvorum;
    this.client = client;
    this.random = new Random(seed);
  }

  /// Runs whole rounds until `duration` has passed, and leaves the cluster healthy.
  void run(Duration duration, Runnable beforeEachFault) throws InterruptedException {
    long startNanos = System.nanoTime();
    List<Kind> round = new ArrayList<>(List.of(Kind.values()));
    while (System.nanoTime() - startNanos < duration.toNanos()) {
      Collections.shuffle(round, random);
      for (Kind kind : round) {
        Thread.sleep(random.nextInt(MAX_PAUSE_MILLIS));
        beforeEachFault.run();
        inject(kind);
      }
    }
    kvorum.awaitLeader();
  }

  private void inject(Kind kind) throws InterruptedException {
    TestMember leader = kvorum.awaitLeader();
    TestMember anyMember = kvorum.members().get(random.nextInt(kvorum.members().size()));
    TestMember member = random.nextBoolean() ? leader : anyMember;
    switch (kind) {
      case CRASH -> {
        member.crash();
        pauseAndCompact();
        member.restart();
      }
      case ISOLATION -> {
        try (Fault ignored = member.isolate()) {
          pauseAndCompact();
        }
      }
      case BLOCKED_CLIENTS -> {
        try (Fault ignored = member.blockClients()) {
          pauseAndCompact();
          if (random.nextBoolean()) {
            member.resetConnections(); // otherwise, the held requests arrive late
          }
        }
      }
      case RESET_CONNECTIONS -> kvorum.members().forEach(TestMember::resetConnections);
      case LOST_RESPONSE -> {
        for (int i = 0; i < 10; i++) {
          try (Fault ignored = kvorum.loseNextResponse()) {
            Thread.sleep(50);
          }
        }
      }
      case EXPIRED_LEASE -> {
        if (!expireOldestLease()) {
          return;
        }
      }
      case COMPACTION -> kvorum.compact();
    }
    counts.merge(kind, 1, Integer::sum);
  }

  /// Compacts during a fault, so that watches that are cut off lose their history.
  private void pauseAndCompact() throws InterruptedException {
    int millis = random.nextInt(MAX_FAULT_MILLIS);
    for (int i = 0; i < 2; i++) {
      Thread.sleep(millis / 2);
      kvorum.awaitLeader();
      kvorum.compact();
    }
  }

  /// Expires the lease that is closest to the front of a queue, or the oldest registration's, if
  /// there is one.
  private boolean expireOldestLease() {
    List<String> prefixes =
        List.of(
            SemaphoreWorkload.NAME + "/",
            ExclusionWorkload.NAME + "/",
            RegistrationWorkload.PREFIX);
    try {
      kvorum.expireLease(
          client.scanPrefix(prefixes.get(random.nextInt(prefixes.size()))).stream()
              .sorted(Comparator.comparingLong(KeyValue::createRevision))
              .flatMapToLong(key -> key.leaseId().stream())
              .findFirst()
              .orElse(0));
      return true;
    } catch (ClientException | IllegalArgumentException e) {
      return false; // the cluster is still recovering, or there is no such lease
    }
  }

  @Override
  public String toString() {
    return "faults: " + counts;
  }
}
