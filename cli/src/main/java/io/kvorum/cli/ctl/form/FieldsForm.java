package io.kvorum.cli.ctl.form;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.kvorum.cli.ctl.golang.Quoted;
import io.kvorum.cli.ctl.golang.Utf8;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmResponse;
import io.kvorum.proto.etcd.AuthRoleGetResponse;
import io.kvorum.proto.etcd.AuthRoleListResponse;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.HashKVResponse;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.proto.etcd.LeaseLeasesResponse;
import io.kvorum.proto.etcd.LeaseRevokeResponse;
import io.kvorum.proto.etcd.LeaseStatus;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.MemberListResponse;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.StatusResponse;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import java.io.PrintStream;
import java.util.List;

/// Prints one line `"Name" : value` per field.
///
/// @param isHex whether ids are hexadecimal
record FieldsForm(PrintStream output, boolean isHex) implements Form {
  @Override
  public String name() {
    return "fields";
  }

  private void field(String name, Object value) {
    output.append('"').append(name).append("\" : ").append(value.toString()).append('\n');
  }

  private void quoted(String name, ByteString value) {
    field(name, Quoted.quote(Texts.bytes(value)));
  }

  private void quoted(String name, String value) {
    field(name, Quoted.quote(value));
  }

  private void unsigned(String name, long value) {
    field(name, Long.toUnsignedString(value));
  }

  private void id(String name, long id) {
    field(name, isHex ? Texts.hex(id) : Long.toUnsignedString(id));
  }

  private void lease(String name, long id) {
    field(name, isHex ? Texts.lease(id) : Long.toString(id));
  }

  private void emptyLine() {
    output.append('\n');
  }

  private void header(ResponseHeader header) {
    id("ClusterID", header.getClusterId());
    id("MemberID", header.getMemberId());
    if (header.getRevision() > 0) {
      field("Revision", header.getRevision());
    }
    unsigned("RaftTerm", header.getRaftTerm());
  }

  private void pair(String prefix, KeyValue pair) {
    quoted(prefix + "Key", pair.getKey());
    field(prefix + "CreateRevision", pair.getCreateRevision());
    field(prefix + "ModRevision", pair.getModRevision());
    field(prefix + "Version", pair.getVersion());
    quoted(prefix + "Value", pair.getValue());
    lease(prefix + "Lease", pair.getLease());
  }

  @Override
  public void backup(BackupStatus backup) {
    field("Hash", Integer.toUnsignedString(backup.hash()));
    field("Revision", backup.revision());
    field("Keys", backup.keys());
    field("Size", backup.bytes());
    field("Version", backup.version());
  }

  @Override
  public void put(PutResponse response) {
    header(response.getHeader());
    if (response.hasPrevKv()) {
      pair("Prev", response.getPrevKv());
    }
  }

  @Override
  public void get(RangeResponse response) {
    header(response.getHeader());
    response.getKvsList().forEach(pair -> pair("", pair));
    field("More", response.getMore());
    field("Count", response.getCount());
  }

  @Override
  public void delete(DeleteRangeResponse response) {
    header(response.getHeader());
    field("Deleted", response.getDeleted());
    response.getPrevKvsList().forEach(pair -> pair("Prev", pair));
  }

  @Override
  public void txn(TxnResponse response) {
    header(response.getHeader());
    field("Succeeded", response.getSucceeded());
    for (ResponseOp operation : response.getResponsesList()) {
      switch (operation.getResponseCase()) {
        case RESPONSE_PUT -> put(operation.getResponsePut());
        case RESPONSE_RANGE -> get(operation.getResponseRange());
        case RESPONSE_DELETE_RANGE -> delete(operation.getResponseDeleteRange());
        case RESPONSE_TXN -> txn(operation.getResponseTxn());
        case RESPONSE_NOT_SET -> {}
      }
    }
  }

  @Override
  public void watch(WatchResponse response) {
    header(response.getHeader());
    for (Event event : response.getEventsList()) {
      field("Type", event.getType());
      if (event.hasPrevKv()) {
        pair("Prev", event.getPrevKv());
      }
      pair("", event.getKv());
    }
  }

  @Override
  public void granted(LeaseGrantResponse response) {
    header(response.getHeader());
    lease("ID", response.getID());
    field("TTL", response.getTTL());
  }

