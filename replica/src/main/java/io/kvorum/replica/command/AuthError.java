package io.kvorum.replica.command;

/// The reason an authentication, authorization or auth management request is rejected (spec/api.md
/// §3.7).
public enum AuthError {
  /// The caller is unauthenticated, or the user to be added has an empty name.
  USER_EMPTY,
  /// The token is malformed, expired or unknown.
  INVALID_TOKEN,
  /// Users or roles have changed since the caller was authenticated.
  OLD_REVISION,
  /// The caller lacks a required permission.
  PERMISSION_DENIED,
  USER_NOT_FOUND,
  USER_EXISTS,
  ROLE_EMPTY,
  ROLE_NOT_FOUND,
  ROLE_EXISTS,
  /// The role to revoke is not granted to the user.
  ROLE_NOT_GRANTED,
  /// The grant request does not specify a permission.
  PERMISSION_NOT_GIVEN,
  /// The role has no permission that exactly matches the one to revoke.
  PERMISSION_NOT_GRANTED,
  /// The change would lock out all users, or the permission's key range is empty.
  INVALID_MANAGEMENT,
  /// Auth cannot be enabled because the `root` user does not exist.
  ROOT_USER_MISSING,
  /// Auth cannot be enabled because the `root` user does not have the `root` role.
  ROOT_ROLE_MISSING,
  /// Authentication was attempted while auth is disabled.
  NOT_ENABLED,
  /// The user does not exist or the password is wrong.
  AUTH_FAILED,
  /// The user was created without a password and cannot use password authentication.
  NO_PASSWORD,
  /// Users and roles would take more heap than the proposer allows.
  STORE_FULL
}
