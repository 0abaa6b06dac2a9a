package io.kvorum.cli.ctl.form;

import com.google.protobuf.MessageLite;
import io.kvorum.proto.etcd.AlarmResponse;
import io.kvorum.proto.etcd.AuthRoleGetResponse;
import io.kvorum.proto.etcd.AuthRoleListResponse;
import io.kvorum.proto.etcd.AuthStatusResponse;
import io.kvorum.proto.etcd.AuthUserGetResponse;
import io.kvorum.proto.etcd.AuthUserListResponse;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.DowngradeRequest.DowngradeAction;
import io.kvorum.proto.etcd.DowngradeResponse;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.proto.etcd.LeaseLeasesResponse;
import io.kvorum.proto.etcd.LeaseRevokeResponse;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.proto.etcd.MemberAddResponse;
import io.kvorum.proto.etcd.MemberListResponse;
import io.kvorum.proto.etcd.MemberPromoteResponse;
import io.kvorum.proto.etcd.MemberRemoveResponse;
import io.kvorum.proto.etcd.MemberUpdateResponse;
import io.kvorum.proto.etcd.MoveLeaderResponse;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.etcd.WatchResponse;
import java.util.List;

/// Prints answers in one output form. A form throws [NoSuchForm] for kinds of answers that it
/// cannot print.
public interface Form {
  /// The name of the form in `--write-out`.
  String name();

  private NoSuchForm refusal() {
    return new NoSuchForm(name() + " not supported as output format");
  }

  default void put(PutResponse response) {
    throw refusal();
  }

  default void get(RangeResponse response) {
    throw refusal();
  }

  default void delete(DeleteRangeResponse response) {
    throw refusal();
  }

  default void txn(TxnResponse response) {
    throw refusal();
  }

  default void watch(WatchResponse response) {
    throw refusal();
  }

  default void granted(LeaseGrantResponse response) {
    throw refusal();
  }

  default void revoked(long lease, LeaseRevokeResponse response) {
    throw refusal();
  }

  default void renewed(LeaseKeepAliveResponse response) {
    throw refusal();
  }

  default void timeToLive(LeaseTimeToLiveResponse response, Detail detail) {
    throw refusal();
  }

  default void leases(LeaseLeasesResponse response) {
    throw refusal();
  }

  default void members(MemberListResponse response) {
    throw refusal();
  }

  default void memberAdded(MemberAddResponse response) {
    throw refusal();
  }

  default void memberRemoved(long member, MemberRemoveResponse response) {
    throw refusal();
  }

  default void memberUpdated(long member, MemberUpdateResponse response) {
    throw refusal();
  }

  default void memberPromoted(long member, MemberPromoteResponse response) {
    throw refusal();
  }

  default void alarms(AlarmResponse response) {
    throw refusal();
  }

  /// Prints the answer to a change of users or roles.
  ///
  /// @param outcome what has changed, in the words of etcdctl
  default void authChanged(String outcome, MessageLite response, ResponseHeader header) {
    throw refusal();
  }

  default void authStatus(AuthStatusResponse response) {
    throw refusal();
  }

  default void user(String name, AuthUserGetResponse response) {
    throw refusal();
  }

  default void users(AuthUserListResponse response) {
    throw refusal();
  }

  default void role(String name, AuthRoleGetResponse response) {
    throw refusal();
  }

  default void roles(AuthRoleListResponse response) {
    throw refusal();
  }

  default void leaderMoved(long from, long to, MoveLeaderResponse response) {
    throw refusal();
  }

  default void downgrade(DowngradeAction action, DowngradeResponse response) {
    throw refusal();
  }

  default void health(List<EndpointHealth> endpoints) {
    throw refusal();
  }

  default void status(List<EndpointStatus> endpoints) {
    throw refusal();
  }

  default void hashes(List<EndpointHash> endpoints) {
    throw refusal();
  }

  default void backup(BackupStatus backup) {
    throw refusal();
  }

  /// Whether the user asked for the keys attached to a lease.
  enum Detail {
    WITHOUT_KEYS,
    WITH_KEYS
  }
}
