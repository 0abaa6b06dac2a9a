package io.kvorum.client.micrometer;

import io.kvorum.client.CallListener;
import io.kvorum.client.ClientException;
import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.SenderContext;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;

/// Makes every call the observation `kvorum.client.calls`, with the same tags as a
/// [MicrometerCallListener]. Its parent is the caller's observation. If the registry has a tracer,
/// the call carries its span to the member.
public final class ObservationCallListener implements CallListener {
  private final ObservationRegistry registry;

  /// Creates a listener.
  public ObservationCallListener(ObservationRegistry registry) {
    this.registry = Objects.requireNonNull(registry, "registry");
  }

  @Override
  public CallListener onStart(String method, BiConsumer<String, String> metadata) {
    Observation observation =
        Observation.createNotStarted("kvorum.client.calls", () -> newContext(metadata), registry)
            .contextualName(method)
            .lowCardinalityKeyValue("method", method)
            .start();
    return (ended, latency, failure) -> {
      failure.ifPresent(reason ->
          observation.error(new ClientException(reason, Outcome.UNKNOWN, reason.name(), null)));
      observation.lowCardinalityKeyValue("result", failure.map(Reason::name).orElse("OK")).stop();
    };
  }

  private static Observation.Context newContext(BiConsumer<String, String> metadata) {
    var context =
        new SenderContext<BiConsumer<String, String>>(
            (carrier, name, value) -> metadata.accept(name, value), Kind.CLIENT);
    context.setCarrier(metadata);
    context.setRemoteServiceName("kvorum");
    return context;
  }

  /// Does nothing, because the listener from [#onStart] ends the observation.
  @Override
  public void onCall(String method, Duration latency, Optional<Reason> failure) {}
}
