package io.kvorum.replica.command;

import io.kvorum.replica.proto.command.LogCommand;

/// The identity on whose behalf a command runs. Determined by the proposing member and replicated
/// with the command.
public sealed interface Requester {
  /// An unauthenticated client.
  Requester NOBODY = new Nobody();

  /// The proposing member itself, for internal commands.
  Requester MEMBER = new ProposingMember();

  /// An authenticated user.
  ///
  /// @param authRevision the auth revision at which the request was checked
  record User(String name, long authRevision) implements Requester {}

  /// See [#NOBODY].
  record Nobody() implements Requester {}

  /// See [#MEMBER].
  record ProposingMember() implements Requester {}

  /// Returns the principal stored in a command.
  static Requester of(LogCommand command) {
    return switch (command.getRequesterCase()) {
      case USER -> new User(command.getUser().getName(), command.getUser().getAuthRevision());
      case MEMBER -> MEMBER;
      case REQUESTER_NOT_SET -> NOBODY;
    };
  }
}
