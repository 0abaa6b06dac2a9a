package io.kvorum.backup.archive;

import java.io.IOException;
import java.io.OutputStream;

/// Encrypts objects to public keys. Thread-safe.
@FunctionalInterface
public interface Encryption {
  /// Returns a stream that writes the ciphertext to `out`, and closes that when it is closed.
  OutputStream encrypt(OutputStream out) throws IOException;
}
