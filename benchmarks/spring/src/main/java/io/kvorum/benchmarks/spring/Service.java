package io.kvorum.benchmarks.spring;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.cloud.context.scope.refresh.RefreshScopeRefreshedEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

/// The application that is measured. Only its properties select the store.
@SpringBootApplication
public class Service {
  /// Begins the line that is printed when a new value is in use.
  static final String REFRESHED = "value=";

  public static void main(String[] args) {
    SpringApplication.run(Service.class, args);
  }

  @Bean
  @LoadBalanced
  RestClient.Builder peers() {
    return RestClient.builder();
  }

  @Bean
  ApplicationListener<RefreshScopeRefreshedEvent> report(Setting setting) {
    return _ -> System.out.println(REFRESHED + setting.value());
  }

  @RestController
  @RefreshScope
  static class Setting {
    private final String value;

    Setting(@Value("${setting:0}") String value) {
      this.value = value;
    }

    @GetMapping("/value")
    String value() {
      return value;
    }
  }

  @RestController
  static class Relay {
    private final RestClient peers;

    Relay(RestClient.Builder peers) {
      this.peers = peers.build();
    }

    @GetMapping("/relay")
    String relay() {
      return peers.get().uri("http://service/value").retrieve().requiredBody(String.class);
    }
  }
}
