package io.kvorum.replica.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.replica.command.Requester;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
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
public final class SimpleTokens implements Tokens {
  /// The maximum number of tokens per user; each client needs one. At the limit, expired tokens are
  /// evicted, or else the least recently used one, so that a user cannot exhaust memory.
  static final int MAX_PER_USER = 4_096;

  private static final int SECRET_LETTERS = 16;
  private static final String LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  private static final int MAX_INDEX_DIGITS = 18;

  private final LongSupplier nanoClock;
  private final long lifeNanos;
  private final Map<ByteString, Issued> bySecretHash = new ConcurrentHashMap<>();
  private final Map<String, Deque<Issued>> byUser = new TreeMap<>(); // in issue order

  private static final class Issued {
    final String user;
    final ByteString secretHash;
    final long index;
    volatile long usedNanos;

    Issued(String user, ByteString secretHash, long index, long nowNanos) {
      this.user = user;
      this.secretHash = secretHash;
      this.index = index;
      this.usedNanos = nowNanos;
    }
  }

  /// @param life how long an unused token stays valid
  public SimpleTokens(Duration life, LongSupplier nanoClock) {
    this.lifeNanos = life.toNanos();
    this.nanoClock = nanoClock;
  }

  /// Returns a new secret.
  public static String newSecret(RandomGenerator random) {
    StringBuilder secret = new StringBuilder(SECRET_LETTERS);
    for (int i = 0; i < SECRET_LETTERS; i++) {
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

  public static ByteString hashOf(String secret) {
    return UnsafeByteOperations.unsafeWrap(
        sha256().digest(secret.getBytes(StandardCharsets.UTF_8)));
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  @Override
  public Optional<Requester.User> owner(String token, long authRevision) {
    long index = indexIn(token);
    if (index < 0) {
      return Optional.empty();
    }
    Issued issued = bySecretHash.get(hashOf(token.substring(0, token.indexOf('.'))));
    long nowNanos = nanoClock.getAsLong();
    if (issued == null || issued.index != index || hasExpired(issued, nowNanos)) {
      return Optional.empty();
    }
    issued.usedNanos = nowNanos;
    return Optional.of(new Requester.User(issued.user, authRevision));
  }

  private boolean hasExpired(Issued issued, long nowNanos) {
    return nowNanos - issued.usedNanos >= lifeNanos;
  }

  @Override
  public boolean mayFollow(String token, long appliedIndex) {
    return indexIn(token) > appliedIndex;
  }

  /// Returns the log index embedded in a token, or −1 if the token is malformed. Runs on every
  /// call, so it avoids regular expressions.
  private static long indexIn(String token) {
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
  public void issued(String user, ByteString secretHash, long index) {
    long nowNanos = nanoClock.getAsLong();
    Deque<Issued> all = byUser.computeIfAbsent(user, key -> new ArrayDeque<>());
    while (!all.isEmpty() && hasExpired(all.getFirst(), nowNanos)) {
      bySecretHash.remove(all.removeFirst().secretHash);
    }
    if (all.size() >= MAX_PER_USER) {
      Issued evicted = leastRecentlyUsed(all);
      all.remove(evicted);
      bySecretHash.remove(evicted.secretHash);
    }
    Issued issued = new Issued(user, secretHash, index, nowNanos);
    all.addLast(issued);
    bySecretHash.put(secretHash, issued);
  }

  /// Returns an expired token if there is one. A linear scan keeps lookups lock-free and is far
  /// cheaper than the password check that precedes it.
  private static Issued leastRecentlyUsed(Deque<Issued> tokens) {
    Issued oldest = tokens.getFirst();
    for (Issued token : tokens) {
      if (token.usedNanos - oldest.usedNanos < 0) {
        oldest = token;
      }
    }
    return oldest;
  }

  /// Invalidates all of a user's tokens. Called on the `apply` thread.
  public void endAllOf(String user) {
    Deque<Issued> all = byUser.remove(user);
    if (all != null) {
      all.forEach(issued -> bySecretHash.remove(issued.secretHash));
    }
  }

  /// Invalidates all tokens. Called on the `apply` thread.
  public void endAll() {
    byUser.clear();
    bySecretHash.clear();
  }
}
