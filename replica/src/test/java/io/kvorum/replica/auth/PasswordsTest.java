package io.kvorum.replica.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class PasswordsTest {

  private final Passwords passwords = new Passwords(Runnable::run, 4);

  @Test
  void password_hashed_matchesOnlyItself() throws Exception {
    ByteString hash = passwords.hash("pässword", () -> false).get();

    assertThat(hash.toStringUtf8()).startsWith("$2a$04$");
    assertThat(passwords.matches("pässword", hash, () -> false).get()).isTrue();
    assertThat(passwords.matches("passwort", hash, () -> false).get()).isFalse();
    assertThat(passwords.hash("pässword", () -> false).get()).as("another salt").isNotEqualTo(hash);
  }

  /// The hash of `allmine` produced by Go's bcrypt, which etcd uses.
  @Test
  void hashOfEtcd_checked_matches() throws Exception {
    ByteString hash =
        ByteString.copyFromUtf8("$2a$10$XajjQvNhvvRt5GSeFk1xFeyqRrsxkhBkUiQeg0dt.wU1qD4aFDcga");

    assertThat(passwords.matches("allmine", hash, () -> false).get()).isTrue();
    assertThat(passwords.matches("etcd", hash, () -> false).get()).isFalse();
  }

  @Test
  void emptyPassword_hashed_matches() throws Exception {
    assertThat(passwords.matches("", passwords.hash("", () -> false).get(), () -> false).get())
        .isTrue();
  }

  /// Covers users who do not exist or have no password.
  @Test
  void anyPassword_checkedAgainstNoHash_isWrong() throws Exception {
    assertThat(passwords.matches("", ByteString.EMPTY, () -> false).get()).isFalse();
    assertThat(passwords.matches("kvorum", ByteString.EMPTY, () -> false).get()).isFalse();
  }

  @Test
  void lengthOfPasswords_judged_countsBytes() {
    assertThat(Passwords.isTooLong("a".repeat(72))).isFalse();
    assertThat(Passwords.isTooLong("a".repeat(73))).isTrue();
    assertThat(Passwords.isTooLong("ä".repeat(37))).isTrue();
  }

  @Test
  void queuedCheck_callerGivesUp_isSkipped() {
    List<Runnable> queue = new ArrayList<>();
    AtomicBoolean hasGivenUp = new AtomicBoolean();
    CompletableFuture<Boolean> check =
        new Passwords(queue::add, 4).matches("a", ByteString.EMPTY, hasGivenUp::get);

    hasGivenUp.set(true);
    queue.forEach(Runnable::run);

    assertThat(check).isCancelled();
  }
}
