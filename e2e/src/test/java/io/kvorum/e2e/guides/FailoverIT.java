package io.kvorum.e2e.guides;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.kvorum.client.core.RpcClient;
import io.kvorum.embedded.Kvorum;
import io.kvorum.testkit.KvorumTest;
import org.junit.jupiter.api.Test;

@KvorumTest(members = 3)
class FailoverIT {
  @Test
  void survivesLeaderCrash(Kvorum kvorum) {
    try (RpcClient client = RpcClient.of(kvorum.endpoints())) {
      client.kv().put("greeting", "hello").join();
      kvorum.leader().crash();
      kvorum.awaitLeader();
      assertEquals(1, client.kv().get("greeting").join().getCount());
    }
  }
}
