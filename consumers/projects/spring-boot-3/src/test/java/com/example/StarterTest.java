package com.example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.kvorum.client.KvorumClient;
import io.kvorum.testkit.KvorumTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Configuration;

@SpringBootTest(properties = "kvorum.health-timeout=1m")
@KvorumTest(endpointsProperty = "kvorum.endpoints")
class StarterTest {
  @Autowired private KvorumClient client;
  @Autowired private HealthIndicator kvorumHealthIndicator;

  @Test
  void autoConfiguredClient_putAndGet_returnsTheValue() {
    client.put("greeting", "hello");

    assertEquals("hello", client.get("greeting").orElseThrow().value());
  }

  @Test
  void runningCluster_health_isUp() {
    assertEquals(Status.UP, kvorumHealthIndicator.health().getStatus());
  }

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Application {}
}
