package io.kvorum.client;

import static io.kvorum.client.RecordingListener.TIMEOUT;
import static io.kvorum.client.RecordingListener.eventually;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.micrometer.ClientMetrics;
import io.kvorum.client.micrometer.ObservationCallListener;
import io.kvorum.embedded.TestCluster;
import io.kvorum.testkit.KvorumTest;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.DoubleSupplier;
import org.junit.jupiter.api.Test;

@KvorumTest
class MonitoringIT {
  @Test
  void gauges_memberStopsAndReturns_followTheClient(TestCluster kvorum) {
    MeterRegistry registry = new SimpleMeterRegistry();
    try (KvorumClient client = KvorumClient.builder(kvorum.endpoints()).timeout(TIMEOUT).build()) {
      new ClientMetrics(client).bindTo(registry);
      assertThat(registry.get("kvorum.client.session").gauge().value()).isZero();
      Cache<String, String> cache = client.cachePrefix("config/");
      cache.awaitSynced(TIMEOUT);
      client.tryLock("lock", TIMEOUT).orElseThrow().close();
      var staleness = registry.find("kvorum.client.cache.staleness").tag("cache", "config/");
      eventually().until(() -> staleness.timeGauge() != null);
      DoubleSupplier seconds = requireNonNull(staleness.timeGauge())::value;
      assertThat(seconds.getAsDouble()).isZero();
      assertThat(registry.get("kvorum.client.session").gauge().value()).isOne();
      assertThat(registry.get("kvorum.client.connected").gauge().value()).isOne();

      kvorum.members().get(0).stop();
      eventually().until(() -> seconds.getAsDouble() > 0);
      eventually().until(() -> registry.get("kvorum.client.connected").gauge().value() == 0);

      kvorum.members().get(0).restart();
      eventually().until(() -> seconds.getAsDouble() == 0);

      cache.close();
      eventually().until(() -> staleness.timeGauge() == null);
    }
  }

  @Test
  void failedCall_insideAnObservation_isItsChildWithTheReason(TestCluster kvorum) {
    ObservationRegistry registry = ObservationRegistry.create();
    List<Observation.Context> stopped = new CopyOnWriteArrayList<>();
    registry
        .observationConfig()
        .observationHandler(
            new ObservationHandler<>() {
              @Override
              public boolean supportsContext(Observation.Context context) {
                return true;
              }

              @Override
              public void onStop(Observation.Context context) {
                stopped.add(context);
              }
            });
    Observation request = Observation.createNotStarted("request", registry);

    try (KvorumClient client =
        KvorumClient.builder(kvorum.endpoints())
            .timeout(TIMEOUT)
            .callListener(new ObservationCallListener(registry))
            .build()) {
      assertThatThrownBy(() -> request.observe(() -> client.atRevision(1L << 60).get("k")))
          .isInstanceOf(ClientException.class);
    }

    Observation.Context call = stopped.get(0);
    assertThat(call.getParentObservation()).isSameAs(request);
    assertThat(call.getContextualName()).isEqualTo("etcdserverpb.KV/Range");
    assertThat(call.toString()).contains("result='FUTURE_REVISION'");
    assertThat(call.getError()).isNotNull();
  }
}
