package io.kvorum.server.pipeline;

import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.raft.membership.MemberId;
import java.util.function.LongSupplier;

/// Builds the header included in every response (spec/api.md §5.2). Thread-safe.
public final class ResponseHeaders {
  private final ResponseHeader template;
  private final LongSupplier term;
  private final LongSupplier leader;

  /// Creates a header factory for a member.
  ///
  /// @param term supplies the current Raft term
  /// @param leader supplies the leader's ID, or 0 if there is none
  public ResponseHeaders(long clusterId, MemberId member, LongSupplier term, LongSupplier leader) {
    this.template =
        ResponseHeader.newBuilder().setClusterId(clusterId).setMemberId(member.value()).build();
    this.term = term;
    this.leader = leader;
  }

  /// Returns the header for a response at the given store revision.
  public ResponseHeader at(long revision) {
    return template.toBuilder()
        .setRevision(revision)
        .setRaftTerm(term.getAsLong())
        .setLeaderId(leader.getAsLong())
        .build();
  }

  /// Returns a header without a revision, for membership responses and for watches canceled by a
  /// compaction.
  public ResponseHeader withoutRevision() {
    return at(0);
  }
}
