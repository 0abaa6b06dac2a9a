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
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;

/// Writes the answer in the encoding of the protocol. Of answers about leases it writes only the
/// header, as etcdctl does.
record ProtobufForm(PrintStream output) implements Form {
  @Override
  public String name() {
    return "protobuf";
  }

  private void write(MessageLite message) {
    try {
      message.writeTo(output);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void put(PutResponse response) {
    write(response);
  }

  @Override
  public void get(RangeResponse response) {
    write(response);
  }

  @Override
  public void delete(DeleteRangeResponse response) {
    write(response);
  }

  @Override
  public void txn(TxnResponse response) {
    write(response);
  }

  @Override
  public void watch(WatchResponse response) {
    write(response.toBuilder().clearCancelReason().build());
  }

  @Override
  public void granted(LeaseGrantResponse response) {
    write(response.getHeader());
  }

  @Override
  public void renewed(LeaseKeepAliveResponse response) {
    write(response.getHeader());
  }

  @Override
  public void timeToLive(LeaseTimeToLiveResponse response, Detail detail) {
    write(response.getHeader());
  }

  @Override
  public void leases(LeaseLeasesResponse response) {
    write(response.getHeader());
  }

  @Override
  public void members(MemberListResponse response) {
    write(response);
  }

  @Override
  public void memberAdded(MemberAddResponse response) {
    write(response);
  }

  @Override
  public void memberRemoved(long member, MemberRemoveResponse response) {
    write(response);
  }

  @Override
  public void memberUpdated(long member, MemberUpdateResponse response) {
    write(response);
  }

  @Override
  public void memberPromoted(long member, MemberPromoteResponse response) {
    write(response);
  }

  @Override
  public void alarms(AlarmResponse response) {
    write(response);
  }

  @Override
  public void authChanged(String outcome, MessageLite response, ResponseHeader header) {
    write(response);
  }

  @Override
  public void authStatus(AuthStatusResponse response) {
    write(response);
  }

  @Override
  public void user(String name, AuthUserGetResponse response) {
    write(response);
  }

  @Override
  public void users(AuthUserListResponse response) {
    write(response);
  }

  @Override
  public void role(String name, AuthRoleGetResponse response) {
    write(response);
  }

  @Override
  public void roles(AuthRoleListResponse response) {
    write(response);
  }

  @Override
  public void leaderMoved(long from, long to, MoveLeaderResponse response) {
    write(response);
  }

  @Override
  public void downgrade(DowngradeAction action, DowngradeResponse response) {
    write(response);
  }
}
