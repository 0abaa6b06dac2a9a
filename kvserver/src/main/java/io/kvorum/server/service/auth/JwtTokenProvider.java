package io.kvorum.server.service.auth;

import com.google.protobuf.ByteString;
import io.jsonwebtoken.Claims;
import io.jsonwebtoken.JwtException;
import io.jsonwebtoken.JwtParser;
import io.jsonwebtoken.Jwts;
import io.jsonwebtoken.security.Jwks;
import io.jsonwebtoken.security.SecureDigestAlgorithm;
import io.jsonwebtoken.security.SignatureException;
import io.kvorum.client.core.tls.Pem;
import io.kvorum.common.Digests;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.auth.TokenProvider;
import io.kvorum.replica.command.Principal;
import io.kvorum.server.config.TokenKind;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.PrivateKey;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.Date;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import javax.crypto.spec.SecretKeySpec;

/// Issues and verifies JSON Web Tokens (RFC 7519), which are valid on any member that can verify
/// their signature. As in etcd, the claims are `username`, `revision` and `exp`. Thread-safe.
///
/// A token records the auth revision at which it was issued, so it gives access to keys only until
/// the next change to users or roles. One more claim, which etcd lacks, names the password that it
/// was issued for, so that all other calls can tell whether that has changed. The claim is a digest
/// of the bcrypt hash. It does not help to guess the password, because it hides the hash's salt.
final class JwtTokenProvider implements TokenProvider {
  /// The maximum number of cached tokens. The cache avoids verifying a signature on every request.
  private static final int MAX_CACHE_SIZE = 10_000;

  /// Longer tokens are verified on every call, to keep the cache small.
  private static final int MAX_CACHED_TOKEN_LENGTH = 1 << 10;

  /// Three base64url segments (RFC 7515 §7.1). The library would accept a signature with trailing
  /// garbage, and it parses the header recursively before verifying anything.
  private static final Pattern COMPACT_FORMAT =
      Pattern.compile("[\\w-]{1,1024}+\\.[\\w-]++\\.[\\w-]++");

  /// How long a token is considered recently issued. Allows for some clock skew between members.
  private static final Duration RECENT_TOKEN_WINDOW = Duration.ofSeconds(10);

  private static final String USERNAME_CLAIM = "username";
  private static final String REVISION_CLAIM = "revision";
  private static final String PASSWORD_CLAIM = "password_id";

  private final TokenKind.Jwt options;
  private final SecureDigestAlgorithm<Key, ?> algorithm;
  private final Keys keys;
  private final LongSupplier epochSeconds;
  private final JwtParser parser;
  private final Map<String, VerifiedToken> cache = new ConcurrentHashMap<>();

  /// The claims of a token with a valid signature.
  private record VerifiedToken(Principal.User user, Optional<String> passwordId, Instant expiry) {}

  /// @param signing the signing key; empty if this member can only verify tokens
  private record Keys(Optional<Key> signing, Key verification) {}

  @SuppressWarnings("unchecked") // the library rejects a key of the wrong type
  private JwtTokenProvider(TokenKind.Jwt options, Keys keys, LongSupplier epochSeconds) {
    this.options = options;
    this.algorithm = (SecureDigestAlgorithm<Key, ?>) Jwts.SIG.get().forKey(options.algorithm());
    this.keys = keys;
    this.epochSeconds = epochSeconds;
    this.parser =
        Jwts.parser()
            .sig()
            .clear() // never let the token choose the algorithm
            .add(algorithm)
            .and()
            .keyLocator(header -> keys.verification())
            .clock(() -> Date.from(now()))
            .build();
  }

  /// Loads the keys and creates a provider.
  ///
  /// @throws IOException if the keys are unusable
  static JwtTokenProvider create(TokenKind.Jwt options, LongSupplier epochSeconds)
      throws IOException {
    try {
      JwtTokenProvider provider = new JwtTokenProvider(options, loadKeys(options), epochSeconds);
      provider.checkKeys();
      return provider;
    } catch (GeneralSecurityException | JwtException e) {
      throw new IOException("cannot load the JWT keys: " + e.getMessage(), e);
    }
  }

  private static Keys loadKeys(TokenKind.Jwt options) throws IOException, GeneralSecurityException {
    if (options.algorithm().startsWith("HS")) {
      Path file = options.privateKey().orElseThrow(JwtTokenProvider::missingKey);
      Key secret =
          hmacKey(Files.readAllBytes(file), Integer.parseInt(options.algorithm().substring(2)));
      return new Keys(Optional.of(secret), secret);
    }
    Optional<Key> signingKey = Optional.empty();
    Optional<Key> verificationKey = Optional.empty();
    if (options.privateKey().isPresent()) {
      PrivateKey key = read(options.privateKey().get(), Pem::privateKey);
      signingKey = Optional.of(key);
      verificationKey = Optional.of(Jwks.builder().key(key).build().toPublicJwk().toKey());
    }
    if (options.publicKey().isPresent()) {
      verificationKey = Optional.of(read(options.publicKey().get(), Pem::publicKey));
    }
    return new Keys(signingKey, verificationKey.orElseThrow(JwtTokenProvider::missingKey));
  }

