package io.kvorum.archive.provider;

import io.kvorum.archive.ArchiveProvider;
import io.kvorum.archive.Compression;
import io.kvorum.archive.DirectoryStore;
import io.kvorum.archive.Encryption;
import io.kvorum.archive.ObjectStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Opens directories and S3 buckets, compresses with Zstandard, and encrypts with age.
public final class FullArchiveProvider implements ArchiveProvider {
  private static final Pattern S3_URL = Pattern.compile("s3://([\\w.-]+)((?:/[^/@?#]+)*)/?");

  /// Returns whether a command's argument names an archive, rather than a backup file.
  public static boolean isArchive(String location) {
    return location.contains("://") || Files.isDirectory(Path.of(location));
  }

  @Override
  public ObjectStore open(String location) {
    if (!location.contains(":/")) {
      return new DirectoryStore(Path.of(location));
    }
    Matcher url = S3_URL.matcher(location);
    if (!url.matches()) {
      throw new IllegalArgumentException(
          "the URL must have the form s3://bucket/prefix; credentials and the endpoint come from the AWS environment variables");
    }
    return new S3Store(
        url.group(1),
        (url.group(2) + "/").substring(1),
        new S3Clients(System.getenv(), S3Store.SOCKET_TIMEOUT));
  }

  @Override
  public Encryption encryptTo(List<String> publicKeys) {
    return AgeKeys.encryptTo(publicKeys);
  }

  @Override
  public Optional<Compression> compression() {
    return Optional.of(new Zstandard());
  }
}
