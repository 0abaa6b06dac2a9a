package io.kvorum.archive;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Supplies the parts of an archive that need large libraries: S3, compression, and encryption. The
/// embedded server does without them. No method contacts a server.
public interface ArchiveProvider {
  /// Supports only directories, without encryption or compression.
  ArchiveProvider BUILT_IN = new ArchiveProvider() {};

  /// Opens a directory or a URL.
  ///
  /// @throws IllegalArgumentException if the location is invalid. The message does not quote it,
  ///   because it could contain credentials
  default ObjectStore open(String location) {
    if (location.contains("://")) {
      throw new IllegalArgumentException("only the kvorum program supports URLs");
    }
    return new DirectoryStore(Path.of(location));
  }

  /// Returns an encryption that the private key of any one of `publicKeys` can decrypt.
  ///
  /// @throws IllegalArgumentException if a key is invalid. The message does not quote it, because
  ///   it could be a private key
  default Encryption encryptTo(List<String> publicKeys) {
    throw new IllegalArgumentException("only the kvorum program supports encryption");
  }

  /// Returns the compression, or empty if objects are stored uncompressed.
  default Optional<Compression> compression() {
    return Optional.empty();
  }
}
