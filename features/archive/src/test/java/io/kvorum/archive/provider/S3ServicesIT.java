package io.kvorum.archive.provider;

import static io.kvorum.archive.provider.MockS3.listing;
import static io.kvorum.archive.provider.MockS3.object;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.kvorum.archive.ObjectStore.Item;
import io.kvorum.archive.provider.MockS3.Request;
import io.kvorum.archive.provider.MockS3.Response;
import io.kvorum.common.ErrorMessages;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Runs the S3 client against the behaviors that real services document.
class S3ServicesIT {
  private static final String COMPLETED =
      "<CompleteMultipartUploadResult><ETag>e</ETag></CompleteMultipartUploadResult>";

  private final MockS3 s3 = new MockS3();
  @TempDir private Path directory;

  S3ServicesIT() throws IOException {}

  @AfterEach
  void stop() {
    s3.close();
  }

  @ParameterizedTest
  @CsvSource({"3sL4kqtJlcpXroDTDmJ, true", "null, false", "'', false"})
  void put_withAVersionId_showsThatTheBucketKeepsVersions(String id, boolean expected)
      throws IOException {
    s3.respond(_ -> Response.ok("").withHeader(id.isEmpty() ? "x-other" : "x-amz-version-id", id));
    S3Store store = s3.newStore();

    store.put("name", file(1));

    assertThat(store.keepsVersions()).isEqualTo(expected);
  }

  @Test
  void bucketInAnotherRegion_isFollowedThere() throws IOException {
    s3.respond(request ->
        isSignedFor("eu-west-1", request)
            ? Response.ok(listing(object("archive/a")))
            : Response.error(301, "PermanentRedirect", "")
                .withHeader("x-amz-bucket-region", "eu-west-1"));

    assertThat(s3.newStore().list("", "", 10)).map(Item::name).containsExactly("a");
  }

  @Test
  void regionNotFoundAtFirst_aRequestFails_isLookedUpAgain() throws IOException {
    System.clearProperty("aws.region");
    s3.respond(request ->
        isSignedFor("us-gov-west-1", request)
            ? Response.ok(listing(""))
            : Response.error(403, "InvalidAccessKeyId", ""));
    S3Store store = s3.newStore();
    assertThatIOException().isThrownBy(() -> store.list("", "", 10));

    s3.set("aws.region", "us-gov-west-1");

    assertThat(store.list("", "", 10)).isEmpty();
  }

  @Test
  void stsDeniesAWebIdentity_theErrorHasItsReason() throws IOException {
    System.clearProperty("aws.accessKeyId");
    s3.set("aws.roleArn", "arn:aws:iam::123456789012:role/archiver");
    s3.set("aws.webIdentityTokenFile", Files.writeString(directory.resolve("jwt"), "t").toString());
    String denial = Response.error(403, "AccessDenied", "Not authorized to assume it").body();
    s3.respond(
        _ -> Response.error(403, "", "").withBody("<ErrorResponse>" + denial + "</ErrorResponse>"));

    assertThatIOException()
        .isThrownBy(() -> s3.newStore().list("", "", 10))
        .withMessageContainingAll("ListObjectsV2", "no credentials", "Not authorized to assume it");
  }

  @Test
  void ssoProfile_withoutALogin_theErrorSaysToLogIn() throws IOException {
    System.clearProperty("aws.accessKeyId");
    String config =
        """
        [default]
        sso_session = work
        sso_account_id = 123456789012
        sso_role_name = archiver
        [sso-session work]
        sso_region = us-east-1
        sso_start_url = https://sso.invalid/start
        """;
    s3.set("aws.configFile", Files.writeString(directory.resolve("config"), config).toString());

    assertThatIOException()
        .isThrownBy(() -> s3.newStore().list("", "", 10))
        .withMessageContaining("run aws sso login");
  }

