package io.kvorum.client.micrometer;

import io.kvorum.client.CallListener;
import io.kvorum.client.ClientException.Reason;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/// Records every call in the timer `kvorum.client.calls`. Its tags are `method`, such as
/// `etcdserverpb.KV/Put`, and `result`, which is `OK` or the name of a [Reason].
///
/// ```java
/// KvorumClient.builder("n1,n2,n3").callListener(new MicrometerCallListener(registry)).build();
/// ```
public final class MicrometerCallListener implements CallListener {
  private final MeterRegistry registry;
  private final Tags tags;
  private final Map<Series, Timer> timers = new ConcurrentHashMap<>();

  private record Series(String method, Optional<Reason> failure) {}

  /// Creates a listener.
  ///
  /// @param tags additional tags, such as to tell the clients of several clusters apart
  public MicrometerCallListener(MeterRegistry registry, Tag... tags) {
    this.registry = Objects.requireNonNull(registry, "registry");
    this.tags = Tags.of(tags);
  }

  @Override
  public void onCall(String method, Duration latency, Optional<Reason> failure) {
    timers.computeIfAbsent(new Series(method, failure), this::register).record(latency);
  }

  private Timer register(Series series) {
    return Timer.builder("kvorum.client.calls")
        .description("The latency of calls to the cluster, including retries")
        .tags(tags)
        .tag("method", series.method())
        .tag("result", series.failure().map(Reason::name).orElse("OK"))
        .register(registry);
  }
}
