package io.kvorum.replica.command;

import io.kvorum.replica.proto.command.LogCommand;

/// Who requested a command. The proposing member states it, and the command carries it to all
/// members.
public sealed interface Requester {
  /// A client that has not authenticated.
  Requester NOBODY = new Nobody();

  /// The proposing member itself. No client has requested the command.
  Requester MEMBER = new ProposingMember();

  /// A user of the cluster.
  ///
  /// @param authRevision the revision of the users, roles and permissions against which the request
  ///   was checked
  record User(String name, long authRevision) implements Requester {}

  /// See [#NOBODY].
  record Nobody() implements Requester {}

  /// See [#MEMBER].
  record ProposingMember() implements Requester {}

  /// Returns the requester that is stored in a command.
  static Requester of(LogCommand command) {
    return switch (command.getRequesterCase()) {
      case USER -> new User(command.getUser().getName(), command.getUser().getAuthRevision());
      case MEMBER -> MEMBER;
      case REQUESTER_NOT_SET -> NOBODY;
    };
  }
}
