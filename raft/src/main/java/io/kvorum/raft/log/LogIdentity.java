package io.kvorum.raft.log;

import io.kvorum.raft.membership.MemberId;
import java.util.UUID;

/// The cluster, member and data directory that a log belongs to. It is stored in every segment, and
/// a log with a different identity is rejected (raft-RC6).
///
/// @param clusterId the cluster ID, unsigned
/// @param logId the data directory's random ID, which changes when the disk is wiped
public record LogIdentity(long clusterId, MemberId memberId, UUID logId) {
  @Override
  public String toString() {
    return "member %s of cluster %x (log %s)".formatted(memberId, clusterId, logId);
  }
}
