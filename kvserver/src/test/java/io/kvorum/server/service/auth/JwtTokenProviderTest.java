package io.kvorum.server.service.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.kvorum.replica.command.Principal;
import io.kvorum.server.config.TokenKind;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Key;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class JwtTokenProviderTest {
  private static final Principal.User ALICE = new Principal.User("alice", 7);
  private static final Duration TTL = Duration.ofMinutes(5);
  private static final long NOW = 1_900_000_000;

  /// Shared by all tests, because generating an RSA key is slow.
  private static final KeyPair RSA = generateKeyPair("RSA");

  private static final KeyPair OTHER_RSA = generateKeyPair("RSA");

  @TempDir private Path directory;
  private long seconds = NOW;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512", "EdDSA"
      })
  void tokenOfEachAlgorithm_verifiedWithPublicKeyOnly_identifiesUser(String algorithm)
      throws Exception {
    KeyPair keys = keysFor(algorithm);
    Path own = write("PRIVATE KEY", keys.getPrivate());
    JwtTokenProvider issuer = start(algorithm, Optional.empty(), Optional.of(own));
    JwtTokenProvider verifier =
        start(algorithm, Optional.of(write("PUBLIC KEY", keys.getPublic())), Optional.empty());

    String token = issuer.issue(ALICE, ByteString.EMPTY).orElseThrow();

    assertThat(issuer.resolve(token, 9)).contains(ALICE);
    assertThat(verifier.resolve(token, 9)).contains(ALICE);
    assertThat(verifier.issue(ALICE, ByteString.EMPTY)).as("a verify-only member").isEmpty();
    assertThat(verifier.resolve(tamper(token), 9)).isEmpty();
    assertThat(
            start(algorithm, Optional.empty(), Optional.of(otherKey(algorithm))).resolve(token, 9))
        .isEmpty();
  }

  @Test
  void validToken_withTrailingGarbage_isRejected() throws Exception {
    JwtTokenProvider tokens = start("HS256", Optional.empty(), Optional.of(secret("one")));
    String token = tokens.issue(ALICE, ByteString.EMPTY).orElseThrow();

    assertThat(tokens.resolve(token + "!".repeat(60_000), 9)).isEmpty();
  }

  private Path otherKey(String algorithm) throws Exception {
    KeyPair keys = keysFor(algorithm);
    return write("PRIVATE KEY", (keys == RSA ? OTHER_RSA : keys).getPrivate());
  }

  @ParameterizedTest
  @ValueSource(strings = {"HS256", "HS384", "HS512"})
  void tokenWithSharedSecret_verified_identifiesUser(String algorithm) throws Exception {
    JwtTokenProvider one = start(algorithm, Optional.empty(), Optional.of(secret("one")));
    JwtTokenProvider two = start(algorithm, Optional.empty(), Optional.of(secret("two")));

    String token = one.issue(ALICE, ByteString.EMPTY).orElseThrow();

    assertThat(one.resolve(token, 9)).contains(ALICE);
    assertThat(two.resolve(token, 9)).isEmpty();
  }

  @Test
  void token_issued_hasEtcdsClaimsAndADigestOfThePasswordHash() throws Exception {
    JwtTokenProvider tokens = start("HS256", Optional.empty(), Optional.of(secret("one")));

    String[] parts = tokens.issue(ALICE, ByteString.EMPTY).orElseThrow().split("\\.", -1);

    assertThat(decoded(parts[0])).contains("\"alg\":\"HS256\"", "\"typ\":\"JWT\"");
    assertThat(decoded(parts[1]))
        .isEqualTo(
            "{\"username\":\"alice\",\"revision\":7,\"password_id\":\"%s\",\"exp\":%d}"
                .formatted("47DEQpj8HBSa-_TImW-5JCeuQeRkm5NMpJWZG3hSuFU", NOW + TTL.toSeconds()));
  }

  /// etcd accepts short secrets and sorts the claims.
  @Test
  void etcdToken_signedWithShortSecret_identifiesUser() throws Exception {
    String text =
        encoded("{\"alg\":\"HS512\",\"typ\":\"JWT\"}")
            + "."
            + encoded("{\"exp\":%d,\"revision\":7,\"username\":\"alice\"}".formatted(NOW + 1));
    Mac mac = Mac.getInstance("HmacSHA512");
    mac.init(new SecretKeySpec("short".getBytes(StandardCharsets.US_ASCII), "HmacSHA512"));
    byte[] signature = mac.doFinal(text.getBytes(StandardCharsets.US_ASCII));
    Path secret = Files.writeString(directory.resolve("secret"), "short");

    Optional<Principal.User> owner =
        start("HS512", Optional.empty(), Optional.of(secret))
            .resolve(
                text + "." + Base64.getUrlEncoder().withoutPadding().encodeToString(signature), 9);

    assertThat(owner).contains(ALICE);
  }

  @Test
  void expiredToken_isRejected() throws Exception {
    JwtTokenProvider tokens = start("HS256", Optional.empty(), Optional.of(secret("one")));
    String token = tokens.issue(ALICE, ByteString.EMPTY).orElseThrow();

    seconds += TTL.toSeconds() - 1;
    assertThat(tokens.resolve(token, 9)).isPresent();
    seconds++;

    assertThat(tokens.resolve(token, 9)).isEmpty();
  }

  /// An attacker who could choose the algorithm could use the public key as an HMAC secret, or omit
  /// the signature.
  @Test
  void tokensWithDifferentAlgorithm_areRejected() throws Exception {
    Path secret = secret("one");
    JwtTokenProvider tokens = start("HS256", Optional.empty(), Optional.of(secret));
    String longer =
        start("HS512", Optional.empty(), Optional.of(secret))
            .issue(ALICE, ByteString.EMPTY)
            .orElseThrow();
    String[] parts = tokens.issue(ALICE, ByteString.EMPTY).orElseThrow().split("\\.", -1);

    assertThat(tokens.resolve(longer, 9)).isEmpty();
    assertThat(tokens.resolve(encoded("{\"alg\":\"none\"}") + "." + parts[1] + ".", 9)).isEmpty();
    assertThat(tokens.resolve(encoded("{}") + "." + parts[1] + "." + parts[2], 9)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "..", "a.b.c", "a", "abcdefghijklmnop.42", "%.%.%", "e30.e30.e30.e30"})
  void malformedTokens_areRejected(String token) throws Exception {
    JwtTokenProvider tokens = start("HS256", Optional.empty(), Optional.of(secret("one")));

    assertThat(tokens.resolve(token, 9)).isEmpty();
  }

  @Test
  void mismatchedKeys_areRejectedAtStartup() throws Exception {
    Optional<Path> rsa = Optional.of(otherKey("RS256"));
    Optional<Path> otherPublic = Optional.of(write("PUBLIC KEY", keysFor("RS256").getPublic()));

    assertThatThrownBy(() -> start("RS256", otherPublic, rsa))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("don't match");
    assertThatThrownBy(() -> start("ES256", Optional.empty(), rsa)).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> start("ES384", Optional.empty(), Optional.of(otherKey("ES256"))))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("ES384");
    assertThatThrownBy(() -> start("ES256", otherPublic, Optional.empty()))
        .as("verify-only")
        .isInstanceOf(IOException.class);
    assertThatThrownBy(() -> start("RS256", Optional.empty(), Optional.empty()))
        .hasMessageContaining("missing key data");
    assertThatThrownBy(() -> start("HS256", otherPublic, Optional.empty()))
        .hasMessageContaining("missing key data");
  }

  private JwtTokenProvider start(
      String algorithm, Optional<Path> publicKey, Optional<Path> privateKey) throws IOException {
    return JwtTokenProvider.create(
        new TokenKind.Jwt(algorithm, publicKey, privateKey, TTL), () -> seconds);
  }

  private static KeyPair keysFor(String algorithm) throws Exception {
    return switch (algorithm.substring(0, 2)) {
      case "RS", "PS" -> RSA;
      case "ES" -> {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        String bits = algorithm.equals("ES512") ? "521" : algorithm.substring(2);
        generator.initialize(new ECGenParameterSpec("secp" + bits + "r1"));
        yield generator.generateKeyPair();
      }
      default -> generateKeyPair("Ed25519");
    };
  }

  private static KeyPair generateKeyPair(String kind) {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance(kind);
      if (kind.equals("RSA")) {
        generator.initialize(2048);
      }
      return generator.generateKeyPair();
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError(e);
    }
  }

  private Path secret(String text) throws IOException {
    return Files.writeString(directory.resolve(text), text.repeat(20));
  }

  private Path write(String type, Key key) throws IOException {
    String pem =
        "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
            .formatted(type, Base64.getMimeEncoder().encodeToString(key.getEncoded()));
    return Files.writeString(Files.createTempFile(directory, "key", ".pem"), pem);
  }

  /// Returns the token with one character of its claims changed.
  private static String tamper(String token) {
    int at = token.indexOf('.') + 20;
    char other = token.charAt(at) == 'a' ? 'b' : 'a';
    return token.substring(0, at) + other + token.substring(at + 1);
  }

  private static String encoded(String json) {
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(json.getBytes(StandardCharsets.UTF_8));
  }

  private static String decoded(String part) {
    return new String(Base64.getUrlDecoder().decode(part), StandardCharsets.UTF_8);
  }
}
