package com.example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.kvorum.client.KvorumClient;
import io.kvorum.embedded.TestCluster;
import io.kvorum.testkit.KvorumTest;
import org.junit.jupiter.api.Test;

@KvorumTest
class JetcdTest {
  @Test
  void injectedCluster_putAndGet_returnsTheValue(TestCluster kvorum) throws Exception {
    ByteSequence key = ByteSequence.from("greeting", UTF_8);
    ByteSequence value = ByteSequence.from("hello", UTF_8);

    try (Client client = Client.builder().endpoints(kvorum.endpoints()).build()) {
      client.getKVClient().put(key, value).get();

      assertEquals(value, client.getKVClient().get(key).get().getKvs().getFirst().getValue());
    }
  }

  @Test
  void kvorumClientBesideJetcd_put_isReadByJetcd(TestCluster kvorum) throws Exception {
    try (KvorumClient ours = KvorumClient.connect(kvorum.endpoints());
        Client jetcd = Client.builder().endpoints(kvorum.endpoints()).build()) {
      ours.put("color", "green");

      KeyValue read =
          jetcd.getKVClient().get(ByteSequence.from("color", UTF_8)).get().getKvs().getFirst();
      assertEquals("green", read.getValue().toString(UTF_8));
    }
  }
}
