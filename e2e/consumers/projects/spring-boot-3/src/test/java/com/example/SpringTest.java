package com.example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.kvorum.testkit.KvorumTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

@SpringBootTest
@KvorumTest(endpointsProperty = "etcd.endpoints")
class SpringTest {
  @Autowired private Client client;

  @Test
  void clientBean_putAndGet_returnsTheValue() throws Exception {
    ByteSequence key = ByteSequence.from("greeting", UTF_8);
    ByteSequence value = ByteSequence.from("hello", UTF_8);

    client.getKVClient().put(key, value).get();

    assertEquals(value, client.getKVClient().get(key).get().getKvs().getFirst().getValue());
  }

  @Configuration(proxyBeanMethods = false)
  static class ClientConfiguration {
    @Bean
    Client client(@Value("${etcd.endpoints}") String[] endpoints) {
      return Client.builder().endpoints(endpoints).build();
    }
  }
}
