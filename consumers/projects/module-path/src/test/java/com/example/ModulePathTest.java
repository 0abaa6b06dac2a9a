package com.example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.example.gateway.Gateway;
import io.kvorum.embedded.Kvorum;
import org.junit.jupiter.api.Test;

class ModulePathTest {
  @Test
  void namedModule_putAndGet_returnsTheValue() throws Exception {
    assertEquals("io.kvorum.embedded", Kvorum.class.getModule().getName());

    try (Kvorum kvorum = Application.start()) {
      assertEquals("hello", Gateway.putAndGet(kvorum.endpoints().getFirst(), "hello"));
    }
  }

  @Test
  void applicationModule_serverLooksForItsClass_doesNotFindIt() {
    ClassLoader server = Kvorum.builder().getClass().getClassLoader();

    assertThrows(ClassNotFoundException.class, () -> server.loadClass(Gateway.class.getName()));
  }
}
