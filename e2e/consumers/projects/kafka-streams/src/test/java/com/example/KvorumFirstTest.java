package com.example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.example.gateway.Gateway;
import io.kvorum.embedded.TestCluster;
import java.net.URI;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KvorumFirstTest {
  @Test
  void kvorumLoadedFirst_bothStoresAreUsed_neitherBreaks(@TempDir Path directory) throws Exception {
    try (TestCluster kvorum = TestCluster.start()) {
      URI endpoint = kvorum.endpoints().getFirst();
      assertEquals("one", Gateway.putAndGet(endpoint, "one"));
      // After a restart, the member reads its table files.
      kvorum.leader().restart();
      assertEquals("two", Gateway.putAndGet(endpoint, "two"));

      assertEquals("three", StreamsStore.putAndGet(directory, "three"));
      assertEquals("four", Gateway.putAndGet(endpoint, "four"));
    }
  }
}
