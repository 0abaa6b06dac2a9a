package io.kvorum.replica.auth;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.proto.auth.Permission;
import io.kvorum.replica.command.Principal;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Compares a user's merged permissions with a brute-force check of each permission against each
/// key.
///
/// Range bounds are the single bytes up to [#KEYS]. The infinitely many keys between two bounds are
/// represented by one: the lower bound plus one more byte.
class MergedPermissionsTest {
  private static final long SEED = 19;
  private static final int KEYS = 12;
  private static final ByteString OPEN_END = ByteString.copyFrom(new byte[1]);
  private static final Principal USER = new Principal.User("user", AuthRecords.REVISION);

  private final Random random = new Random(SEED);

  @Test
  void randomPermissions_merged_matchBruteForceCheck() {
    int allowed = 0;
    for (int round = 0; round < 1_000; round++) {
      List<Permission> permissions = new ArrayList<>();
      for (int i = random.nextInt(6); i >= 0; i--) {
        permissions.add(permission());
      }
      int half = permissions.size() / 2;
      AuthState state =
          new AuthRecords()
              .withRole("one", permissions.subList(0, half).toArray(Permission[]::new))
              .withRole(
                  "two", permissions.subList(half, permissions.size()).toArray(Permission[]::new))
              .withUser("user", "one", "two")
              .state();
      for (int i = 0; i < 10; i++) {
        KeyRange range = range();
        boolean isAllowed =
            state.authorize(USER, RequiredAccess.forRange(range), (_, _) -> false).isEmpty();

        assertThat(isAllowed)
            .as("%s with %s", range, permissions)
            .isEqualTo(isAllowedByBruteForce(range, permissions));
        allowed += isAllowed ? 1 : 0;
      }
    }
    assertThat(allowed).isBetween(1_000, 9_000);
  }

  private static boolean isAllowedByBruteForce(KeyRange range, List<Permission> permissions) {
    return IntStream.rangeClosed(1, KEYS)
        .mapToObj(MergedPermissionsTest::key)
        .flatMap(key -> Stream.of(key, key.concat(key)))
        .filter(range::contains)
        .allMatch(key ->
            permissions.stream()
                .filter(permission -> permission.getPermType() != Permission.Type.WRITE)
                .map(each -> KeyRange.of(each.getKey(), each.getRangeEnd()))
                .anyMatch(permitted -> permitted.contains(key)));
  }

  private Permission permission() {
    int start = 1 + random.nextInt(KEYS);
    return Permission.newBuilder()
        .setPermTypeValue(random.nextInt(3))
        .setKey(key(start))
        .setRangeEnd(endAfter(start))
        .build();
  }

  private KeyRange range() {
    int start = 1 + random.nextInt(KEYS);
    return KeyRange.of(key(start), endAfter(start));
  }

  private ByteString endAfter(int start) {
    if (random.nextInt(4) == 0) {
      return ByteString.EMPTY; // a single key
    }
    int end = start + 1 + random.nextInt(4);
    return end > KEYS ? OPEN_END : key(end);
  }

  private static ByteString key(int number) {
    return ByteString.copyFrom(new byte[] {(byte) number});
  }
}
