package io.kvorum.replica.auth;

import static io.kvorum.mvcc.KeyOrder.KEY_ORDER;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.ApplyBatch;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.auth.Role;
import io.kvorum.proto.auth.User;
import io.kvorum.replica.proto.storage.AuthStatus;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/// Builds test users and roles, with auth enabled. `root` has the `root` role.
public final class AuthRecords {
  /// The auth revision of these records.
  public static final long REVISION = 7;

  private final NavigableMap<ByteString, ByteString> records = new TreeMap<>(KEY_ORDER);

  public AuthRecords() {
    records.put(
        AuthState.statusKey(),
        AuthStatus.newBuilder()
            .setVersion(1)
            .setEnabled(true)
            .setRevision(REVISION)
            .build()
            .toByteString());
    withUser("root", "root");
  }

  public AuthRecords withUser(String name, String... roles) {
    return withUserAndPassword(name, ByteString.EMPTY, roles);
  }

  /// Adds a user who can authenticate.
  ///
  /// @param hash the password hash
  public AuthRecords withUserAndPassword(String name, ByteString hash, String... roles) {
    User user =
        User.newBuilder()
            .setName(ByteString.copyFromUtf8(name))
            .setPassword(hash)
            .addAllRoles(List.of(roles))
            .build();
    records.put(AuthState.userKey(name), user.toByteString());
    return this;
  }

  public AuthRecords withRole(String name, Permission... permissions) {
    Role role =
        Role.newBuilder()
            .setName(ByteString.copyFromUtf8(name))
            .addAllKeyPermission(List.of(permissions))
            .build();
    records.put(AuthState.roleKey(name), role.toByteString());
    return this;
  }

  public AuthState state() {
    return AuthState.of(records);
  }

  /// Writes the records to a store.
  public void store(ApplyBatch batch) {
    records.forEach(batch::putAuth);
  }

  /// Returns a permission. `rangeEnd` has the same meaning as in the API.
  public static Permission allow(Permission.Type type, String key, String rangeEnd) {
    return Permission.newBuilder()
        .setPermType(type)
        .setKey(ByteString.copyFromUtf8(key))
        .setRangeEnd(ByteString.copyFromUtf8(rangeEnd))
        .build();
  }
}
