package io.kvorum.server.rpc;

import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.raft.membership.MemberId;
import java.util.function.LongSupplier;

/// Fills the header that every response carries (spec/api.md §5.2). Safe for any thread.
public final class ResponseHeaders {
  private final ResponseHeader identity;
  private final LongSupplier term;

  /// Creates the headers of one member. `term` returns the current Raft term.
  public ResponseHeaders(long clusterId, MemberId member, LongSupplier term) {
    this.identity =
        ResponseHeader.newBuilder().setClusterId(clusterId).setMemberId(member.value()).build();
    this.term = term;
  }

  /// Returns the header of an answer that shows the store at this revision.
  public ResponseHeader at(long revision) {
    return identity.toBuilder().setRevision(revision).setRaftTerm(term.getAsLong()).build();
  }

  /// Returns a header without a revision, for answers about the membership and for watches that a
  /// compaction has cancelled.
  public ResponseHeader withoutRevision() {
    return identity.toBuilder().setRaftTerm(term.getAsLong()).build();
  }
}
