package io.kvorum.replica.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.common.Digests;
import io.kvorum.replica.command.Principal;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/// Tracks the simple tokens issued through the log. A token consists of a 16-letter secret and the
/// index of its log entry: `kXbRtQwZmNpLsDfG.1234`. Only the client holds the secret; the log and
/// this class store its hash.
///
/// Each member keeps the tokens in memory and expires idle ones based on its local clock. Clients
/// must reauthenticate after a restart.
///
/// Only the `apply` thread adds and removes tokens; lookups are thread-safe.
public final class SimpleTokenProvider implements TokenProvider {
  /// The maximum number of tokens per user; each client needs one. At the limit, expired tokens are
  /// evicted, or else the least recently used one, so that a user cannot exhaust memory.
  static final int MAX_TOKENS_PER_USER = 4_096;

  private static final int SECRET_LENGTH = 16;
  private static final String LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  private static final int MAX_INDEX_DIGITS = 18;

  private final LongSupplier nanoClock;
  private final long ttlNanos;

  @SuppressWarnings("HashCollisions") // the keys are digests of secrets that members choose
  private final Map<ByteString, IssuedToken> bySecretHash = new ConcurrentHashMap<>();

  private final Map<String, Deque<IssuedToken>> byUser = new TreeMap<>(); // in issue order

  private static final class IssuedToken {
    final String user;
    final ByteString secretHash;
    final long index;
    volatile long lastUsedNanos;

    IssuedToken(String user, ByteString secretHash, long index, long nowNanos) {
      this.user = user;
      this.secretHash = secretHash;
      this.index = index;
      this.lastUsedNanos = nowNanos;
    }
  }

  /// @param ttl how long an unused token stays valid
  public SimpleTokenProvider(Duration ttl, LongSupplier nanoClock) {
    this.ttlNanos = ttl.toNanos();
    this.nanoClock = nanoClock;
  }

  /// Returns a new secret.
  public static String newSecret(RandomGenerator random) {
    StringBuilder secret = new StringBuilder(SECRET_LENGTH);
    for (int i = 0; i < SECRET_LENGTH; i++) {
      secret.append(LETTERS.charAt(random.nextInt(LETTERS.length())));
    }
    return secret.toString();
  }

  /// Returns the token to send to the client.
  ///
  /// @param index the index of the Authenticate entry
  public static String token(String secret, long index) {
    return secret + "." + index;
  }

  public static ByteString hashSecret(String secret) {
    return UnsafeByteOperations.unsafeWrap(
        Digests.sha256().digest(secret.getBytes(StandardCharsets.UTF_8)));
  }

  @Override
  public Optional<Principal.User> resolve(String token, long authRevision) {
    long index = parseIndex(token);
    if (index < 0) {
      return Optional.empty();
    }
    IssuedToken issuedToken = bySecretHash.get(hashSecret(token.substring(0, token.indexOf('.'))));
    long nowNanos = nanoClock.getAsLong();
    if (issuedToken == null || issuedToken.index != index || hasExpired(issuedToken, nowNanos)) {
      return Optional.empty();
    }
    issuedToken.lastUsedNanos = nowNanos;
    return Optional.of(new Principal.User(issuedToken.user, authRevision));
  }

  private boolean hasExpired(IssuedToken issuedToken, long nowNanos) {
    return nowNanos - issuedToken.lastUsedNanos >= ttlNanos;
  }

  @Override
  public boolean mayBecomeValid(String token, long appliedIndex) {
    return parseIndex(token) > appliedIndex;
  }

  /// Returns the log index embedded in a token, or −1 if the token is malformed. Runs on every
  /// call, so it avoids regular expressions.
  private static long parseIndex(String token) {
    int digits = token.length() - token.indexOf('.') - 1;
    if (digits < 1 || digits > MAX_INDEX_DIGITS || digits == token.length()) {
      return -1;
    }
    long index = 0;
    for (int i = token.length() - digits; i < token.length(); i++) {
      int digit = token.charAt(i) - '0';
      if (digit < 0 || digit > 9) {
        return -1;
      }
      index = 10 * index + digit;
    }
    return index;
  }

  /// Registers a newly issued token. Called on the `apply` thread.
  ///
  /// @param index the index of the Authenticate entry
  public void register(String user, ByteString secretHash, long index) {
    long nowNanos = nanoClock.getAsLong();
    Deque<IssuedToken> userTokens = byUser.computeIfAbsent(user, key -> new ArrayDeque<>());
    while (!userTokens.isEmpty() && hasExpired(userTokens.getFirst(), nowNanos)) {
      bySecretHash.remove(userTokens.removeFirst().secretHash);
    }
    if (userTokens.size() >= MAX_TOKENS_PER_USER) {
      IssuedToken evicted = leastRecentlyUsed(userTokens);
      userTokens.remove(evicted);
      bySecretHash.remove(evicted.secretHash);
    }
    IssuedToken issuedToken = new IssuedToken(user, secretHash, index, nowNanos);
    userTokens.addLast(issuedToken);
    bySecretHash.put(secretHash, issuedToken);
  }

  /// Returns the least recently used token, which is an expired one if any has expired. A linear
  /// scan keeps lookups lock-free and is far cheaper than the password check that precedes it.
  private static IssuedToken leastRecentlyUsed(Deque<IssuedToken> tokens) {
    IssuedToken oldest = tokens.getFirst();
    for (IssuedToken token : tokens) {
      if (token.lastUsedNanos - oldest.lastUsedNanos < 0) {
        oldest = token;
      }
    }
    return oldest;
  }

  /// Invalidates all of a user's tokens. Called on the `apply` thread.
  public void invalidateUser(String user) {
    Deque<IssuedToken> userTokens = byUser.remove(user);
    if (userTokens != null) {
      userTokens.forEach(issuedToken -> bySecretHash.remove(issuedToken.secretHash));
    }
  }

  /// Invalidates all tokens. Called on the `apply` thread.
  public void invalidateAll() {
    byUser.clear();
    bySecretHash.clear();
  }
}
