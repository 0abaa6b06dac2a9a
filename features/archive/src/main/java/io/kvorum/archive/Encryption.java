package io.kvorum.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.common.Digests;
import java.io.IOException;
import java.io.OutputStream;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;

/// Encrypts objects to public keys. Thread-safe.
///
/// @param keyId eight hexadecimal digits that identify the set of keys
public record Encryption(String keyId, Cipher cipher) {
  /// The algorithm, with its keys.
  @FunctionalInterface
  public interface Cipher {
    /// Returns a stream that writes the ciphertext to `out`, and closes that when it is closed.
    OutputStream encrypt(OutputStream out) throws IOException;
  }

  /// Pairs a cipher with the ID of its public keys. The ID does not depend on their order.
  public static Encryption to(List<String> publicKeys, Cipher cipher) {
    return new Encryption(keyIdOf(publicKeys), cipher);
  }

  static String keyIdOf(List<String> publicKeys) {
    String keys =
        publicKeys.stream().map(String::strip).sorted().distinct().collect(Collectors.joining(","));
    return HexFormat.of().formatHex(Digests.sha256().digest(keys.getBytes(UTF_8)), 0, 4);
  }
}
