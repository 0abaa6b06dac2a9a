package io.kvorum.replica.peer;

import com.google.protobuf.ByteString;
import io.kvorum.lease.LeaseId;

/// A request from one member to another.
///
/// @param <A> the response type
public sealed interface PeerQuestion<A extends PeerAnswer> {
  /// The expected response type. A response of any other type is treated as no response.
  Class<A> answerType();

  /// Asks the leader to renew a lease. Safe to retry.
  record KeepAlive(LeaseId lease) implements PeerQuestion<PeerAnswer.KeepAlive> {
    @Override
    public Class<PeerAnswer.KeepAlive> answerType() {
      return PeerAnswer.KeepAlive.class;
    }
  }

  /// Asks the leader to propose a membership change. Must not be retried.
  record Change(ByteString command) implements PeerQuestion<PeerAnswer.Change> {
    @Override
    public Class<PeerAnswer.Change> answerType() {
      return PeerAnswer.Change.class;
    }
  }

  /// Requests the hash of a member's keyspace at a revision.
  ///
  /// @param revision the revision, or 0 for the current revision
  record Hash(long revision) implements PeerQuestion<PeerAnswer.Hash> {
    @Override
    public Class<PeerAnswer.Hash> answerType() {
      return PeerAnswer.Hash.class;
    }
  }

  /// Requests the versions that a member's binary supports.
  record Version() implements PeerQuestion<PeerAnswer.Version> {
    @Override
    public Class<PeerAnswer.Version> answerType() {
      return PeerAnswer.Version.class;
    }
  }

  /// Requests the remaining TTL of a lease from the leader.
  record TimeToLive(LeaseId lease) implements PeerQuestion<PeerAnswer.TimeToLive> {
    @Override
    public Class<PeerAnswer.TimeToLive> answerType() {
      return PeerAnswer.TimeToLive.class;
    }
  }
}
