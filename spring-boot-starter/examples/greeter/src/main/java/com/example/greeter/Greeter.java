package com.example.greeter;

import io.kvorum.client.KvorumClient;
import io.kvorum.spring.LeaderElection;
import io.kvorum.spring.LeaderOnly;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

@SpringBootApplication
@EnableScheduling
public class Greeter {
  public static void main(String[] args) {
    SpringApplication.run(Greeter.class, args);
  }

  @Bean
  @LoadBalanced
  RestClient.Builder peers() {
    return RestClient.builder();
  }

  @RestController
  @RefreshScope // created again when the configuration changes
  static class Greetings {
    private final String greeting;

    Greetings(
        @Value("${greeting.text:Hello}") String text, @Value("${greeting.marks:1}") int marks) {
      greeting = text + "!".repeat(marks);
    }

    @GetMapping(path = "/greeting", produces = "text/plain")
    String greet() {
      return greeting;
    }
  }

  @RestController
  static class Relay {
    private final RestClient peers;

    Relay(RestClient.Builder builder) {
      peers = builder.baseUrl("http://greeter").build();
    }

    @GetMapping(path = "/relay", produces = "text/plain")
    String askAnyReplica() {
      return peers.get().uri("/greeting").retrieve().requiredBody(String.class);
    }
  }

  @Component
  static class Census {
    private final KvorumClient client;
    private final LeaderElection election;
    private final DiscoveryClient discovery;

    Census(KvorumClient client, LeaderElection election, DiscoveryClient discovery) {
      this.client = client;
      this.election = election;
      this.discovery = discovery;
    }

    @Scheduled(fixedDelay = 1000)
    @LeaderOnly // runs on one replica
    void countReplicas() {
      int replicas = discovery.getInstances("greeter").size();
      client.fencedBy(election.permit()).update("greeter/replicas", _ -> "" + replicas);
    }
  }
}
