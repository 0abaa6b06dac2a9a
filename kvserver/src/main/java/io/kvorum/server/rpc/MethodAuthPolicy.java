package io.kvorum.server.rpc;

import io.kvorum.replica.auth.RequiredAccess;

/// Defines when calls to an RPC method are authorized while auth is enabled. Methods without a row
/// in the [RpcTable] are denied.
public enum MethodAuthPolicy {
  /// No authorization is required: the method is open to all clients.
  PUBLIC,
  /// Requires an authenticated user. Checked on arrival and again before responding, because the
  /// response reflects the member's state at that time. If the method accesses keys, the handler
  /// also checks key permissions.
  ANY_USER,
  /// Like [#ANY_USER], but requires the `root` role.
  ROOT,
  /// A mutation that requires the `root` role. Checked only on arrival; the response is always
  /// sent, because the client needs to know the outcome.
  ROOT_MUTATION,
  /// Authorized by the handler, against the state that it builds the response from.
  ON_READ,
  /// Authorized by every member when it applies the command.
  ON_APPLY,
  /// No policy is defined for the method, so all calls are denied.
  UNDEFINED;

  /// Returns the access required when the request arrives.
  public RequiredAccess requestAccess() {
    return switch (this) {
      case PUBLIC, ON_READ, ON_APPLY -> RequiredAccess.NONE;
      case ANY_USER -> RequiredAccess.ANY_USER;
      case ROOT, ROOT_MUTATION -> RequiredAccess.ROOT;
      case UNDEFINED -> RequiredAccess.MEMBERS_ONLY;
    };
  }

  /// Returns the access required when the response is sent.
  public RequiredAccess responseAccess() {
    return this == ROOT_MUTATION ? RequiredAccess.NONE : requestAccess();
  }
}
