package io.kvorum.archive.provider;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.sun.net.httpserver.HttpServer;
import io.kvorum.archive.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs the S3 client against a server whose responses would exhaust the heap. `BucketArchiveIT`
/// runs it against a real one.
class S3StoreIT {
  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
  private final Map<String, String> properties =
      Map.of(
          "aws.endpointUrl", "http://127.0.0.1:" + server.getAddress().getPort(),
          "aws.region", "us-east-1",
          "aws.accessKeyId", "id",
          "aws.secretAccessKey", "secret",
          "aws.maxAttempts", "1");
  private final S3Store store = new S3Store("bucket", "archive/");

  S3StoreIT() throws IOException {
    properties.forEach(System::setProperty);
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
    properties.keySet().forEach(System::clearProperty);
  }

  @Test
  void fullPageOfTheLongestNames_isListed() throws IOException {
    String key = "archive/" + "%01".repeat(S3Store.MAX_KEY_LENGTH - "archive/".length());
    respondWith(200, listing(object(key).repeat(1_000)));

    assertThat(store.list("", "", ObjectStore.PAGE_SIZE)).hasSize(1_000);
  }

  @Test
  void oversizedListing_fails() {
    respondWith(200, listing(" ".repeat(ResponseSizeLimiter.MAX_BYTES)));

    assertThatIOException().isThrownBy(() -> store.list("", "", ObjectStore.PAGE_SIZE));
  }

  @Test
  void listingWithCountlessTinyElements_fails() {
    respondWith(200, listing("<a/>".repeat(ResponseSizeLimiter.MAX_TAGS)));

    assertThatIOException().isThrownBy(() -> store.list("", "", ObjectStore.PAGE_SIZE));
  }

  @Test
  void oversizedError_isNotParsed() {
    String code = "a".repeat(ResponseSizeLimiter.MAX_BYTES);
    respondWith(403, "<Error><Code>" + code + "</Code></Error>");

    assertThatIOException()
        .isThrownBy(() -> store.open("name"))
        .satisfies(e -> assertThat(String.valueOf(e.getMessage()).length()).isLessThan(1_000));
  }

  /// A server could otherwise fill a listing with a thousand pages of one huge name each.
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void overlongName_failsTheListing(boolean isDirectory) {
    String key = "archive/" + "a".repeat(S3Store.MAX_KEY_LENGTH) + "/";
    respondWith(
        200,
        listing(object(key) + "<CommonPrefixes><Prefix>" + key + "</Prefix></CommonPrefixes>"));

    assertThatIOException()
        .isThrownBy(
            isDirectory ? () -> store.scanDirectories(name -> true) : () -> store.list("", "", 1))
        .withMessageContaining("impossible name");
  }

  @Test
  void object_isNotLimited() throws IOException {
    respondWith(200, "a".repeat(2 * ResponseSizeLimiter.MAX_BYTES));

    try (InputStream object = store.open("name")) {
      assertThat(object.transferTo(OutputStream.nullOutputStream()))
          .isEqualTo(2 * ResponseSizeLimiter.MAX_BYTES);
    }
  }

  private static String listing(String contents) {
    return "<ListBucketResult><EncodingType>url</EncodingType>" + contents + "</ListBucketResult>";
  }

  private static String object(String key) {
    return "<Contents><Key>" + key + "</Key><Size>1</Size></Contents>";
  }

  private void respondWith(int status, String text) {
    byte[] body = text.getBytes(UTF_8);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(status, body.length);
            exchange.getResponseBody().write(body);
          }
        });
  }
}
