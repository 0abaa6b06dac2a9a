package com.example;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.kvorum.embedded.EmbeddedException;
import io.kvorum.embedded.TestCluster;
import org.junit.jupiter.api.Test;

class OldJavaTest {
  @Test
  void java17_start_namesTheRequiredVersion() {
    String message = assertThrows(EmbeddedException.class, TestCluster::start).getMessage();

    assertTrue(message.contains("requires Java 21 or later, but this is Java 17"), message);
  }
}
