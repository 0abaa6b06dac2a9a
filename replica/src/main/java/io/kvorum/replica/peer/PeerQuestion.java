package io.kvorum.replica.peer;

import com.google.protobuf.ByteString;
import io.kvorum.lease.LeaseId;

/// A question from one member to another.
///
/// @param <A> the type of the answer
public sealed interface PeerQuestion<A extends PeerAnswer> {
  /// The type of the answer. An answer of another type counts as no answer.
  Class<A> answerType();

  /// Asks the leader to renew a lease. It may be asked twice.
  record KeepAlive(LeaseId lease) implements PeerQuestion<PeerAnswer.KeepAlive> {
    @Override
    public Class<PeerAnswer.KeepAlive> answerType() {
      return PeerAnswer.KeepAlive.class;
    }
  }

  /// Asks the leader to propose this command, a change of the membership. It must be asked only
  /// once.
  record Change(ByteString command) implements PeerQuestion<PeerAnswer.Change> {
    @Override
    public Class<PeerAnswer.Change> answerType() {
      return PeerAnswer.Change.class;
    }
  }

  /// Asks any member for the hash of its keys at a revision.
  ///
  /// @param revision the revision, or 0 for the newest one
  record Hash(long revision) implements PeerQuestion<PeerAnswer.Hash> {
    @Override
    public Class<PeerAnswer.Hash> answerType() {
      return PeerAnswer.Hash.class;
    }
  }

  /// Asks any member what its program supports.
  record Version() implements PeerQuestion<PeerAnswer.Version> {
    @Override
    public Class<PeerAnswer.Version> answerType() {
      return PeerAnswer.Version.class;
    }
  }

  /// Asks the leader how long a lease still lives.
  record TimeToLive(LeaseId lease) implements PeerQuestion<PeerAnswer.TimeToLive> {
    @Override
    public Class<PeerAnswer.TimeToLive> answerType() {
      return PeerAnswer.TimeToLive.class;
    }
  }
}
