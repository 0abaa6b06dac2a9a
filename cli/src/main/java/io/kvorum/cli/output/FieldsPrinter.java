package io.kvorum.cli.output;

import static io.kvorum.cli.output.Formatting.quote;
import static java.util.stream.Collectors.joining;

import com.google.protobuf.Message;
import io.kvorum.cli.output.CommandReport.EndpointHashReport;
import io.kvorum.cli.output.CommandReport.EndpointHealth;
import io.kvorum.cli.output.CommandReport.EndpointHealthReport;
import io.kvorum.cli.output.CommandReport.EndpointResponse;
import io.kvorum.cli.output.CommandReport.EndpointStatusReport;
import io.kvorum.cli.output.CommandReport.SnapshotReport;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmResponse;
import io.kvorum.proto.etcd.AuthRoleGetResponse;
import io.kvorum.proto.etcd.AuthRoleListResponse;
import io.kvorum.proto.etcd.AuthStatusResponse;
import io.kvorum.proto.etcd.AuthUserGetResponse;
import io.kvorum.proto.etcd.AuthUserListResponse;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.HashKVResponse;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.proto.etcd.LeaseLeasesResponse;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.MemberAddResponse;
import io.kvorum.proto.etcd.MemberListResponse;
import io.kvorum.proto.etcd.MemberPromoteResponse;
import io.kvorum.proto.etcd.MemberRemoveResponse;
import io.kvorum.proto.etcd.MemberUpdateResponse;
import io.kvorum.proto.etcd.MoveLeaderResponse;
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

/// Prints one `"Name" : value` line per field.
///
/// @param hex whether IDs are printed in hexadecimal
record FieldsPrinter(PrintStream out, boolean hex) implements Printer {
  @Override
  public void print(Message response) {
    if (!isSupported(response)) {
      throw new UnsupportedFormatException();
    }
    header(
        (ResponseHeader)
            response.getField(response.getDescriptorForType().findFieldByName("header")));
    switch (response) {
      case PutResponse put when put.hasPrevKv() -> keyValue("Prev", put.getPrevKv());
      case RangeResponse range -> {
        range.getKvsList().forEach(keyValue -> keyValue("", keyValue));
        field("More", range.getMore());
        field("Count", range.getCount());
      }
      case DeleteRangeResponse delete -> {
        field("Deleted", delete.getDeleted());
        delete.getPrevKvsList().forEach(keyValue -> keyValue("Prev", keyValue));
      }
      case TxnResponse txn -> {
        field("Succeeded", txn.getSucceeded());
        txn.getResponsesList().forEach(this::operation);
      }
      case WatchResponse watch -> watch.getEventsList().forEach(this::event);
      case LeaseGrantResponse grant -> {
        leaseId("ID", grant.getID());
        field("TTL", grant.getTTL());
      }
      case LeaseKeepAliveResponse renewal -> {
        leaseId("ID", renewal.getID());
        field("TTL", renewal.getTTL());
      }
      case LeaseTimeToLiveResponse lease -> {
        leaseId("ID", lease.getID());
        field("TTL", lease.getTTL());
        field("GrantedTTL", lease.getGrantedTTL());
        lease.getKeysList().forEach(key -> field("Key", quote(key)));
      }
      case LeaseLeasesResponse leases ->
          leases.getLeasesList().forEach(lease -> leaseId("ID", lease.getID()));
      case MemberListResponse members -> members.getMembersList().forEach(this::member);
      case AlarmResponse alarms -> alarms.getAlarmsList().forEach(this::alarm);
      case AuthRoleGetResponse role -> role.getPermList().forEach(this::permission);
      case AuthRoleListResponse roles ->
          out.println(
              "\"Roles\" :"
                  + roles.getRolesList().stream()
                      .map(role -> " " + quote(role))
                      .collect(joining()));
      default -> {} // the response has only a header
    }
  }

  /// Whether etcdctl defines this format for the response.
  private static boolean isSupported(Message response) {
    return switch (response) {
      case MemberAddResponse _,
          MemberRemoveResponse _,
          MemberUpdateResponse _,
          MemberPromoteResponse _,
          MoveLeaderResponse _,
          AuthStatusResponse _,
          AuthUserGetResponse _,
          AuthUserListResponse _ ->
          false;
      default -> true;
    };
  }

