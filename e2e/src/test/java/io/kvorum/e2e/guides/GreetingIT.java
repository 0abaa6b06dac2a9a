package io.kvorum.e2e.guides;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.kvorum.embedded.TestCluster;
import io.kvorum.testkit.KvorumTest;
import org.junit.jupiter.api.Test;

@KvorumTest
class GreetingIT {
  @Test
  void storesAGreeting(TestCluster kvorum) {
    try (Client client = Client.builder().endpoints(kvorum.endpoints()).build()) {
      ByteSequence key = ByteSequence.from("greeting", UTF_8);
      client.getKVClient().put(key, ByteSequence.from("hello", UTF_8)).join();

      assertEquals(1, client.getKVClient().get(key).join().getCount());
    }
  }
}
