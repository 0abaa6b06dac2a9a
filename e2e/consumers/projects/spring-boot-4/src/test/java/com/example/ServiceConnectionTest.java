package com.example;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.kvorum.client.KvorumClient;
import io.kvorum.embedded.TestCluster;
import io.kvorum.testcontainers.KvorumContainer;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.testcontainers.service.connection.ServiceConnection;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

class ServiceConnectionTest {
  @Test
  void containerBean_autoConfiguredClient_connectsToIt() {
    try (ConfigurableApplicationContext context = SpringApplication.run(Containers.class)) {
      context.getBean(KvorumClient.class).put("greeting", "hello");

      try (KvorumClient direct =
          KvorumClient.connect(context.getBean(TestCluster.class).endpoints())) {
        assertTrue(direct.get("greeting").isPresent());
      }
    }
  }

  @EnableAutoConfiguration
  static class Containers {
    @Bean
    TestCluster server() {
      return TestCluster.start();
    }

    /// Reports the endpoint of the embedded server, so the test needs no container engine.
    @Bean
    @ServiceConnection
    KvorumContainer container(TestCluster server) {
      return new KvorumContainer() {
        @Override
        public void start() {}

        @Override
        public String endpoint() {
          return server.endpoints().getFirst().getAuthority();
        }
      };
    }
  }
}
