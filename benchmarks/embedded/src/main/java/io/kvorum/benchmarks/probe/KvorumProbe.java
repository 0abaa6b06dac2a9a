package io.kvorum.benchmarks.probe;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.embedded.Kvorum;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URLConnection;
import java.util.Base64;

/// Measures a temporary single-member cluster, with its default settings.
public final class KvorumProbe {
  private static final int RESETS = 10;
  private static final int KEYS = 100;

  private KvorumProbe() {}

  public static void main(String[] args) throws Exception {
    Stopwatch.measureStarts(Kvorum::start);
    try (Kvorum kvorum = Kvorum.start()) {
      for (int test = 1; test <= RESETS; test++) {
        simulateTest(kvorum, test);
        Stopwatch resetting = new Stopwatch();
        kvorum.reset();
        resetting.print("Reset");
      }
    }
  }

  /// Grants a lease, and puts keys, the first of which is attached to it.
  private static void simulateTest(Kvorum kvorum, long lease) throws IOException {
    post(kvorum, "/v3/lease/grant", "{\"ID\":" + lease + ",\"TTL\":60}");
    for (int i = 0; i < KEYS; i++) {
      String key = Base64.getEncoder().encodeToString(("key-" + i).getBytes(UTF_8));
      post(
          kvorum,
          "/v3/kv/put",
          "{\"key\":\"%s\",\"value\":\"%s\",\"lease\":%s}".formatted(key, key, i == 0 ? lease : 0));
    }
  }

  private static void post(Kvorum kvorum, String path, String json) throws IOException {
    URLConnection connection = kvorum.endpoints().getFirst().resolve(path).toURL().openConnection();
    connection.setDoOutput(true);
    try (OutputStream request = connection.getOutputStream()) {
      request.write(json.getBytes(UTF_8));
    }
    try (InputStream response = connection.getInputStream()) { // throws on an error status
      response.transferTo(OutputStream.nullOutputStream());
    }
  }
}
