package io.kvorum.examples;

import io.kvorum.client.ClientException;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.DistributedSemaphore;
import io.kvorum.client.KvorumClient;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Five replicas that all want to restart at once, while never more than one is down. Threads stand
/// in for their machines. The argument is a comma-separated list of endpoints.
public class RollingRestart {
  private static final int MAX_DOWN = 1;

  public static void main(String[] args) {
    for (int i = 1; i <= 5; i++) {
      String replica = "replica-" + i;
      new Thread(() -> restart(args[0], replica, RollingRestart::reboot)).start();
    }
  }

  static void restart(String endpoints, String replica, Consumer<String> reboot) {
    // The old process takes a durable permit and exits. An ordinary permit would end with it.
    try (KvorumClient client = KvorumClient.connect(endpoints)) {
      DistributedSemaphore down = client.getSemaphore("restarts", MAX_DOWN);
      while (retry(() -> down.tryAcquireDurable(replica, Duration.ofMinutes(10))).isEmpty()) {
        System.out.println(replica + " is still waiting");
      }
    }

    reboot.accept(replica);

    // The new process releases the permit once it is healthy. If it never is, the rollout stops.
    try (KvorumClient client = KvorumClient.connect(endpoints)) {
      retry(() -> client.getSemaphore("restarts", MAX_DOWN).releaseDurable(replica));
    }
  }

  /// Rides out an outage. Both calls are idempotent, so an unknown outcome needs no special care.
  private static <T> T retry(Supplier<T> call) {
    while (true) {
      try {
        return call.get();
      } catch (ClientException e) {
        if (e.reason() != Reason.UNAVAILABLE && e.reason() != Reason.TIMEOUT) {
          throw e;
        }
        System.err.println("retrying: " + e.getMessage());
      }
    }
  }

  private static void reboot(String replica) {
    System.out.println(replica + " is down");
    LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
    System.out.println(replica + " is up");
  }
}
