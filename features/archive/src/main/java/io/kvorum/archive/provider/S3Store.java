package io.kvorum.archive.provider;

import static java.util.Objects.requireNonNull;

import io.kvorum.archive.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.EncodingType;
import software.amazon.awssdk.services.s3.model.InvalidObjectStateException;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.ObjectStorageClass;
import software.amazon.awssdk.services.s3.paginators.ListObjectsV2Iterable;
import software.amazon.awssdk.utils.Md5Utils;
import software.amazon.awssdk.utils.io.LengthAwareInputStream;

/// An archive in an S3-compatible bucket. The credentials, the region, and the endpoint come from
/// the SDK's standard sources.
final class S3Store implements ObjectStore {
  /// The part size of a multipart upload. S3 allows 10,000 parts, so this limits an object to about
  /// 156 GiB. A much larger part might not be uploaded within [#CALL_TIMEOUT] on a slow link.
  private static final int PART_BYTES = 16 << 20;

  /// S3 allows keys of 1,024 bytes.
  static final int MAX_KEY_LENGTH = 1_024;

  private static final Duration SOCKET_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration CALL_TIMEOUT = Duration.ofMinutes(5);

  private final String bucket;
  private final String prefix;
  private @Nullable S3Client client; // created on first use, because that can make requests

  /// @param prefix empty, or ending with a slash
  S3Store(String bucket, String prefix) {
    this.bucket = bucket;
    this.prefix = prefix;
  }

  private synchronized S3Client client() {
    if (client == null) {
      client = newClient();
    }
    return client;
  }

  /// Creates a client that also works with S3-compatible servers other than Amazon's. Those rarely
  /// have a DNS name for each bucket, so a custom endpoint gets path-style URLs. They often lack
  /// the newer kinds of checksum too, so those are used only where they are required.
  private static S3Client newClient() {
    Supplier<S3ClientBuilder> builder =
        () ->
            S3Client.builder()
                .httpClientBuilder(
                    UrlConnectionHttpClient.builder()
                        .connectionTimeout(SOCKET_TIMEOUT)
                        .socketTimeout(SOCKET_TIMEOUT))
                .overrideConfiguration(it -> it.addExecutionInterceptor(new ResponseSizeLimiter()))
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
                .serviceConfiguration(
                    it -> it.chunkedEncodingEnabled(false).expectContinueEnabled(false));
    Region region = region();
    S3Client amazon = builder.get().region(region).build();
    if (amazon.serviceClientConfiguration().endpointOverride().isEmpty()) {
      return amazon;
    }
    amazon.close();
    return builder.get().region(region).forcePathStyle(true).build();
  }

  private static Region region() {
    try {
      return new DefaultAwsRegionProviderChain().getRegion();
    } catch (SdkClientException unused) {
      return Region.US_EAST_1;
    }
  }

  @Override
  public List<Item> list(String directory, String startAfter, int limit) throws IOException {
    var request = ListObjectsV2Request.builder().prefix(prefix + directory);
    if (startAfter.length() > directory.length()) {
      request.startAfter(prefix + startAfter);
    }
    return call(() ->
        listPages(request).contents().stream()
            .limit(limit)
            .map(object ->
                new Item(nameOf(object.key()), object.size(), isCold(object.storageClass())))
            .toList());
  }

  /// Returns a listed key without the archive's prefix. It rejects a key that is longer than S3
  /// allows: one page of a scan can span thousands of responses, so limiting the size of each
  /// response does not bound its memory.
  private String nameOf(String key) {
    if (key.length() > MAX_KEY_LENGTH || !key.startsWith(prefix)) {
      throw new IllegalArgumentException("the server has listed an impossible name");
    }
    return key.substring(prefix.length());
  }

  private static boolean isCold(@Nullable ObjectStorageClass type) {
    return type == ObjectStorageClass.GLACIER || type == ObjectStorageClass.DEEP_ARCHIVE;
  }

  @Override
  public boolean scanDirectories(Visitor<String> visitor) throws IOException {
    var request = ListObjectsV2Request.builder().prefix(prefix).delimiter("/");
    var directories = call(() -> listPages(request).commonPrefixes().iterator());
    while (true) {
      List<String> page = new ArrayList<>();
      boolean hasMore =
          call(() -> {
            while (page.size() < PAGE_SIZE && directories.hasNext()) {
              String directory = nameOf(directories.next().prefix());
              page.add(directory.substring(0, directory.length() - 1));
            }
            return directories.hasNext();
          });
      for (String name : page) {
        if (!visitor.visit(name)) {
          return false;
        }
      }
      if (!hasMore) {
        return true;
      }
    }
  }

