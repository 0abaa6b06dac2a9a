package io.kvorum.replica.peer;

import com.google.protobuf.ByteString;
import io.kvorum.raft.membership.ConfigChange;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.node.LeaderOperations;
import io.kvorum.raft.node.RaftStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/// Records the membership changes and leadership transfers submitted to the leader's Raft node.
public final class RecordingLeaderOperations implements LeaderOperations {
  public final List<ProposedChange> all = new ArrayList<>();
  public final Map<MemberId, Long> matched = new TreeMap<>();
  public final List<MemberId> stalled = new ArrayList<>();
  public final List<MemberId> transferTargets = new ArrayList<>();
  private final Supplier<RaftStatus> status;

  public record ProposedChange(long token, ConfigChange change, ByteString payload) {}

  public RecordingLeaderOperations(Supplier<RaftStatus> status) {
    this.status = status;
  }

  @Override
  public RaftStatus status() {
    return status.get();
  }

  @Override
  public Map<MemberId, Long> matchIndexes() {
    return matched;
  }

  @Override
  public boolean isDiskStalled(MemberId member) {
    return stalled.contains(member);
  }

  @Override
  public boolean proposeConfigChange(long token, ConfigChange change, ByteString payload) {
    return all.add(new ProposedChange(token, change, payload));
  }

  @Override
  public boolean transferLeadership(long token, MemberId target) {
    transferTargets.add(target);
    return false;
  }
}
