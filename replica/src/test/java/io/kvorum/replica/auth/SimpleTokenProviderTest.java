package io.kvorum.replica.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.replica.ManualClock;
import io.kvorum.replica.command.Principal;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SimpleTokenProviderTest {
  private static final Duration TTL = Duration.ofMinutes(5);
  private static final String SECRET = "abcdefghijklmnop";
  private static final ByteString HASH = SimpleTokenProvider.hashSecret(SECRET);

  private final ManualClock clock = new ManualClock();
  private final SimpleTokenProvider tokens = new SimpleTokenProvider(TTL, clock);

  @Test
  void token_issued_identifiesUserAtCurrentRevision() {
    tokens.register("alice", HASH, 42);

    assertThat(tokens.resolve(SECRET + ".42", 7)).contains(new Principal.User("alice", 7));
    assertThat(tokens.resolve(SECRET + ".42", 8)).contains(new Principal.User("alice", 8));
  }

  @Test
  void tokens_unknownOrMalformed_areRejected() {
    tokens.register("alice", HASH, 42);

    for (String wrong :
        new String[] {
          "",
          ".",
          SECRET,
          SECRET + ".",
          SECRET + ".43",
          SECRET + ".42.",
          "x." + 42,
          "." + 42,
          SECRET + ".99999999999999999999"
        }) {
      assertThat(tokens.resolve(wrong, 7)).as(wrong).isEmpty();
    }
  }

  @Test
  void token_used_hasItsTtlExtended() {
    tokens.register("alice", HASH, 42);

    clock.advance(TTL.minusSeconds(1));
    assertThat(tokens.resolve(SECRET + ".42", 7)).isPresent();
    clock.advance(TTL.minusSeconds(1));
    assertThat(tokens.resolve(SECRET + ".42", 7)).isPresent();
    clock.advance(TTL);

    assertThat(tokens.resolve(SECRET + ".42", 7)).isEmpty();
  }

  @Test
  void tokensOfOneUser_invalidated_othersStayValid() {
    tokens.register("alice", HASH, 42);
    tokens.register("alice", SimpleTokenProvider.hashSecret("second"), 43);
    tokens.register("bob", SimpleTokenProvider.hashSecret("other"), 44);

    tokens.invalidateUser("alice");

    assertThat(tokens.resolve(SECRET + ".42", 7)).isEmpty();
    assertThat(tokens.resolve("second.43", 7)).isEmpty();
    assertThat(tokens.resolve("other.44", 7)).isPresent();
    tokens.invalidateAll();
    assertThat(tokens.resolve("other.44", 7)).isEmpty();
  }

  /// A member that has not yet applied the Authenticate entry must wait instead of rejecting the
  /// client.
  @Test
  void unknownTokenFromLaterEntry_mayBecomeValid() {
    assertThat(tokens.mayBecomeValid(SECRET + ".42", 41)).isTrue();
    assertThat(tokens.mayBecomeValid(SECRET + ".42", 42)).isFalse();
    assertThat(tokens.mayBecomeValid("eyJhbGciOi.eyJ1c2V.sig", 0)).isFalse();
  }

  @Test
  void userWithManyTokens_authenticatesAgain_losesOldest() {
    for (int i = 0; i <= SimpleTokenProvider.MAX_TOKENS_PER_USER; i++) {
      tokens.register("alice", SimpleTokenProvider.hashSecret("secret" + i), 100 + i);
    }

    assertThat(tokens.resolve("secret0.100", 7)).isEmpty();
    assertThat(tokens.resolve("secret1.101", 7)).isPresent();
  }

  @Test
  void userAtTheLimit_authenticatesAgain_losesTheLeastRecentlyUsedToken() {
    for (int i = 0; i < SimpleTokenProvider.MAX_TOKENS_PER_USER; i++) {
      tokens.register("alice", SimpleTokenProvider.hashSecret("secret" + i), 100 + i);
    }
    clock.advance(Duration.ofSeconds(1));
    assertThat(tokens.resolve("secret0.100", 7)).isPresent();

    tokens.register("alice", HASH, 9_000);

    assertThat(tokens.resolve("secret0.100", 7)).isPresent();
    assertThat(tokens.resolve("secret1.101", 7)).isEmpty();
    assertThat(tokens.resolve("secret2.102", 7)).isPresent();
    assertThat(tokens.resolve(SECRET + ".9000", 7)).isPresent();
  }

  @Test
  void tokenInUse_manyOthersAreIssuedAndExpire_staysValid() {
    tokens.register("alice", HASH, 42);

    for (int i = 0; i < 3 * SimpleTokenProvider.MAX_TOKENS_PER_USER; i++) {
      clock.advance(TTL.dividedBy(10));
      tokens.register("alice", SimpleTokenProvider.hashSecret("secret" + i), 100 + i);

      assertThat(tokens.resolve(SECRET + ".42", 7)).isPresent();
    }
  }

  @Test
  void generatedSecrets_areAlphabeticAndDistinct() {
    Random random = new Random(1);

    String one = SimpleTokenProvider.newSecret(random);

    assertThat(one).matches("[a-zA-Z]{16}");
    assertThat(SimpleTokenProvider.newSecret(random)).isNotEqualTo(one);
    assertThat(SimpleTokenProvider.token(one, 12)).isEqualTo(one + ".12");
  }
}
