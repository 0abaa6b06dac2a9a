package com.example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.example.gateway.Gateway;
import io.kvorum.embedded.EmbeddedException;
import io.kvorum.embedded.TestCluster;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.junit.jupiter.api.Test;

class PlainTest {
  private static final URL API_JAR =
      TestCluster.class.getProtectionDomain().getCodeSource().getLocation();

  @Test
  void java21_putAndGet_succeedsQuietly() throws Exception {
    assertEquals(21, Runtime.version().feature(), "set jdk21.home");
    PrintStream standardError = System.err;
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    System.setErr(new PrintStream(output));

    try (TestCluster kvorum = TestCluster.start()) {
      assertEquals("hello", Gateway.putAndGet(kvorum.endpoints().getFirst(), "hello"));
      assertFalse(kvorum.members().getFirst().recentLogs().isEmpty());
    } finally {
      System.setErr(standardError);
    }

    assertEquals("", output.toString());
  }

  @Test
  void classPath_always_containsOnlyTheApi() throws Exception {
    try (JarFile jar = new JarFile(API_JAR.getPath())) {
      List<String> others =
          jar.stream()
              .map(JarEntry::getName)
              .filter(name -> name.endsWith(".class") || name.startsWith("META-INF/services/"))
              .filter(name -> !name.matches("io/kvorum/embedded/[^/]+"))
              .toList();

      assertEquals(List.of(), others);
    }
    for (String resource :
        List.of(
            "io/kvorum/server/KvorumServer.class",
            "org/slf4j/Logger.class",
            "io/grpc/Status.class",
            "librocksdbjni-linux64.so",
            "META-INF/kvorum/native/librocksdbjni-win64.dll")) {
      assertNull(ClassLoader.getSystemResource(resource));
    }
  }

  @Test
  void allNativesExcluded_builder_namesTheMissingArtifact() throws Exception {
    try (URLClassLoader withoutNatives =
        new URLClassLoader(new URL[] {API_JAR}, ClassLoader.getPlatformClassLoader())) {
      Class<?> kvorum = withoutNatives.loadClass(TestCluster.class.getName());

      Throwable error =
          assertThrows(Exception.class, () -> kvorum.getMethod("builder").invoke(null)).getCause();

      assertEquals(EmbeddedException.class.getName(), error.getClass().getName());
      assertTrue(
          error.getMessage().contains("kvorum-embedded-natives with the classifier linux-"),
          error.getMessage());
    }
  }
}
