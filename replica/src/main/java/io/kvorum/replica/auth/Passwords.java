package io.kvorum.replica.auth;

import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.springframework.security.crypto.bcrypt.BCrypt;

/// Hashes and checks passwords with bcrypt. Each time takes tens of milliseconds of a processor, as
/// it is meant to. So this runs on threads of its own, and skips the work if the caller has given
/// up. Safe for any thread.
public final class Passwords {
  /// bcrypt ignores what comes after this many bytes.
  private static final int MAX_BYTES = 72;

  private static final int SALT_AND_HASH_LETTERS = 53;

  private final Executor threads;
  private final int cost;

  /// A hash that no known password has. To check a password against it takes as long as any check.
  private final ByteString nobodys;

  /// @param threads runs a task, and rejects it once the member stops
  /// @param cost the logarithm of the number of rounds of a new hash
  public Passwords(Executor threads, int cost) {
    this.threads = threads;
    this.cost = cost;
    this.nobodys =
        ByteString.copyFromUtf8(
            String.format(Locale.ROOT, "$2a$%02d$", cost) + ".".repeat(SALT_AND_HASH_LETTERS));
  }

  /// Whether a password is too long to be hashed.
  public static boolean isTooLong(String password) {
    return password.getBytes(StandardCharsets.UTF_8).length > MAX_BYTES;
  }

  /// Returns the hash of a password. The future is cancelled if `isAbandoned` holds when its turn
  /// comes.
  public CompletableFuture<ByteString> hash(String password, BooleanSupplier isAbandoned) {
    return run(
        isAbandoned,
        () ->
            ByteString.copyFromUtf8(
                BCrypt.hashpw(password.getBytes(StandardCharsets.UTF_8), BCrypt.gensalt(cost))));
  }

  /// Returns whether a password has this hash. An empty hash stands for a user who does not exist
  /// or cannot log in: the answer is `false` then, but it takes the same time, so that nobody can
  /// find out who exists. The future is cancelled as in [#hash].
  public CompletableFuture<Boolean> matches(
      String password, ByteString hash, BooleanSupplier isAbandoned) {
    return run(
        isAbandoned,
        () ->
            BCrypt.checkpw(
                password.getBytes(StandardCharsets.UTF_8),
                (hash.isEmpty() ? nobodys : hash).toStringUtf8()));
  }

  private <T> CompletableFuture<T> run(BooleanSupplier isAbandoned, Supplier<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    try {
      threads.execute(
          () -> {
            try {
              if (isAbandoned.getAsBoolean()) {
                result.cancel(false);
              } else {
                result.complete(work.get());
              }
            } catch (RuntimeException | Error e) {
              result.completeExceptionally(e);
            }
          });
    } catch (RejectedExecutionException e) {
      result.completeExceptionally(e);
    }
    return result;
  }
}
