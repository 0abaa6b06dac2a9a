package com.example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.example.gateway.Gateway;
import io.kvorum.embedded.TestCluster;
import java.net.URI;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StreamsFirstTest {
  @Test
  void streamsLoadedFirst_bothStoresAreUsed_neitherBreaks(@TempDir Path directory)
      throws Exception {
    assertEquals("one", StreamsStore.putAndGet(directory, "one"));

    try (TestCluster kvorum = TestCluster.start()) {
      URI endpoint = kvorum.endpoints().getFirst();
      assertEquals("two", Gateway.putAndGet(endpoint, "two"));
      // After a restart, the member reads its table files.
      kvorum.leader().restart();
      assertEquals("three", Gateway.putAndGet(endpoint, "three"));
      assertEquals("four", StreamsStore.putAndGet(directory, "four"));
    }
  }
}
