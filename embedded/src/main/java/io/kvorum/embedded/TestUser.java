package io.kvorum.embedded;

/// A user from [TestCluster#addUser], with a role of the same name. Each method returns once all
/// reachable members have applied its change. The rules for exceptions in [TestCluster] apply.
/// Thread-safe.
public interface TestUser {
  /// Lets the user read and write the keys that start with `prefix`.
  ///
  /// @throws IllegalStateException if the user no longer exists
  void grant(String prefix);

  /// Takes back what [#grant] has given for `prefix`, if anything.
  ///
  /// @throws IllegalStateException if the user no longer exists
  void revoke(String prefix);

  /// Changes the password, which also invalidates the user's tokens.
  ///
  /// @throws IllegalStateException if the user no longer exists
  void changePassword(String password);
}
