package io.kvorum.e2e.guides;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.kvorum.embedded.TestCluster;
import io.kvorum.testkit.KvorumTest;
import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Test;

@KvorumTest
class EtcdClientsGuideIT {
  @Test
  void jetcd(TestCluster kvorum) throws Exception {
    List<URI> endpoints = kvorum.endpoints();
    try (Client client = Client.builder().endpoints(endpoints).build()) {
      ByteSequence key = ByteSequence.from("greeting", UTF_8);
      client.getKVClient().put(key, ByteSequence.from("hello", UTF_8)).get();
    }
  }
}
