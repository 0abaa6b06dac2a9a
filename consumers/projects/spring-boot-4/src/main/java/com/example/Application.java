package com.example;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KV;
import io.kvorum.embedded.Kvorum;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

public class Application {
  @Bean
  Kvorum kvorum() {
    return Kvorum.start();
  }

  @Bean
  Client client(Kvorum kvorum) {
    return Client.builder().endpoints(kvorum.endpoints()).build();
  }

  public static void main(String[] args) throws Exception {
    try (ConfigurableApplicationContext context = SpringApplication.run(Application.class, args)) {
      KV kv = context.getBean(Client.class).getKVClient();
      ByteSequence key = ByteSequence.from("greeting", UTF_8);
      kv.put(key, ByteSequence.from("hello", UTF_8)).get();
      System.out.println("read " + kv.get(key).get().getKvs().getFirst().getValue());
    }
  }
}
