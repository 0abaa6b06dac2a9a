package io.kvorum.e2e.nemesis;

import io.kvorum.e2e.cluster.PeerNetwork;
import io.kvorum.e2e.cluster.Route;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Injects faults into the peer network. Healing one heals all, so only one can be active at a
/// time.
final class NetworkFaults {
  private static final int MAX_DELAY_MILLIS = 150;
  private static final int MAX_RESET_INTERVAL_MILLIS = 400;

  private final PeerNetwork network;
  private final int members;
  private final SplittableRandom random;

  NetworkFaults(PeerNetwork network, int members, SplittableRandom random) {
    this.network = network;
    this.members = members;
    this.random = random;
  }

  Fault.Healer isolate(int member) {
    for (int other : others(member)) {
      cutBothWays(new Route(member, other));
    }
    return healer();
  }

  Fault.Healer split() {
    List<Integer> shuffled = shuffled();
    int minority = (members - 1) / 2;
    partition(shuffled.subList(0, minority), shuffled.subList(minority, members));
    return healer();
  }

  Fault.Healer bridge() {
    List<Integer> shuffled = shuffled();
    int half = (members - 1) / 2;
    partition(shuffled.subList(1, 1 + half), shuffled.subList(1 + half, members));
    return healer();
  }

  Fault.Healer oneWay() {
    int member = random.nextInt(members);
    List<Integer> others = others(member);
    switch (random.nextInt(3)) {
      case 0 -> others.forEach(other -> network.block(new Route(member, other)));
      case 1 -> others.forEach(other -> network.block(new Route(other, member)));
      default -> network.block(new Route(others.get(random.nextInt(others.size())), member));
    }
    return healer();
  }

  Fault.Healer slowDown() {
    for (int from = 0; from < members; from++) {
      for (int to : others(from)) {
        Duration delay = Duration.ofMillis(random.nextInt(MAX_DELAY_MILLIS));
        network.delay(new Route(from, to), delay);
      }
    }
    return healer();
  }

  Fault.Healer resetRepeatedly() {
    SplittableRandom pauses = random.split();
    Thread resetting =
        Thread.ofVirtual()
            .name("resets")
            .start(() -> {
              try {
                while (true) {
                  network.resetAll();
                  TimeUnit.MILLISECONDS.sleep(pauses.nextInt(MAX_RESET_INTERVAL_MILLIS));
                }
              } catch (InterruptedException _) {
                Thread.currentThread().interrupt(); // the fault was healed
              }
            });
    return resetting::interrupt;
  }

  /// Heals the fault. Held messages either arrive late or are lost because all connections are
  /// reset first.
  private Fault.Healer healer() {
    boolean isLost = random.nextBoolean();
    return () -> {
      if (isLost) {
        network.resetAll();
      }
      network.heal();
    };
  }

  private void partition(List<Integer> one, List<Integer> other) {
    one.forEach(from -> other.forEach(to -> cutBothWays(new Route(from, to))));
  }

  private void cutBothWays(Route route) {
    network.block(route);
    network.block(route.reverse());
  }

  private List<Integer> others(int member) {
    return IntStream.range(0, members).filter(other -> other != member).boxed().toList();
  }

  private List<Integer> shuffled() {
    List<Integer> all = new ArrayList<>(IntStream.range(0, members).boxed().toList());
    Collections.shuffle(all, new Random(random.nextLong()));
    return all;
  }
}
