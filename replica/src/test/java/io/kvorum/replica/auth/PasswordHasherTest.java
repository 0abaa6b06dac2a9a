package io.kvorum.replica.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class PasswordHasherTest {

  private final PasswordHasher passwordHasher = new PasswordHasher(Runnable::run, 4);

  @Test
  void password_hashed_matchesOnlyItself() throws Exception {
    ByteString hash = passwordHasher.hash("pässword", () -> false).get();

    assertThat(hash.toStringUtf8()).startsWith("$2a$04$");
    assertThat(passwordHasher.matches("pässword", hash, () -> false).get()).isTrue();
    assertThat(passwordHasher.matches("passwort", hash, () -> false).get()).isFalse();
    assertThat(passwordHasher.hash("pässword", () -> false).get())
        .as("different salt")
        .isNotEqualTo(hash);
  }

  /// The hash of `allmine` produced by Go's bcrypt, which etcd uses.
  @Test
  void etcdHash_checked_matches() throws Exception {
    ByteString hash =
        ByteString.copyFromUtf8("$2a$10$XajjQvNhvvRt5GSeFk1xFeyqRrsxkhBkUiQeg0dt.wU1qD4aFDcga");

    assertThat(passwordHasher.matches("allmine", hash, () -> false).get()).isTrue();
    assertThat(passwordHasher.matches("etcd", hash, () -> false).get()).isFalse();
  }

  @Test
  void emptyPassword_hashed_matches() throws Exception {
    assertThat(
            passwordHasher
                .matches("", passwordHasher.hash("", () -> false).get(), () -> false)
                .get())
        .isTrue();
  }

  /// Covers users who do not exist or have no password.
  @Test
  void anyPassword_checkedAgainstMissingHash_fails() throws Exception {
    assertThat(passwordHasher.matches("", ByteString.EMPTY, () -> false).get()).isFalse();
    assertThat(passwordHasher.matches("kvorum", ByteString.EMPTY, () -> false).get()).isFalse();
  }

  @Test
  void passwordLength_isCountedInBytes() {
    assertThat(PasswordHasher.isTooLong("a".repeat(72))).isFalse();
    assertThat(PasswordHasher.isTooLong("a".repeat(73))).isTrue();
    assertThat(PasswordHasher.isTooLong("ä".repeat(37))).isTrue();
  }

  @Test
  void queuedCheck_canceled_isSkipped() {
    List<Runnable> queue = new ArrayList<>();
    AtomicBoolean isCanceled = new AtomicBoolean();
    CompletableFuture<Boolean> check =
        new PasswordHasher(queue::add, 4).matches("a", ByteString.EMPTY, isCanceled::get);

    isCanceled.set(true);
    queue.forEach(Runnable::run);

    assertThat(check).isCancelled();
  }
}
