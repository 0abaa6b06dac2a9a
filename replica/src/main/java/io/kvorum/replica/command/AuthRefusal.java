package io.kvorum.replica.command;

/// Why a request is refused that concerns users, roles or permissions, or that its requester may
/// not make (spec/api.md §3.7).
public enum AuthRefusal {
  /// The requester has not said who it is. Also refuses to add a user without a name.
  USER_EMPTY,
  /// The token is malformed, expired or unknown.
  INVALID_TOKEN,
  /// Users or roles have changed since the requester was identified.
  OLD_REVISION,
  /// The requester lacks a right that the request needs.
  PERMISSION_DENIED,
  USER_NOT_FOUND,
  USER_EXISTS,
  ROLE_EMPTY,
  ROLE_NOT_FOUND,
  ROLE_EXISTS,
  /// The user does not have the role that is to be revoked.
  ROLE_NOT_GRANTED,
  /// The request to grant a permission does not say which.
  PERMISSION_NOT_GIVEN,
  /// The role does not have exactly the permission that is to be revoked.
  PERMISSION_NOT_GRANTED,
  /// The change would lock everybody out, or the range of a permission is empty.
  INVALID_MANAGEMENT,
  /// Access control cannot be turned on without the user `root`.
  ROOT_USER_MISSING,
  /// Access control cannot be turned on as long as the user `root` does not have the role `root`.
  ROOT_ROLE_MISSING,
  /// Nobody can log in while access control is off.
  NOT_ENABLED,
  /// There is no such user, or the password is wrong.
  LOGIN_FAILED,
  /// The user was added without a password, so he cannot log in with one.
  NO_PASSWORD
}
