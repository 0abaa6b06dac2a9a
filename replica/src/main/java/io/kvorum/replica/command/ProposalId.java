package io.kvorum.replica.command;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.proto.command.LogCommand;

/// Identifies a proposal in the log. A result is delivered only to a request from the same member
/// and boot epoch (raft-B4).
///
/// @param sequence the sequence number within the boot epoch
public record ProposalId(Proposer proposer, long sequence) {
  /// Returns the ID stored in a command.
  public static ProposalId of(LogCommand command) {
    Proposer proposer = new Proposer(new MemberId(command.getMemberId()), command.getBootEpoch());
    return new ProposalId(proposer, command.getSequence());
  }

  /// One incarnation of a member.
  ///
  /// @param bootEpoch increases on every restart
  public record Proposer(MemberId member, long bootEpoch) {}
}
