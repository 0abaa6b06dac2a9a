package io.kvorum.replica.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.replica.ManualClock;
import io.kvorum.replica.command.Requester;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SimpleTokensTest {
  private static final Duration LIFE = Duration.ofMinutes(5);
  private static final String SECRET = "abcdefghijklmnop";
  private static final ByteString HASH = SimpleTokens.hashOf(SECRET);

  private final ManualClock clock = new ManualClock();
  private final SimpleTokens tokens = new SimpleTokens(LIFE, clock);

  @Test
  void token_issued_belongsToItsUserAtTheCurrentRevision() {
    tokens.issued("alice", HASH, 42);

    assertThat(tokens.owner(SECRET + ".42", 7)).contains(new Requester.User("alice", 7));
    assertThat(tokens.owner(SECRET + ".42", 8)).contains(new Requester.User("alice", 8));
  }

  @Test
  void tokens_unknownOrMalformed_belongToNobody() {
    tokens.issued("alice", HASH, 42);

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
      assertThat(tokens.owner(wrong, 7)).as(wrong).isEmpty();
    }
  }

  @Test
  void token_used_livesLonger() {
    tokens.issued("alice", HASH, 42);

    clock.advance(LIFE.minusSeconds(1));
    assertThat(tokens.owner(SECRET + ".42", 7)).isPresent();
    clock.advance(LIFE.minusSeconds(1));
    assertThat(tokens.owner(SECRET + ".42", 7)).isPresent();
    clock.advance(LIFE);

    assertThat(tokens.owner(SECRET + ".42", 7)).isEmpty();
  }

  @Test
  void tokensOfAUser_ended_othersStay() {
    tokens.issued("alice", HASH, 42);
    tokens.issued("alice", SimpleTokens.hashOf("second"), 43);
    tokens.issued("bob", SimpleTokens.hashOf("other"), 44);

    tokens.endAllOf("alice");

    assertThat(tokens.owner(SECRET + ".42", 7)).isEmpty();
    assertThat(tokens.owner("second.43", 7)).isEmpty();
    assertThat(tokens.owner("other.44", 7)).isPresent();
    tokens.endAll();
    assertThat(tokens.owner("other.44", 7)).isEmpty();
  }

  /// A member that has not yet applied the Authenticate entry must wait instead of rejecting the
  /// client.
  @Test
  void tokenOfALaterEntry_unknown_mayFollow() {
    assertThat(tokens.mayFollow(SECRET + ".42", 41)).isTrue();
    assertThat(tokens.mayFollow(SECRET + ".42", 42)).isFalse();
    assertThat(tokens.mayFollow("eyJhbGciOi.eyJ1c2V.sig", 0)).isFalse();
  }

  @Test
  void userWithManyTokens_logsInAgain_losesTheFirst() {
    for (int i = 0; i <= SimpleTokens.MAX_PER_USER; i++) {
      tokens.issued("alice", SimpleTokens.hashOf("secret" + i), 100 + i);
    }

    assertThat(tokens.owner("secret0.100", 7)).isEmpty();
    assertThat(tokens.owner("secret1.101", 7)).isPresent();
  }

  @Test
  void userAtTheLimit_authenticatesAgain_losesTheLeastRecentlyUsedToken() {
    for (int i = 0; i < SimpleTokens.MAX_PER_USER; i++) {
      tokens.issued("alice", SimpleTokens.hashOf("secret" + i), 100 + i);
    }
    clock.advance(Duration.ofSeconds(1));
    assertThat(tokens.owner("secret0.100", 7)).isPresent();

    tokens.issued("alice", HASH, 9_000);

    assertThat(tokens.owner("secret0.100", 7)).isPresent();
    assertThat(tokens.owner("secret1.101", 7)).isEmpty();
    assertThat(tokens.owner("secret2.102", 7)).isPresent();
    assertThat(tokens.owner(SECRET + ".9000", 7)).isPresent();
  }

  @Test
  void tokenInUse_manyOthersAreIssuedAndExpire_staysValid() {
    tokens.issued("alice", HASH, 42);

    for (int i = 0; i < 3 * SimpleTokens.MAX_PER_USER; i++) {
      clock.advance(LIFE.dividedBy(10));
      tokens.issued("alice", SimpleTokens.hashOf("secret" + i), 100 + i);

      assertThat(tokens.owner(SECRET + ".42", 7)).isPresent();
    }
  }

  @Test
  void secrets_made_consistOfLettersAndDiffer() {
    Random random = new Random(1);

    String one = SimpleTokens.newSecret(random);

    assertThat(one).matches("[a-zA-Z]{16}");
    assertThat(SimpleTokens.newSecret(random)).isNotEqualTo(one);
    assertThat(SimpleTokens.token(one, 12)).isEqualTo(one + ".12");
  }
}
