package com.example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.kvorum.client.Cache;
import io.kvorum.client.ClientException;
import io.kvorum.client.KvorumClient;
import io.kvorum.client.Permit;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the shaded client on Java 17, against [Servers] on a newer JVM.
class ClientTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private static Process servers;
  private static Path socket;
  private static String plaintextEndpoint;
  private static String tlsEndpoint;
  private static Path caCertificate;

  @BeforeAll
  static void startServers(@TempDir Path directory) throws IOException {
    assertEquals(17, Runtime.version().feature(), "set jdk17.home");
    socket = directory.resolve("socket");
    servers =
        new ProcessBuilder(
                System.getProperty("server.java"),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Servers.class.getName(),
                socket.toString())
            .redirectError(Path.of("target", "servers.log").toFile())
            .start();
    BufferedReader output = servers.inputReader();
    plaintextEndpoint = output.readLine();
    assertNotNull(plaintextEndpoint, "see target/servers.log");
    tlsEndpoint = output.readLine();
    caCertificate = Path.of(output.readLine());
  }

  @AfterAll
  static void stopServers() throws Exception {
    try {
      servers.getOutputStream().close();
      servers.waitFor(1, TimeUnit.MINUTES);
    } finally {
      servers.destroyForcibly();
    }
  }

  @Test
  void lockHolder_fencedUpdate_reachesACache() throws Exception {
    try (KvorumClient client = KvorumClient.builder(plaintextEndpoint).timeout(TIMEOUT).build();
        Permit permit = client.tryLock("lock", TIMEOUT).orElseThrow()) {
      client.fencedBy(permit).update("colors/leaf", absent -> "green");

      try (Cache<String, String> cache = client.cachePrefix("colors/")) {
        cache.awaitSynced(TIMEOUT);
        assertEquals("green", cache.get("colors/leaf").orElseThrow().value());
      }
    }
  }

  @Test
  void tlsEndpoint_putAndGet_returnsTheValue() {
    try (KvorumClient client =
        KvorumClient.builder(tlsEndpoint)
            .trustedCertificates(caCertificate)
            .timeout(TIMEOUT)
            .build()) {
      client.put("transport", "tls");

      assertEquals("tls", client.get("transport").orElseThrow().value());
    }
  }

  @Test
  void unixEndpoint_putAndGet_returnsTheValue() {
    try (KvorumClient client = KvorumClient.builder("unix://" + socket).timeout(TIMEOUT).build()) {
      client.put("transport", "unix");

      assertEquals("unix", client.get("transport").orElseThrow().value());
    }
  }

  @Test
  void serverError_get_throwsWithItsReason() {
    try (KvorumClient client = KvorumClient.builder(plaintextEndpoint).timeout(TIMEOUT).build()) {
      ClientException error =
          assertThrows(ClientException.class, () -> client.atRevision(1_000_000).get("key"));

      assertTrue(error.getMessage().contains("future revision"), error.getMessage());
    }
  }

  @Test
  void classPath_always_containsNoUnrelocatedLibrary() throws IOException {
    String file = KvorumClient.class.getProtectionDomain().getCodeSource().getLocation().getPath();
    try (JarFile jar = new JarFile(file)) {
      List<String> others =
          jar.stream()
              .filter(entry -> !entry.isDirectory())
              .map(JarEntry::getName)
              .filter(name -> !name.matches("(META-INF/services/)?io.kvorum.client.*"))
              .filter(name -> !name.matches("META-INF/(maven/.*|[^/]+)|module-info.class"))
              .toList();

      assertEquals(List.of(), others);
    }
    for (String resource :
        List.of(
            "io/kvorum/client/core/RpcClient.class",
            "io/grpc/Status.class",
            "io/netty/util/Version.class",
            "com/google/protobuf/ByteString.class",
            "org/jspecify/annotations/Nullable.class",
            "io/micrometer/core/instrument/Meter.class")) {
      assertNull(ClassLoader.getSystemResource(resource));
    }
  }
}
