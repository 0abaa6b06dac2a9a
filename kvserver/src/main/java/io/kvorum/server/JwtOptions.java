package io.kvorum.server;

import static io.kvorum.server.ConfigException.check;
import static java.util.Objects.requireNonNull;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/// Options for signing and verifying auth tokens as JSON Web Tokens (`--auth-token=jwt,...`). The
/// key files are read when the server starts.
///
/// @param algorithm `EdDSA`, or one of `RS`, `PS`, `ES`, and `HS` followed by 256, 384, or 512
/// @param publicKey a PEM file containing the verification key
/// @param privateKey a PEM file containing the signing key, or the shared secret for `HS*`. Without
///   it, the server verifies tokens but cannot issue them
/// @param ttl how long a token is valid after it is issued; must be positive
public record JwtOptions(
    String algorithm, Optional<Path> publicKey, Optional<Path> privateKey, Duration ttl) {
  /// @throws ConfigException if the algorithm is unknown or the TTL is not positive
  public JwtOptions {
    requireNonNull(publicKey);
    requireNonNull(privateKey);
    check(
        algorithm.matches("(RS|PS|ES|HS)(256|384|512)|EdDSA"),
        "auth: invalid auth signature method");
    check(ttl.isPositive(), "auth: invalid auth options");
  }

  /// Uses the given algorithm, such as `RS256`, with a TTL of 5 minutes. Add at least one key.
  public static JwtOptions of(String algorithm) {
    return new JwtOptions(algorithm, Optional.empty(), Optional.empty(), Duration.ofMinutes(5));
  }

  /// Returns a copy that verifies tokens with the key in `file`.
  public JwtOptions withPublicKey(Path file) {
    return new JwtOptions(algorithm, Optional.of(file), privateKey, ttl);
  }

  /// Returns a copy that signs tokens with the key in `file`.
  public JwtOptions withPrivateKey(Path file) {
    return new JwtOptions(algorithm, publicKey, Optional.of(file), ttl);
  }

  /// Returns a copy with the given token lifetime.
  public JwtOptions withTtl(Duration ttl) {
    return new JwtOptions(algorithm, publicKey, privateKey, ttl);
  }
}
