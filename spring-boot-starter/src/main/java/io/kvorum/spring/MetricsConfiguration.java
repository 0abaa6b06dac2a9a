package io.kvorum.spring;

import io.kvorum.client.CallListener;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.KvorumClient;
import io.kvorum.client.micrometer.ClientMetrics;
import io.kvorum.client.micrometer.MicrometerCallListener;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/// Adds metrics if the application has Micrometer. Spring Boot binds them to its registry.
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(MeterBinder.class)
final class MetricsConfiguration {
  @Bean
  @ConditionalOnMissingBean(CallListener.class)
  CallMetrics kvorumCallMetrics() {
    return new CallMetrics();
  }

  @Bean
  MeterBinder kvorumGauges(
      ObjectProvider<KvorumClient> clients,
      ObjectProvider<ConfigWatcher> watchers,
      ObjectProvider<LeaderElection> elections,
      ObjectProvider<InstanceMember> members) {
    return registry -> {
      clients.ifUnique(client -> new ClientMetrics(client).bindTo(registry));
      watchers.ifAvailable(config ->
          Gauge.builder("kvorum.config.rejected", () -> config.rejection().isPresent() ? 1 : 0)
              .description(
                  "Whether the stored configuration is invalid, so that an earlier one is in use")
              .register(registry));
      elections.ifAvailable(election ->
          Gauge.builder("kvorum.election.leader", () -> election.isLeader() ? 1 : 0)
              .description("Whether this instance leads the application's election")
              .register(registry));
      members.ifAvailable(member ->
          Gauge.builder("kvorum.member.running", () -> member.isRunning() ? 1 : 0)
              .description("Whether this instance's embedded member is running")
              .register(registry));
    };
  }

  /// A binder, so that the client does not depend on the registry, which may depend on the client.
  static final class CallMetrics implements CallListener, MeterBinder {
    private final List<CallListener> listeners = new CopyOnWriteArrayList<>();

    @Override
    public void bindTo(MeterRegistry registry) {
      listeners.add(new MicrometerCallListener(registry));
    }

    @Override
    public void onCall(String method, Duration latency, Optional<Reason> failure) {
      listeners.forEach(listener -> listener.onCall(method, latency, failure));
    }
  }
}