  /// The pages are requested as they are consumed. The names travel URL-encoded, because a single
  /// one with a control character would make the whole response invalid XML.
  private ListObjectsV2Iterable listPages(ListObjectsV2Request.Builder request) {
    return client()
        .listObjectsV2Paginator(request.bucket(bucket).encodingType(EncodingType.URL).build());
  }

  @Override
  public void put(String name, Path file) throws IOException {
    long bytes = Files.size(file);
    if (bytes > PART_BYTES) {
      putInParts(prefix + name, file, bytes);
      return;
    }
    Part all = new Part(file, 0, bytes);
    String md5 = all.md5();
    var unused =
        call(() ->
            client()
                .putObject(it -> it.bucket(bucket).key(prefix + name).contentMD5(md5), all.body()));
  }

  private void putInParts(String key, Path file, long bytes) throws IOException {
    String id =
        call(() -> client().createMultipartUpload(it -> it.bucket(bucket).key(key))).uploadId();
    try {
      List<CompletedPart> parts = new ArrayList<>();
      for (long offset = 0; offset < bytes; offset += PART_BYTES) {
        int number = parts.size() + 1;
        Part part = new Part(file, offset, Math.min(PART_BYTES, bytes - offset));
        String md5 = part.md5();
        String tag =
            call(() ->
                    client()
                        .uploadPart(
                            it ->
                                it.bucket(bucket)
                                    .key(key)
                                    .uploadId(id)
                                    .partNumber(number)
                                    .contentMD5(md5),
                            part.body()))
                .eTag();
        parts.add(CompletedPart.builder().partNumber(number).eTag(tag).build());
      }
      var unused =
          call(() ->
              client()
                  .completeMultipartUpload(it ->
                      it.bucket(bucket)
                          .key(key)
                          .uploadId(id)
                          .multipartUpload(upload -> upload.parts(parts))));
    } catch (IOException failure) {
      try {
        var unused =
            call(
                () -> client().abortMultipartUpload(it -> it.bucket(bucket).key(key).uploadId(id)));
      } catch (IOException e) {
        failure.addSuppressed(e);
      }
      throw failure;
    }
  }

  /// A range of a file, which is read again for each attempt instead of being held in memory.
  private record Part(Path file, long offset, long bytes) {
    InputStream open() throws IOException {
      return new LengthAwareInputStream(
          Channels.newInputStream(Files.newByteChannel(file).position(offset)), bytes);
    }

    String md5() throws IOException {
      return Md5Utils.md5AsBase64(open());
    }

    RequestBody body() {
      return RequestBody.fromContentProvider(
          () -> {
            try {
              return open();
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          },
          bytes,
          "application/octet-stream");
    }
  }

  @Override
  public InputStream open(String name) throws IOException {
    return call(() -> client().getObject(it -> it.bucket(bucket).key(prefix + name)));
  }

  @Override
  public void delete(String name) throws IOException {
    var unused = call(() -> client().deleteObject(it -> it.bucket(bucket).key(prefix + name)));
  }

  /// Runs a request with an overall timeout, and translates its failure. The socket's timeout does
  /// not cover writes, so an upload could otherwise hang forever. The request runs on a virtual
  /// thread, because only those can be interrupted while they are blocked on a socket.
  private <T> T call(Callable<T> request) throws IOException {
    FutureTask<T> task = new FutureTask<>(request);
    Thread.ofVirtual().name("s3").start(task);
    try {
      return task.get(CALL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw translate(requireNonNull(e.getCause()));
    } catch (TimeoutException unused) {
      throw new IOException(this + " did not respond in time");
    } catch (InterruptedException unused) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    } finally {
      task.cancel(true);
    }
  }

  /// Converts a failure of the SDK to an exception whose message is safe to log. Of an error
  /// response, only the status and the code are kept, because a server's message can quote the
  /// request's credentials.
  private IOException translate(Throwable failure) {
    return switch (failure) {
      case Error error -> throw error;
      case NoSuchKeyException unused -> new NoSuchFileException(toString());
      case InvalidObjectStateException unused ->
          new IOException("it is in cold storage; thaw it with `aws s3api restore-object`");
      case AwsServiceException e ->
          new IOException(
              "%s answered %d %s"
                  .formatted(
                      this, e.statusCode(), Objects.toString(e.awsErrorDetails().errorCode(), ""))
                  .strip());
      default -> {
        String message = String.valueOf(failure.getMessage());
        yield new IOException(
            message.startsWith("Unable to load credentials")
                ? "no credentials for %s: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, a profile, or a role"
                    .formatted(this)
                : "cannot reach %s: %s".formatted(this, message));
      }
    };
  }

  @Override
  public String toString() {
    return "s3://" + bucket + "/" + prefix;
  }
}
