package io.kvorum.spring;

import static io.kvorum.spring.Instances.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.KvorumClient;
import io.kvorum.embedded.TestCluster;
import io.kvorum.testkit.KvorumTest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.boot.Banner;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.ReactiveDiscoveryClient;
import org.springframework.cloud.commons.util.UtilAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;

@KvorumTest
class DiscoveryIT {
  private final TestCluster kvorum;
  @AutoClose private final KvorumClient client;
  private final List<ConfigurableApplicationContext> contexts = new ArrayList<>();

  DiscoveryIT(TestCluster kvorum) {
    this.kvorum = kvorum;
    this.client = KvorumClient.builder(kvorum.endpoints()).timeout(Duration.ofMinutes(1)).build();
  }

  @ImportAutoConfiguration({
    KvorumAutoConfiguration.class,
    KvorumDiscoveryAutoConfiguration.class,
    UtilAutoConfiguration.class
  })
  static class Application {}

  @AfterEach
  void stop() {
    contexts.forEach(ConfigurableApplicationContext::close);
  }

  private ConfigurableApplicationContext start(String... properties) {
    var context =
        new SpringApplicationBuilder(Application.class)
            .bannerMode(Banner.Mode.OFF)
            .registerShutdownHook(false)
            .properties(
                "spring.application.name=orders",
                "kvorum.endpoints=" + kvorum.endpoints().getFirst(),
                "kvorum.discovery.enabled=true",
                "kvorum.discovery.host=10.0.0.7",
                "kvorum.discovery.shutdown-delay=0",
                "local.server.port=8080")
            .properties(properties)
            .run();
    contexts.add(context);
    return context;
  }

  private long registered() {
    return client.countPrefix("services/orders/");
  }

  @Test
  void instance_readyRefusingAndClosed_isRegisteredOnlyWhileReady() {
    var context = start("kvorum.discovery.metadata.zone=a/\"b\"");
    eventually(() -> registered() == 1);
    // AddressCodecTest has the same layout, for the gRPC resolver.
    assertThat(client.get("services/orders/10.0.0.7:8080").orElseThrow().value())
        .startsWith("{\"Op\":0,\"Addr\":\"10.0.0.7:8080\",\"Metadata\":{");
    DiscoveryClient discovery = context.getBean(DiscoveryClient.class);
    eventually(() -> discovery.getServices().equals(List.of("orders")));
    assertThat(discovery.getInstances("orders").getFirst().getMetadata())
        .isEqualTo(Map.of("zone", "a/\"b\""));

    AvailabilityChangeEvent.publish(context, ReadinessState.REFUSING_TRAFFIC);
    assertThat(registered()).isZero();
    eventually(() -> discovery.getInstances("orders").isEmpty());

    AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
    eventually(() -> registered() == 1);

    context.stop();
    assertThat(registered()).isZero();
  }

  @Test
  void entriesOfOtherPrograms_listed_skipsOnlyTheMalformedOnes() {
    client.put("services/billing/plain", "billing-1:80\n");
    client.put("services/billing/go", "{\"Op\":0,\"Addr\":\"[::1]:81\",\"Metadata\":null}");
    client.put("services/billing/tls", "{\"Addr\":\"h:82\",\"Metadata\":{\"secure\":true}}");
    client.put("services/billing/broken", "{\"Addr\":");
    client.put("services/billing", "no-id:83");

    var context = start("spring.cloud.service-registry.auto-registration.enabled=false");

    assertThat(context.getBean(ReactiveDiscoveryClient.class).getInstances("billing").toIterable())
        .map(instance -> instance.getUri().toString())
        .containsExactly("http://[::1]:81", "http://billing-1:80", "https://h:82");
    assertThat(registered()).isZero();
  }

  @Test
  void storeIsDown_start_registersOnceItIsBack() {
    kvorum.members().getFirst().stop();
    start("kvorum.timeout=1s", "kvorum.instance-name=a", "kvorum.discovery.host=::1");

    kvorum.members().getFirst().restart();

    eventually(() -> registered() == 1);
    assertThat(client.get("services/orders/a").orElseThrow().value()).contains("[::1]:8080");
  }

  @Test
  void notEnabled_start_changesNothing() {
    var context = start("kvorum.discovery.enabled=false");

    assertThat(context.getBeansOfType(DiscoveryClient.class)).isEmpty();
    assertThat(context.getEnvironment().getProperty("spring.cloud.loadbalancer.cache.enabled"))
        .isNull();
  }
}