  @Override
  public void revoked(long lease, LeaseRevokeResponse response) {
    header(response.getHeader());
  }

  @Override
  public void renewed(LeaseKeepAliveResponse response) {
    header(response.getHeader());
    lease("ID", response.getID());
    field("TTL", response.getTTL());
  }

  @Override
  public void timeToLive(LeaseTimeToLiveResponse response, Detail detail) {
    header(response.getHeader());
    lease("ID", response.getID());
    field("TTL", response.getTTL());
    field("GrantedTTL", response.getGrantedTTL());
    response.getKeysList().forEach(key -> quoted("Key", key));
  }

  @Override
  public void leases(LeaseLeasesResponse response) {
    header(response.getHeader());
    for (LeaseStatus lease : response.getLeasesList()) {
      lease("ID", lease.getID());
    }
  }

  @Override
  public void members(MemberListResponse response) {
    header(response.getHeader());
    for (Member member : response.getMembersList()) {
      id("ID", member.getID());
      quoted("Name", member.getNameBytes());
      member.getPeerURLsList().forEach(url -> quoted("PeerURL", url));
      member.getClientURLsList().forEach(url -> quoted("ClientURL", url));
      field("IsLearner", member.getIsLearner());
      emptyLine();
    }
  }

  @Override
  public void alarms(AlarmResponse response) {
    header(response.getHeader());
    for (AlarmMember alarm : response.getAlarmsList()) {
      id("MemberID", alarm.getMemberID());
      field("AlarmType", alarm.getAlarm());
      emptyLine();
    }
  }

  @Override
  public void authChanged(String outcome, MessageLite response, ResponseHeader header) {
    header(header);
  }

  @Override
  public void role(String name, AuthRoleGetResponse response) {
    header(response.getHeader());
    for (Permission permission : response.getPermList()) {
      field("PermType", " " + permission.getPermType());
      quoted("Key", permission.getKey());
      quoted("RangeEnd", permission.getRangeEnd());
    }
  }

  @Override
  public void roles(AuthRoleListResponse response) {
    header(response.getHeader());
    names("Roles", response.getRolesList());
  }

  private void names(String field, List<String> names) {
    output.append('"').append(field).append("\" :");
    names.forEach(name -> output.append(' ').append(Quoted.quote(Utf8.encode(name))));
    output.append('\n');
  }

  @Override
  public void health(List<EndpointHealth> endpoints) {
    for (EndpointHealth endpoint : endpoints) {
      quoted("Endpoint", endpoint.endpoint());
      field("Health", endpoint.isHealthy());
      field("Took", endpoint.took());
      field("Error", endpoint.problem());
      emptyLine();
    }
  }

  @Override
  public void status(List<EndpointStatus> endpoints) {
    for (EndpointStatus endpoint : endpoints) {
      StatusResponse status = endpoint.status();
      header(status.getHeader());
      quoted("Version", status.getVersion());
      quoted("StorageVersion", status.getStorageVersion());
      field("DBSize", status.getDbSize());
      field("DBSizeInUse", status.getDbSizeInUse());
      field("DBSizeQuota", status.getDbSizeQuota());
      unsigned("Leader", status.getLeader());
      field("IsLearner", status.getIsLearner());
      unsigned("RaftIndex", status.getRaftIndex());
      unsigned("RaftAppliedIndex", status.getRaftAppliedIndex());
      field("Errors", "[" + String.join(" ", status.getErrorsList()) + "]");
      quoted("Endpoint", endpoint.endpoint());
      quoted("DowngradeTargetVersion", status.getDowngradeInfo().getTargetVersion());
      field("DowngradeEnabled", status.getDowngradeInfo().getEnabled());
      emptyLine();
    }
  }

  @Override
  public void hashes(List<EndpointHash> endpoints) {
    for (EndpointHash endpoint : endpoints) {
      HashKVResponse hash = endpoint.hash();
      header(hash.getHeader());
      quoted("Endpoint", endpoint.endpoint());
      field("Hash", Integer.toUnsignedString(hash.getHash()));
      field("HashRevision", hash.getHashRevision());
      emptyLine();
    }
  }
}
