package com.example;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.kvorum.client.KvorumClient;
import io.kvorum.embedded.TestCluster;
import io.kvorum.spring.KvorumConnectionDetails;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

@EnableAutoConfiguration
public class Application {
  @Bean
  TestCluster kvorum() {
    return TestCluster.start();
  }

  @Bean
  Client client(TestCluster kvorum) {
    return Client.builder().endpoints(kvorum.endpoints()).build();
  }

  @Bean
  KvorumConnectionDetails connectionDetails(TestCluster kvorum) {
    return () -> KvorumClient.builder(kvorum.endpoints());
  }

  public static void main(String[] args) throws Exception {
    try (ConfigurableApplicationContext context = SpringApplication.run(Application.class, args)) {
      KV kv = context.getBean(Client.class).getKVClient();
      ByteSequence key = ByteSequence.from("greeting", UTF_8);
      context.getBean(KvorumClient.class).put("greeting", "hello");
      System.out.println("read " + kv.get(key).get().getKvs().getFirst().getValue());
      HealthIndicator health = context.getBean("kvorumHealthIndicator", HealthIndicator.class);
      System.out.println("health " + health.health().getStatus());
    }
  }
}
