package com.example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.kvorum.client.KvorumClient;
import io.kvorum.testkit.KvorumTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Configuration;

@SpringBootTest
@KvorumTest(endpointsProperty = "kvorum.endpoints")
class StarterTest {
  @Autowired private KvorumClient client;

  @Test
  void autoConfiguredClient_putAndGet_returnsTheValue() {
    client.put("greeting", "hello");

    assertEquals("hello", client.get("greeting").orElseThrow().value());
  }

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Application {}
}
