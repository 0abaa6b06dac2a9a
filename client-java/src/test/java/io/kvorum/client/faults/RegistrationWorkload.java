package io.kvorum.client.faults;

import static org.awaitility.Awaitility.await;

import io.kvorum.client.KeyValue;
import io.kvorum.client.KvorumClient;
import io.kvorum.client.Registration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/// Checks that a registered key ends up with the value of its last update, even if that update
/// timed out, and that it does not outlive its registration.
final class RegistrationWorkload implements Workload {
  static final String PREFIX = "registered/";

  private record Registered(String key, Registration<String> handle, AtomicLong lastValue) {}

  private final AtomicLong acknowledged = new AtomicLong();
  private final List<Registered> registrations = new ArrayList<>();

  @Override
  public List<Worker> workers(KvorumClient client) {
    String key = PREFIX + registrations.size();
    Registration<String> handle =
        await()
            .atMost(Duration.ofMinutes(2))
            .ignoreExceptions()
            .until(() -> client.register(key, "0", Duration.ofSeconds(3)), result -> true);
    AtomicLong lastValue = new AtomicLong();
    registrations.add(new Registered(key, handle, lastValue));
    return List.of(random -> {
      handle.update(Long.toString(lastValue.incrementAndGet()));
      acknowledged.incrementAndGet();
      Thread.sleep(random.nextInt(500));
    });
  }

  @Override
  public long progress() {
    return acknowledged.get();
  }

  @Override
  public String verify(KvorumClient client) {
    for (Registered registered : registrations) {
      await("the last value of " + registered.key())
          .atMost(Duration.ofMinutes(2))
          .until(
              () -> client.get(registered.key()).map(KeyValue::value).orElse(""),
              registered.lastValue().toString()::equals);
      registered.handle().close();
    }
    await("no registered keys")
        .atMost(Duration.ofMinutes(2))
        .until(() -> client.countPrefix(PREFIX) == 0);
    return "registrations: %s updates".formatted(acknowledged);
  }
}