  @Override
  public void print(CommandReport report) {
    switch (report) {
      case EndpointHealthReport(var endpoints) -> endpoints.forEach(this::health);
      case EndpointStatusReport(var endpoints) -> endpoints.forEach(this::status);
      case EndpointHashReport(var endpoints) -> endpoints.forEach(this::hash);
      case SnapshotReport snapshot -> {
        field("Hash", Integer.toUnsignedString(snapshot.hash()));
        field("Revision", snapshot.revision());
        field("Keys", snapshot.keys());
        field("Size", snapshot.sizeBytes());
        field("Version", snapshot.version());
      }
    }
  }

  private void header(ResponseHeader header) {
    id("ClusterID", header.getClusterId());
    id("MemberID", header.getMemberId());
    if (header.getRevision() > 0) {
      field("Revision", header.getRevision());
    }
    field("RaftTerm", header.getRaftTerm());
  }

  private void keyValue(String prefix, KeyValue keyValue) {
    field(prefix + "Key", quote(keyValue.getKey()));
    field(prefix + "CreateRevision", keyValue.getCreateRevision());
    field(prefix + "ModRevision", keyValue.getModRevision());
    field(prefix + "Version", keyValue.getVersion());
    field(prefix + "Value", quote(keyValue.getValue()));
    leaseId(prefix + "Lease", keyValue.getLease());
  }

  private void operation(ResponseOp operation) {
    operation.getAllFields().values().forEach(response -> print((Message) response));
  }

  private void event(Event event) {
    field("Type", event.getType());
    if (event.hasPrevKv()) {
      keyValue("Prev", event.getPrevKv());
    }
    keyValue("", event.getKv());
  }

  private void member(Member member) {
    id("ID", member.getID());
    field("Name", quote(member.getName()));
    member.getPeerURLsList().forEach(url -> field("PeerURL", quote(url)));
    member.getClientURLsList().forEach(url -> field("ClientURL", quote(url)));
    field("IsLearner", member.getIsLearner());
    out.println();
  }

  private void alarm(AlarmMember alarm) {
    id("MemberID", alarm.getMemberID());
    field("AlarmType", alarm.getAlarm());
    out.println();
  }

  private void permission(Permission permission) {
    field("PermType", " " + permission.getPermType()); // etcdctl prints two spaces here
    field("Key", quote(permission.getKey()));
    field("RangeEnd", quote(permission.getRangeEnd()));
  }

  private void health(EndpointHealth health) {
    field("Endpoint", quote(health.endpoint()));
    field("Health", health.isHealthy());
    field("Took", health.took());
    field("Error", health.error());
    out.println();
  }

  private void status(EndpointResponse<StatusResponse> result) {
    StatusResponse status = result.response();
    header(status.getHeader());
    field("Version", quote(status.getVersion()));
    field("StorageVersion", quote(status.getStorageVersion()));
    field("DBSize", status.getDbSize());
    field("DBSizeInUse", status.getDbSizeInUse());
    field("DBSizeQuota", status.getDbSizeQuota());
    field("Leader", Long.toUnsignedString(status.getLeader()));
    field("IsLearner", status.getIsLearner());
    field("RaftIndex", status.getRaftIndex());
    field("RaftAppliedIndex", status.getRaftAppliedIndex());
    field("Errors", "[" + String.join(" ", status.getErrorsList()) + "]");
    field("Endpoint", quote(result.endpoint()));
    field("DowngradeTargetVersion", quote(status.getDowngradeInfo().getTargetVersion()));
    field("DowngradeEnabled", status.getDowngradeInfo().getEnabled());
    out.println();
  }

  private void hash(EndpointResponse<HashKVResponse> result) {
    header(result.response().getHeader());
    field("Endpoint", quote(result.endpoint()));
    field("Hash", Integer.toUnsignedString(result.response().getHash()));
    field("HashRevision", result.response().getHashRevision());
    out.println();
  }

  private void id(String name, long id) {
    field(name, Long.toUnsignedString(id, hex ? 16 : 10));
  }

  private void leaseId(String name, long id) {
    field(name, hex ? Formatting.leaseId(id) : Long.toString(id));
  }

  private void field(String name, Object value) {
    out.println("\"" + name + "\" : " + value);
  }
}
