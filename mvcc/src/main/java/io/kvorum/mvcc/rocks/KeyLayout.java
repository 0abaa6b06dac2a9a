package io.kvorum.mvcc.rocks;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Key encodings for the column families that do not use raw user keys, plus byte order utilities.
///
/// ```
/// history     main 8 B | sub 4 B                 big-endian
/// lease       'L' | id 8 B
/// attachment  'A' | id 8 B | user key
/// ```
public final class KeyLayout {
  /// The key of the [StateRecord] in the `meta` column family.
  public static final String STATE_KEY = "state";

  /// The key of the marker for [SpilledDeletes] in the `meta` column family.
  static final String UNDO_KEY = "undo";

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
  private static final int LEASE_PREFIX_BYTES = 1 + Long.BYTES;
  private static final int HISTORY_KEY_BYTES = Long.BYTES + Integer.BYTES;

  private KeyLayout() {}

  public static byte[] historyKey(long mainRevision, int subRevision) {
    byte[] key = new byte[HISTORY_KEY_BYTES];
    LONG.set(key, 0, mainRevision);
    INT.set(key, Long.BYTES, subRevision);
    return key;
  }

  static long parseMainRevision(byte[] key) {
    checkHistoryKey(key);
    return (long) LONG.get(key, 0);
  }

  static int parseSubRevision(byte[] key) {
    checkHistoryKey(key);
    return (int) INT.get(key, Long.BYTES);
  }

  private static void checkHistoryKey(byte[] key) {
    if (key.length != HISTORY_KEY_BYTES) {
      throw StorageException.corruption("invalid history key length: %d", key.length);
    }
  }

  public static byte[] stateKey() {
    return metaKey(STATE_KEY);
  }

  static byte[] metaKey(String name) {
    return name.getBytes(StandardCharsets.UTF_8);
  }

  static String metaName(byte[] key) {
    return new String(key, StandardCharsets.UTF_8);
  }

  static byte[] leaseKey(long id) {
    byte[] key = new byte[LEASE_PREFIX_BYTES];
    key[0] = 'L';
    putFixed64(key, 1, id);
    return key;
  }

  static byte[] attachmentPrefix(long leaseId) {
    byte[] prefix = leaseKey(leaseId);
    prefix[0] = 'A';
    return prefix;
  }

  static byte[] attachmentKey(long leaseId, byte[] userKey) {
    byte[] key = Arrays.copyOf(attachmentPrefix(leaseId), LEASE_PREFIX_BYTES + userKey.length);
    System.arraycopy(userKey, 0, key, LEASE_PREFIX_BYTES, userKey.length);
    return key;
  }

  static byte[] attachedUserKey(byte[] attachmentKey) {
    return Arrays.copyOfRange(attachmentKey, LEASE_PREFIX_BYTES, attachmentKey.length);
  }

  static long leaseId(byte[] leaseKey) {
    return getFixed64(leaseKey, 1);
  }

  static long getFixed64(byte[] bytes, int offset) {
    return (long) LONG.get(bytes, offset);
  }

  static void putFixed64(byte[] bytes, int offset, long value) {
    LONG.set(bytes, offset, value);
  }

  /// Returns the smallest key greater than `key`.
  public static byte[] successor(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
  }

  /// Returns the smallest key greater than every key with this prefix, or `null` if there is none.
  static byte @Nullable [] prefixEnd(byte[] prefix) {
    for (int last = prefix.length - 1; last >= 0; last--) {
      if (prefix[last] != (byte) 0xff) {
        byte[] end = Arrays.copyOf(prefix, last + 1);
        end[last]++;
        return end;
      }
    }
    return null;
  }

  /// Returns whether `key` is below the exclusive bound `end`; `null` means unbounded.
  public static boolean isBefore(byte[] key, byte @Nullable [] end) {
    return end == null || Arrays.compareUnsigned(key, end) < 0;
  }
}
