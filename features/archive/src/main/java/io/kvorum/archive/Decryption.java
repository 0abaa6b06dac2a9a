package io.kvorum.archive;

import java.io.IOException;
import java.io.InputStream;

/// Decrypts objects with private keys. Thread-safe.
@FunctionalInterface
public interface Decryption {
  /// Returns the plaintext of `in`. Throws, now or later, if it is damaged or for other keys.
  InputStream decrypt(InputStream in) throws IOException;
}
