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

/// The tokens that were issued through the log. A token consists of a secret of 16 letters and the
/// index of its log entry: `kXbRtQwZmNpLsDfG.1234`. Only its owner knows the secret: the log and
/// this class have nothing but its hash.
///
/// Every member keeps the tokens in memory, each with its own clock. A token that is not used for
/// some time expires. After a restart, clients log in again.
///
/// The thread `apply` adds and removes tokens, any thread may look them up.
public final class SimpleTokens implements Tokens {
  /// How many tokens a user may have. Each client needs one. At the limit, expired tokens are
  /// evicted, or else the least recently used one, so that nobody can fill the memory with tokens.
  static final int MAX_PER_USER = 4_096;

  private static final int SECRET_LETTERS = 16;
  private static final String LETTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  private static final int MAX_INDEX_DIGITS = 18;

  private final LongSupplier nanoClock;
  private final long lifeNanos;
  private final Map<ByteString, Issued> bySecretHash = new ConcurrentHashMap<>();
  private final Map<String, Deque<Issued>> byUser = new TreeMap<>(); // in the order of issue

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

  /// @param life how long a token that nobody uses is valid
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

  /// Returns the token that the client gets.
  ///
  /// @param index of the entry in which the login was logged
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

  /// Returns the index that stands in a token, or −1 if the token has another form. Both methods
  /// above need it for every call, so this uses no regular expression.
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

  /// Adds the token of a login. Thread `apply`.
  ///
  /// @param index of the entry with the login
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

  /// Returns an expired token if there is one. A scan keeps lookups free of locks, and costs far
  /// less than the password check that precedes it.
  private static Issued leastRecentlyUsed(Deque<Issued> tokens) {
    Issued oldest = tokens.getFirst();
    for (Issued token : tokens) {
      if (token.usedNanos - oldest.usedNanos < 0) {
        oldest = token;
      }
    }
    return oldest;
  }

  /// Ends all tokens of a user. Thread `apply`.
  public void endAllOf(String user) {
    Deque<Issued> all = byUser.remove(user);
    if (all != null) {
      all.forEach(issued -> bySecretHash.remove(issued.secretHash));
    }
  }

  /// Ends all tokens. Thread `apply`.
  public void endAll() {
    byUser.clear();
    bySecretHash.clear();
  }
}