  @Test
  void completingAnUpload_takesLongerThanTheSocketTimeout_succeeds() throws IOException {
    Duration timeout = Duration.ofSeconds(2);
    respondToUploads(_ ->
        new CompletableFuture<Response>()
            .completeOnTimeout(
                Response.ok(COMPLETED), timeout.toMillis() * 5 / 4, TimeUnit.MILLISECONDS)
            .join());
    Path base = file(17 << 20);

    assertThatCode(() -> s3.newStore(timeout).put("base", base)).doesNotThrowAnyException();
  }

  @ParameterizedTest
  @CsvSource({
    "Access Denied, 'with SSE-KMS, this needs the permission kms:Decrypt'",
    "User: ID is not authorized to perform: kms:GenerateDataKey on it, permission kms:GenerateDataKey"
  })
  void multipartUploadIsDenied_theErrorNamesThePermission(String message, String hint)
      throws IOException {
    respondToUploads(_ -> Response.error(403, "AccessDenied", message + " TOKEN"));
    Path base = file(17 << 20);

    assertThatIOException()
        .isThrownBy(() -> s3.newStore().put("base", base))
        .withMessageContainingAll("CompleteMultipartUpload", "403 AccessDenied", hint)
        .satisfies(e -> assertThat(ErrorMessages.of(e)).doesNotContain("TOKEN"));
  }

  @Test
  void listingOfSeveralPages_sendsStartAfterOnlyForTheFirst() throws IOException {
    String more = "<IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken>";
    s3.respond(request -> {
      if (!request.query().contains("continuation-token=t")) {
        return Response.ok(listing(object("archive/b") + more));
      }
      return request.query().contains("start-after")
          ? Response.error(400, "InvalidArgument", "")
          : Response.ok(listing(object("archive/c") + object("archive/d") + more));
    });

    assertThat(s3.newStore().list("", "a", 2)).map(Item::name).containsExactly("b", "c");
    assertThat(s3.requests.getFirst().query()).contains("start-after=archive/a");
  }

  @ParameterizedTest
  @CsvSource({
    "'', not an S3 listing",
    "<html><body>Sign in</body></html>, not an S3 listing",
    "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>, no continuation token"
  })
  void responseIsNoCompleteListing_failsInsteadOfHidingObjects(String body, String cause) {
    s3.respond(_ -> Response.ok(body));
    S3Store store = s3.newStore();

    assertThatIOException()
        .isThrownBy(() -> store.list("", "", 10))
        .satisfies(e -> assertThat(ErrorMessages.of(e)).contains("ListObjectsV2", cause));
    assertThatIOException()
        .isThrownBy(() -> store.scanDirectories(_ -> true))
        .satisfies(e -> assertThat(ErrorMessages.of(e)).contains("ListObjectsV2", cause));
  }

  /// A page can have any number of objects. It has none if it has covered only delete markers.
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void pagesOfAnySize_oneMayLackItsToken_areListedWholeOrNotAtAll(long seed) throws IOException {
    Random random = new Random(seed);
    int pageCount = 2 + random.nextInt(6);
    int withoutToken = seed % 2 == 0 ? random.nextInt(pageCount - 1) : pageCount;
    List<String> names = new ArrayList<>();
    Queue<String> pages = new ConcurrentLinkedQueue<>();
    for (int page = 0; page < pageCount; page++) {
      boolean hasMore = page < pageCount - 1;
      StringBuilder body = new StringBuilder("<IsTruncated>" + hasMore + "</IsTruncated>");
      if (hasMore && page != withoutToken) {
        body.append("<NextContinuationToken>t" + page + "</NextContinuationToken>");
      }
      for (int count = random.nextInt(3); count > 0; count--) {
        names.add("n" + (100 + names.size()));
        body.append(object("archive/" + names.getLast()));
      }
      pages.add(listing(body.toString()));
    }
    s3.respond(_ -> Response.ok(pages.remove()));

    if (withoutToken < pageCount) {
      assertThatIOException().isThrownBy(() -> s3.newStore().list("", "", 100));
    } else {
      assertThat(s3.newStore().list("", "", 100)).map(Item::name).isEqualTo(names);
    }
  }

