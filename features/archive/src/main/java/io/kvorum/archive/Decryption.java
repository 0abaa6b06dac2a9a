package io.kvorum.archive;

import java.io.IOException;
import java.io.InputStream;

/// Decrypts objects with private keys. Thread-safe.
@FunctionalInterface
public interface Decryption {
  /// Returns the plaintext of `in`. If the input is damaged, or is encrypted to other keys, either
  /// this method or a read from the returned stream throws.
  InputStream decrypt(InputStream in) throws IOException;
}