  private static <T> T read(Path file, Pem.Parser<T> parser)
      throws IOException, GeneralSecurityException {
    return Pem.parse(file, Files.readAllBytes(file), parser);
  }

  /// Returns an HMAC key. Unlike etcd, the library rejects short keys, so they are padded with
  /// zeros, which does not change the signature.
  private static Key hmacKey(byte[] bytes, int bits) {
    return new SecretKeySpec(
        Arrays.copyOf(bytes, Math.max(bytes.length, bits / Byte.SIZE)), "HmacSHA" + bits);
  }

  private static InvalidKeyException missingKey() {
    return new InvalidKeyException("auth: missing key data");
  }

  /// Checks that the keys match each other and the algorithm.
  private void checkKeys() throws InvalidKeyException {
    Optional<String> token = issue(new Principal.User(AuthState.ROOT, 0), ByteString.EMPTY);
    try {
      parser.parseSignedClaims(token.orElseGet(this::tokenWithInvalidSignature));
    } catch (SignatureException e) {
      if (token.isPresent()) {
        throw new InvalidKeyException("auth: public and private keys don't match", e);
      }
    }
  }

  /// Returns a token with an invalid signature.
  private String tokenWithInvalidSignature() {
    String header = "{\"alg\":\"" + options.algorithm() + "\"}";
    Base64.Encoder base64 = Base64.getUrlEncoder().withoutPadding();
    return base64.encodeToString(header.getBytes(StandardCharsets.US_ASCII)) + ".e30.AAAA";
  }

  private Instant now() {
    return Instant.ofEpochSecond(epochSeconds.getAsLong());
  }

  /// Returns a new token, or empty if this member has no private key.
  Optional<String> issue(Principal.User user, ByteString passwordHash) {
    return keys.signing()
        .map(key ->
            Jwts.builder()
                .header()
                .type("JWT")
                .and()
                .claim(USERNAME_CLAIM, user.name())
                .claim(REVISION_CLAIM, user.authRevision())
                .claim(PASSWORD_CLAIM, passwordId(passwordHash))
                .expiration(Date.from(now().plus(options.timeToLive())))
                .signWith(key, algorithm)
                .compact());
  }

  @Override
  public Optional<Principal.User> resolve(String token, long authRevision) {
    VerifiedToken verified = cache.get(token);
    if (verified == null) {
      verified = verify(token).orElse(null);
      if (verified == null) {
        return Optional.empty();
      }
      if (cache.size() >= MAX_CACHE_SIZE) {
        cache.clear();
      }
      if (token.length() <= MAX_CACHED_TOKEN_LENGTH) {
        cache.put(token, verified);
      }
    }
    return now().isBefore(verified.expiry()) ? Optional.of(verified.user()) : Optional.empty();
  }

  private static String passwordId(ByteString passwordHash) {
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(Digests.sha256().digest(passwordHash.toByteArray()));
  }

  @Override
  public boolean isIssuedFor(String token, ByteString passwordHash) {
    return lookUp(token)
        .flatMap(VerifiedToken::passwordId)
        .filter(passwordId(passwordHash)::equals)
        .isPresent();
  }

  private Optional<VerifiedToken> lookUp(String token) {
    return Optional.ofNullable(cache.get(token)).or(() -> verify(token));
  }

  @Override
  public boolean mayBecomeValid(String token, long appliedIndex) {
    return false;
  }

  /// Tokens have no `iat` claim, so this compares the expiry with that of a freshly issued token.
  @Override
  public boolean isRecentlyIssued(String token) {
    Instant expiry = now().plus(options.timeToLive());
    return lookUp(token)
        .filter(verified -> verified.expiry().isAfter(expiry.minus(RECENT_TOKEN_WINDOW)))
        .filter(verified -> verified.expiry().isBefore(expiry.plus(RECENT_TOKEN_WINDOW)))
        .isPresent();
  }

  private Optional<VerifiedToken> verify(String token) {
    if (!COMPACT_FORMAT.matcher(token).matches()) {
      return Optional.empty();
    }
    try {
      Claims claims = parser.parseSignedClaims(token).getPayload();
      Date expiry = claims.getExpiration();
      return claims.get(USERNAME_CLAIM) instanceof String user
              && claims.get(REVISION_CLAIM) instanceof Number revision
          ? Optional.of(
              new VerifiedToken(
                  new Principal.User(user, revision.longValue()),
                  Optional.ofNullable(claims.get(PASSWORD_CLAIM)).map(Object::toString),
                  expiry == null ? Instant.MAX : expiry.toInstant()))
          : Optional.empty();
    } catch (JwtException | IllegalArgumentException e) {
      return Optional.empty(); // malformed, expired, or signed with another key
    }
  }
}
