package io.kvorum.archive.provider;

import static io.kvorum.archive.provider.MockS3.listing;
import static io.kvorum.archive.provider.MockS3.object;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.kvorum.archive.ObjectStore;
import io.kvorum.common.ErrorMessages;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs the S3 client against a server whose responses would exhaust the heap. `BucketArchiveIT`
/// runs it against a real one.
class S3StoreIT {
  private final MockS3 s3 = new MockS3();
  private final S3Store store = s3.newStore();

  S3StoreIT() throws IOException {}

  @AfterEach
  void stop() {
    s3.close();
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
        .satisfies(e -> assertThat(ErrorMessages.of(e)).contains("impossible name"));
  }

  @Test
  void object_isNotLimited() throws IOException {
    respondWith(200, "a".repeat(2 * ResponseSizeLimiter.MAX_BYTES));

    try (InputStream object = store.open("name")) {
      assertThat(object.transferTo(OutputStream.nullOutputStream()))
          .isEqualTo(2 * ResponseSizeLimiter.MAX_BYTES);
    }
  }

  private void respondWith(int status, String body) {
    s3.respond(_ -> new MockS3.Response(status, Map.of(), body));
  }
}