  /// The server sends the status before it has assembled the parts.
  @Test
  void completingAnUpload_errorAfterStatus200_failsAndAbortsIt() throws IOException {
    respondToUploads(_ -> Response.error(200, "InternalError", ""));
    Path base = file(17 << 20);

    assertThatIOException()
        .isThrownBy(() -> s3.newStore().put("base", base))
        .withMessageContainingAll("CompleteMultipartUpload", "InternalError");
    assertThat(s3.requests.getLast().method()).isEqualTo("DELETE");
  }

  /// Stores that encrypt objects at rest do this.
  @Test
  void put_eTagIsNotTheMd5_succeeds() throws IOException {
    s3.respond(_ -> Response.ok("").withHeader("ETag", "\"" + "0".repeat(32) + "\""));

    s3.newStore().put("name", file(1));

    assertThat(s3.requests.getFirst().header("Content-MD5")).isEqualTo("k7iFrf4NoInN9jSQT9WfcQ==");
  }

  @Test
  void objectOfAnySize_hasPartsThatEveryServiceAccepts() {
    new Random(1)
        .longs(1_000, 0, 5_000_000_000_000L)
        .flatMap(bytes -> LongStream.of(bytes, bytes >> 8, bytes >> 16))
        .forEach(bytes -> {
          long partBytes = S3Store.partBytes(bytes);
          assertThat(partBytes).isBetween(5L << 20, 5L << 30);
          assertThat(Math.ceilDiv(bytes, partBytes)).isLessThanOrEqualTo(1_000);
        });
  }

  @Test
  void objectInColdStorage_theErrorNamesTheOperationAndTheRemedy() {
    s3.respond(_ -> Response.error(403, "InvalidObjectState", ""));

    assertThatIOException()
        .isThrownBy(() -> s3.newStore().open("name"))
        .withMessageContainingAll("GetObject", "aws s3api restore-object");
  }

  @Test
  void delete_notFound_failsOnlyIfTheBucketIsMissing() throws IOException {
    S3Store store = s3.newStore();
    s3.respond(_ -> Response.error(404, "NoSuchKey", ""));
    store.delete("name");

    s3.respond(_ -> Response.error(404, "NoSuchBucket", ""));

    assertThatIOException()
        .isThrownBy(() -> store.delete("name"))
        .withMessage("DeleteObject on s3://bucket/archive/ failed with 404 NoSuchBucket");
  }

  /// The mock is the proxy, so that the host needs no address.
  @ParameterizedTest
  @CsvSource({"'', http://s3.invalid/bucket", "false, http://bucket.s3.invalid"})
  void customEndpoint_hasPathStyleUnlessThatIsTurnedOff(String setting, String url)
      throws IOException {
    s3.set("aws.endpointUrl", "http://s3.invalid");
    s3.environment.put("AWS_S3_FORCE_PATH_STYLE", setting);
    s3.environment.put("http_proxy", "ann:pass@127.0.0.1:" + s3.port());

    s3.newStore().put("name", file(1));

    assertThat(s3.requests.getFirst().uri()).hasToString(url + "/archive/name");
    assertThat(s3.requests.getFirst().header("Proxy-Authorization"))
        .isEqualTo("Basic YW5uOnBhc3M=");
  }

  private void respondToUploads(Function<Request, Response> completion) {
    s3.respond(request -> {
      if (request.query().equals("uploads")) {
        return Response.ok(
            "<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>");
      }
      return request.method().equals("POST")
          ? completion.apply(request)
          : Response.ok("").withHeader("ETag", "e");
    });
  }

  private static boolean isSignedFor(String region, Request request) {
    return request.header("Authorization").contains("/" + region + "/s3/");
  }

  private Path file(int bytes) throws IOException {
    return Files.write(directory.resolve("file"), new byte[bytes]);
  }
}
