package io.kvorum.replica.command;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.proto.command.LogCommand;

/// The identity of a proposal in the log. A result is only given to a request of the same member
/// and the same boot (raft-B4).
///
/// @param sequence the number of the proposal within the boot
public record ProposalId(Proposer proposer, long sequence) {
  /// Returns the identity that is stored in a command.
  public static ProposalId of(LogCommand command) {
    Proposer proposer = new Proposer(new MemberId(command.getMemberId()), command.getBootEpoch());
    return new ProposalId(proposer, command.getSequence());
  }

  /// A member between a start and its next start.
  ///
  /// @param bootEpoch a number that grows with every start of the member
  public record Proposer(MemberId member, long bootEpoch) {}
}
