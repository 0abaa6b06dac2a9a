package io.kvorum.replica.command;

import io.kvorum.replica.proto.command.LogCommand;

/// The identity on whose behalf a command runs. Determined by the proposing member and replicated
/// with the command.
public sealed interface Principal {
  /// An unauthenticated client.
  Principal ANONYMOUS = new Anonymous();

  /// The proposing member itself, for internal commands.
  Principal MEMBER = new ProposingMember();

  /// An authenticated user.
  ///
  /// @param authRevision the auth revision at which the request was checked
  record User(String name, long authRevision) implements Principal {}

  /// See [#ANONYMOUS].
  record Anonymous() implements Principal {}

  /// See [#MEMBER].
  record ProposingMember() implements Principal {}

  /// Returns the principal stored in a command.
  static Principal of(LogCommand command) {
    return switch (command.getPrincipalCase()) {
      case USER -> new User(command.getUser().getName(), command.getUser().getAuthRevision());
      case MEMBER -> MEMBER;
      case PRINCIPAL_NOT_SET -> ANONYMOUS;
    };
  }
}
