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
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.EncodingType;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.ObjectStorageClass;
import software.amazon.awssdk.utils.Md5Utils;
import software.amazon.awssdk.utils.io.LengthAwareInputStream;

/// An archive in an S3-compatible bucket. The credentials, the region, and the endpoint come from
/// the SDK's standard sources; see [S3Clients].
final class S3Store implements ObjectStore {
  /// The usual part size of a multipart upload. A much larger part might not be uploaded within
  /// [#CALL_TIMEOUT] on a slow link.
  private static final int PART_BYTES = 16 << 20;

  /// Amazon allows 10,000 parts, but Scaleway only this many.
  private static final int MAX_PARTS = 1_000;

  /// S3 allows keys of 1,024 bytes.
  static final int MAX_KEY_LENGTH = 1_024;

  static final Duration SOCKET_TIMEOUT = Duration.ofSeconds(10);
  static final Duration CALL_TIMEOUT = Duration.ofMinutes(5);

  private static final String LIST = "ListObjectsV2";

  private final String bucket;
  private final String prefix;
  private final S3Clients clients;
  private volatile boolean isVersioned;

  /// @param prefix empty, or ending with a slash
  S3Store(String bucket, String prefix, S3Clients clients) {
    this.bucket = bucket;
    this.prefix = prefix;
    this.clients = clients;
  }

  private S3Client client() {
    return clients.get();
  }

  @Override
  public List<Item> list(String directory, String startAfter, int limit) throws IOException {
    var request = listRequest().prefix(prefix + directory);
    if (startAfter.length() > directory.length()) {
      request.startAfter(prefix + startAfter);
    }
    return call(
        LIST,
        () -> {
          List<Item> items = new ArrayList<>();
          while (true) {
            ListObjectsV2Response page = client().listObjectsV2(request.build());
            page.contents().stream()
                .limit(limit - items.size())
                .map(object ->
                    new Item(nameOf(object.key()), object.size(), isCold(object.storageClass())))
                .forEach(items::add);
            String token = Objects.toString(page.nextContinuationToken(), "");
            if (items.size() == limit || token.isEmpty()) {
              return List.copyOf(items);
            }
            // The SDK's paginator would send both, which some servers reject.
            request.startAfter(null).continuationToken(token);
          }
        });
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
    var request = listRequest().prefix(prefix).delimiter("/").build();
    var directories =
        call(LIST, () -> client().listObjectsV2Paginator(request).commonPrefixes().iterator());
    while (true) {
      List<String> page = new ArrayList<>();
      boolean hasMore =
          call(
              LIST,
              () -> {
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

  /// The names travel URL-encoded, because a single one with a control character would make the
  /// whole response invalid XML.
  private ListObjectsV2Request.Builder listRequest() {
    return ListObjectsV2Request.builder().bucket(bucket).encodingType(EncodingType.URL);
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
    onStored(
        call(
                "PutObject",
                () ->
                    client()
                        .putObject(
                            it -> it.bucket(bucket).key(prefix + name).contentMD5(md5), all.body()))
            .versionId());
  }

  /// A bucket without versioning returns no version, or "null" if it used to have that. Cloudflare
  /// R2 always returns one, although it keeps none.
  private void onStored(@Nullable String versionId) {
    isVersioned = versionId != null && !versionId.equals("null");
  }

  @Override
  public boolean keepsVersions() {
    return isVersioned;
  }

  /// Returns the size of each part but the last. Some services require those to be equal.
  static long partBytes(long objectBytes) {
    return Math.max(PART_BYTES, Math.ceilDiv(objectBytes, MAX_PARTS));
  }

  private void putInParts(String key, Path file, long bytes) throws IOException {
    String id =
        call(
                "CreateMultipartUpload",
                () -> client().createMultipartUpload(it -> it.bucket(bucket).key(key)))
            .uploadId();
    try {
      List<CompletedPart> parts = new ArrayList<>();
      long partBytes = partBytes(bytes);
      for (long offset = 0; offset < bytes; offset += partBytes) {
        int number = parts.size() + 1;
        Part part = new Part(file, offset, Math.min(partBytes, bytes - offset));
        String md5 = part.md5();
        String tag =
            call(
                    "UploadPart",
                    () ->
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
      onStored(
          call(
                  "CompleteMultipartUpload",
                  () ->
                      client()
                          .completeMultipartUpload(it ->
                              it.bucket(bucket)
                                  .key(key)
                                  .uploadId(id)
                                  .multipartUpload(upload -> upload.parts(parts))))
              .versionId());
    } catch (IOException failure) {
      try {
        var unused =
            call(
                "AbortMultipartUpload",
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
    return call("GetObject", () -> client().getObject(it -> it.bucket(bucket).key(prefix + name)));
  }

  @Override
  public void delete(String name) throws IOException {
    try {
      var unused =
          call(
              "DeleteObject",
              () -> client().deleteObject(it -> it.bucket(bucket).key(prefix + name)));
    } catch (NoSuchFileException alreadyDeleted) {
      // Amazon reports success for a missing key, but Google does not.
    }
  }

  /// Runs a request with an overall timeout, and translates its failure. The socket's timeout does
  /// not cover writes, so an upload could otherwise hang forever. The request runs on a virtual
  /// thread, because only those can be interrupted while they are blocked on a socket.
  private <T> T call(String operation, Callable<T> request) throws IOException {
    FutureTask<T> task = new FutureTask<>(request);
    Thread.ofVirtual().name("s3").start(task);
    try {
      return task.get(CALL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      clients.onFailure();
      throw S3Errors.translate(operation, toString(), requireNonNull(e.getCause()));
    } catch (TimeoutException unused) {
      throw new IOException("%s on %s has timed out".formatted(operation, this));
    } catch (InterruptedException unused) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    } finally {
      task.cancel(true);
    }
  }

  @Override
  public String toString() {
    return "s3://" + bucket + "/" + prefix;
  }
}
