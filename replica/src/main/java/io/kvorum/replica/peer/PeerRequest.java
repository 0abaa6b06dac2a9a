package io.kvorum.replica.peer;

import com.google.protobuf.ByteString;
import io.kvorum.lease.LeaseId;

/// A request from one member to another.
///
/// @param <RespT> the response type
public sealed interface PeerRequest<RespT extends PeerResponse> {
  /// The expected response type. A response of any other type is treated as no response.
  Class<RespT> responseType();

  /// Asks the leader to renew a lease. Safe to retry.
  record KeepAlive(LeaseId lease) implements PeerRequest<PeerResponse.KeepAlive> {
    @Override
    public Class<PeerResponse.KeepAlive> responseType() {
      return PeerResponse.KeepAlive.class;
    }
  }

  /// Asks the leader to propose a membership change. Must not be retried.
  record Change(ByteString command) implements PeerRequest<PeerResponse.Change> {
    @Override
    public Class<PeerResponse.Change> responseType() {
      return PeerResponse.Change.class;
    }
  }

  /// Requests the hash of a member's keyspace at a revision.
  ///
  /// @param revision the revision, or 0 for the current revision
  record Hash(long revision) implements PeerRequest<PeerResponse.Hash> {
    @Override
    public Class<PeerResponse.Hash> responseType() {
      return PeerResponse.Hash.class;
    }
  }

  /// Requests the versions that a member's binary supports.
  record Version() implements PeerRequest<PeerResponse.Version> {
    @Override
    public Class<PeerResponse.Version> responseType() {
      return PeerResponse.Version.class;
    }
  }

  /// Requests a member's part of an admin call. The payload is opaque to this module.
  record Admin(String method, ByteString payload) implements PeerRequest<PeerResponse.Admin> {
    @Override
    public Class<PeerResponse.Admin> responseType() {
      return PeerResponse.Admin.class;
    }
  }

  /// Requests the remaining TTL of a lease from the leader.
  record TimeToLive(LeaseId lease) implements PeerRequest<PeerResponse.TimeToLive> {
    @Override
    public Class<PeerResponse.TimeToLive> responseType() {
      return PeerResponse.TimeToLive.class;
    }
  }
}
