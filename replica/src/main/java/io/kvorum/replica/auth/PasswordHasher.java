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

/// Hashes and verifies passwords with bcrypt. Each operation takes tens of milliseconds of CPU time
/// by design, so the work runs on a dedicated pool and is skipped if the call has been canceled.
/// Thread-safe.
public final class PasswordHasher {
  /// bcrypt ignores input beyond this length.
  private static final int MAX_PASSWORD_BYTES = 72;

  private static final int SALT_AND_HASH_LENGTH = 53;

  private final Executor executor;
  private final int cost;

  /// A hash that matches no known password but takes as long to verify as a real one.
  private final ByteString dummyHash;

  /// @param executor runs the tasks, and rejects them once the member is shutting down
  /// @param cost the bcrypt cost (log rounds) for new hashes
  public PasswordHasher(Executor executor, int cost) {
    this.executor = executor;
    this.cost = cost;
    this.dummyHash =
        ByteString.copyFromUtf8(
            String.format(Locale.ROOT, "$2a$%02d$", cost) + ".".repeat(SALT_AND_HASH_LENGTH));
  }

  /// Returns whether a password is too long to hash.
  public static boolean isTooLong(String password) {
    return password.getBytes(StandardCharsets.UTF_8).length > MAX_PASSWORD_BYTES;
  }

  /// Hashes a password. The future is canceled if `isCanceled` returns true when the task starts.
  public CompletableFuture<ByteString> hash(String password, BooleanSupplier isCanceled) {
    return run(
        isCanceled,
        () ->
            ByteString.copyFromUtf8(
                BCrypt.hashpw(password.getBytes(StandardCharsets.UTF_8), BCrypt.gensalt(cost))));
  }

  /// Verifies a password against a hash. An empty hash denotes a user that does not exist or cannot
  /// authenticate: the result is `false`, but takes the same time to compute, which prevents user
  /// enumeration. The future is canceled as in [#hash].
  public CompletableFuture<Boolean> matches(
      String password, ByteString hash, BooleanSupplier isCanceled) {
    return run(
        isCanceled,
        () ->
            BCrypt.checkpw(
                password.getBytes(StandardCharsets.UTF_8),
                (hash.isEmpty() ? dummyHash : hash).toStringUtf8()));
  }

  private <T> CompletableFuture<T> run(BooleanSupplier isCanceled, Supplier<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    try {
      executor.execute(() -> {
        try {
          if (isCanceled.getAsBoolean()) {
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
