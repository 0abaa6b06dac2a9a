package com.example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.kvorum.client.KvorumClient;
import io.kvorum.embedded.TestCluster;
import io.kvorum.testkit.KvorumTest;
import org.junit.jupiter.api.Test;

@KvorumTest(members = 3)
class FailoverTest {
  @Test
  void survivesLeaderCrash(TestCluster kvorum) {
    try (KvorumClient client = KvorumClient.connect(kvorum.endpoints())) {
      client.put("greeting", "hello");
      kvorum.leader().crash();
      kvorum.awaitLeader();
      assertEquals("hello", client.get("greeting").orElseThrow().value());
    }
  }
}
