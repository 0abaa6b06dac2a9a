package com.example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.example.gateway.Gateway;
import io.kvorum.client.KvorumClient;
import io.kvorum.embedded.TestCluster;
import java.lang.module.ModuleDescriptor;
import java.util.List;
import org.junit.jupiter.api.Test;

class ModulePathTest {
  @Test
  void namedModule_putAndGet_returnsTheValue() throws Exception {
    assertEquals("io.kvorum.embedded", TestCluster.class.getModule().getName());

    try (TestCluster kvorum = Application.start()) {
      assertEquals("hello", Gateway.putAndGet(kvorum.endpoints().getFirst(), "hello"));
    }
  }

  @Test
  void clientModule_putAndGetOverTls_returnsTheValue() {
    try (TestCluster kvorum = TestCluster.builder().tls().start()) {
      assertEquals("hello", Application.putAndGet(kvorum, "hello"));
    }
  }

  @Test
  void clientModule_always_exportsOnlyTheApi() {
    ModuleDescriptor module = KvorumClient.class.getModule().getDescriptor();

    assertEquals("io.kvorum.client", module.name());
    assertEquals(
        List.of("io.kvorum.client", "io.kvorum.client.micrometer"),
        module.exports().stream().map(ModuleDescriptor.Exports::source).sorted().toList());
  }

  @Test
  void applicationModule_serverLooksForItsClass_doesNotFindIt() {
    ClassLoader server = TestCluster.builder().getClass().getClassLoader();

    assertThrows(ClassNotFoundException.class, () -> server.loadClass(Gateway.class.getName()));
  }
}
