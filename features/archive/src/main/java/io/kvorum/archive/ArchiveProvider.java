package io.kvorum.archive;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// Supplies the parts of an archive that need large libraries. The methods make no requests.
public interface ArchiveProvider {
  /// Supports only directories, without encryption or compression.
  ArchiveProvider BUILT_IN = new ArchiveProvider() {};

  /// Opens a directory or a URL.
  ///
  /// @throws IllegalArgumentException if it is invalid, with a message that does not repeat it
  default ObjectStore open(String location) {
    if (location.contains("://")) {
      throw new IllegalArgumentException("only the kvorum program supports URLs");
    }
    return new DirectoryStore(Path.of(location));
  }

  /// Returns the encryption to any of the keys.
  ///
  /// @throws IllegalArgumentException if a key is invalid, with a message that does not repeat it
  default Encryption encryptTo(List<String> publicKeys) {
    throw new IllegalArgumentException("only the kvorum program supports encryption");
  }

  /// Returns empty if segments are to be stored as they are.
  default Optional<Compression> compression() {
    return Optional.empty();
  }
}
