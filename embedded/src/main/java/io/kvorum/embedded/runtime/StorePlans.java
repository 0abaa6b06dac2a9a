package io.kvorum.embedded.runtime;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.LeaseRecord;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AlarmRequest.AlarmAction;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.proto.command.MemberChange;
import io.kvorum.server.ServerAdmin;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/// Plans for [ClusterAdmin#update] that change keys, leases, alarms, or members. Each returns the
/// commands that are still needed to reach its goal from a server's current state, so it is safe to
/// repeat.
final class StorePlans {
  /// As both the key and the range end, this selects all keys.
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  private StorePlans() {}

  /// Clears all alarms, and then deletes all keys and leases, which a `CORRUPT` alarm would
  /// prevent.
  static List<LogCommand.Builder> emptyStore(ServerAdmin server) {
    List<LogCommand.Builder> commands =
        new ArrayList<>(deactivate(server.clusterState().alarms().all()));
    if (server.store().liveKeyCount() > 0) {
      commands.add(
          command().setDeleteRange(DeleteRangeRequest.newBuilder().setKey(ZERO).setRangeEnd(ZERO)));
    }
    server.store().leases().forEach(lease -> commands.add(revoke(lease)));
    return commands;
  }

  static List<LogCommand.Builder> revokeLease(ServerAdmin server, long leaseId) {
    return server.store().leases().stream()
        .filter(lease -> lease.id() == leaseId)
        .map(StorePlans::revoke)
        .toList();
  }

  static List<LogCommand.Builder> compact(ServerAdmin server) {
    long revision = server.store().currentRevision();
    return revision <= server.store().compactedRevision()
        ? List.of()
        : List.of(command().setCompaction(CompactionRequest.newBuilder().setRevision(revision)));
  }

  static List<LogCommand.Builder> raiseNoSpace(ServerAdmin server) {
    long member = server.status().self().value();
    return List.of(alarm(AlarmAction.ACTIVATE, member, AlarmType.NOSPACE));
  }

  static List<LogCommand.Builder> clearNoSpace(ServerAdmin server) {
    return deactivate(server.clusterState().alarms().ofType(AlarmType.NOSPACE));
  }

  static List<LogCommand.Builder> removeMember(ServerAdmin server, URI peerUrl) {
    return memberIds(server, peerUrl)
        .map(id -> command().setMemberChange(MemberChange.newBuilder().setRemoved(id)))
        .toList();
  }

  /// The ID is random. The usual one depends on the time in seconds, so it would be rejected if the
  /// member is replaced twice within a second.
  static List<LogCommand.Builder> addVoter(ServerAdmin server, URI peerUrl) {
    MemberChange.Added.Builder voter =
        MemberChange.Added.newBuilder()
            .setId(ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE))
            .addPeerUrls(peerUrl.toString());
    return memberIds(server, peerUrl).findAny().isPresent()
        ? List.of()
        : List.of(command().setMemberChange(MemberChange.newBuilder().setAdded(voter)));
  }

  private static Stream<Long> memberIds(ServerAdmin server, URI peerUrl) {
    return server.clusterState().membership().getMembersList().stream()
        .filter(member -> member.getPeerUrlsList().contains(peerUrl.toString()))
        .map(member -> member.getId());
  }

  private static LogCommand.Builder revoke(LeaseRecord lease) {
    return command().setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease.id()));
  }

  private static List<LogCommand.Builder> deactivate(List<AlarmMember> alarms) {
    return alarms.stream()
        .map(active -> alarm(AlarmAction.DEACTIVATE, active.getMemberID(), active.getAlarm()))
        .toList();
  }

  private static LogCommand.Builder alarm(AlarmAction action, long member, AlarmType type) {
    return command()
        .setAlarm(AlarmRequest.newBuilder().setAction(action).setMemberID(member).setAlarm(type));
  }

  private static LogCommand.Builder command() {
    return LogCommand.newBuilder();
  }
}
