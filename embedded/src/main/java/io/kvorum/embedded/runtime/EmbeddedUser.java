package io.kvorum.embedded.runtime;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.RequestRange;
import io.kvorum.embedded.TestUser;
import io.kvorum.proto.auth.Permission;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.auth.PasswordHasher;

/// Implements [TestUser].
final class EmbeddedUser implements TestUser {
  private final ClusterAdmin admin;
  private final String name;

  private EmbeddedUser(ClusterAdmin admin, String name) {
    this.admin = admin;
    this.name = name;
  }

  static TestUser add(ClusterAdmin admin, String name, String password) {
    ByteString hash = hash(password);
    String goal = "the user " + name + " to be added";
    AuthState auth = admin.awaitCaughtUp(WaitDeadline.start(goal)).store().auth(AuthState::of);
    MemberSettings.checkState(auth.isEnabled(), "authentication is disabled; see rootPassword()");
    MemberSettings.checkArgument(
        !name.isEmpty() && auth.user(name).isEmpty() && auth.role(name).isEmpty(),
        "the name of a user must not be empty or taken: " + name);
    admin.update(goal, server -> AuthPlans.addUser(server, name, hash));
    return new EmbeddedUser(admin, name);
  }

  private static ByteString hash(String password) {
    MemberSettings.checkArgument(
        !password.isEmpty() && !PasswordHasher.isTooLong(password),
        "a password must have from 1 to 72 bytes");
    return new PasswordHasher(Runnable::run, TemporaryClusterBuilder.BCRYPT_COST)
        .hash(password, () -> false)
        .join();
  }

  @Override
  public void grant(String prefix) {
    admin.update("a permission", server -> AuthPlans.grant(server, name, readWrite(prefix)));
  }

  @Override
  public void revoke(String prefix) {
    admin.update("a revocation", server -> AuthPlans.revoke(server, name, readWrite(prefix)));
  }

  @Override
  public void changePassword(String password) {
    ByteString hash = hash(password);
    admin.update("a new password", server -> AuthPlans.changePassword(server, name, hash));
  }

  private static Permission readWrite(String prefix) {
    RequestRange keys = RequestRange.prefix(prefix);
    return Permission.newBuilder()
        .setPermType(Permission.Type.READWRITE)
        .setKey(keys.key())
        .setRangeEnd(keys.end())
        .build();
  }

  @Override
  public String toString() {
    return name;
  }
}
