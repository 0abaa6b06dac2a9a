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
    printHeader(
        (ResponseHeader)
            response.getField(response.getDescriptorForType().findFieldByName("header")));
    switch (response) {
      case PutResponse put when put.hasPrevKv() -> printKeyValue("Prev", put.getPrevKv());
      case RangeResponse range -> {
        range.getKvsList().forEach(keyValue -> printKeyValue("", keyValue));
        printField("More", range.getMore());
        printField("Count", range.getCount());
      }
      case DeleteRangeResponse delete -> {
        printField("Deleted", delete.getDeleted());
        delete.getPrevKvsList().forEach(keyValue -> printKeyValue("Prev", keyValue));
      }
      case TxnResponse txn -> {
        printField("Succeeded", txn.getSucceeded());
        txn.getResponsesList().forEach(this::printOperation);
      }
      case WatchResponse watch -> watch.getEventsList().forEach(this::printEvent);
      case LeaseGrantResponse grant -> {
        printLeaseId("ID", grant.getID());
        printField("TTL", grant.getTTL());
      }
      case LeaseKeepAliveResponse renewal -> {
        printLeaseId("ID", renewal.getID());
        printField("TTL", renewal.getTTL());
      }
      case LeaseTimeToLiveResponse lease -> {
        printLeaseId("ID", lease.getID());
        printField("TTL", lease.getTTL());
        printField("GrantedTTL", lease.getGrantedTTL());
        lease.getKeysList().forEach(key -> printField("Key", quote(key)));
      }
      case LeaseLeasesResponse leases ->
          leases.getLeasesList().forEach(lease -> printLeaseId("ID", lease.getID()));
      case MemberListResponse members -> members.getMembersList().forEach(this::printMember);
      case AlarmResponse alarms -> alarms.getAlarmsList().forEach(this::printAlarm);
      case AuthRoleGetResponse role -> role.getPermList().forEach(this::printPermission);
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
      case EndpointHealthReport(var endpoints) -> endpoints.forEach(this::printHealth);
      case EndpointStatusReport(var endpoints) -> endpoints.forEach(this::printStatus);
      case EndpointHashReport(var endpoints) -> endpoints.forEach(this::printHash);
      case SnapshotReport snapshot -> {
        printField("Hash", Integer.toUnsignedString(snapshot.hash()));
        printField("Revision", snapshot.revision());
        printField("Keys", snapshot.keys());
        printField("Size", snapshot.sizeBytes());
        printField("Version", snapshot.version());
      }
    }
  }

  private void printHeader(ResponseHeader header) {
    printId("ClusterID", header.getClusterId());
    printId("MemberID", header.getMemberId());
    if (header.getRevision() > 0) {
      printField("Revision", header.getRevision());
    }
    printField("RaftTerm", header.getRaftTerm());
  }

  private void printKeyValue(String prefix, KeyValue keyValue) {
    printField(prefix + "Key", quote(keyValue.getKey()));
    printField(prefix + "CreateRevision", keyValue.getCreateRevision());
    printField(prefix + "ModRevision", keyValue.getModRevision());
    printField(prefix + "Version", keyValue.getVersion());
    printField(prefix + "Value", quote(keyValue.getValue()));
    printLeaseId(prefix + "Lease", keyValue.getLease());
  }

  private void printOperation(ResponseOp operation) {
    operation.getAllFields().values().forEach(response -> print((Message) response));
  }

  private void printEvent(Event event) {
    printField("Type", event.getType());
    if (event.hasPrevKv()) {
      printKeyValue("Prev", event.getPrevKv());
    }
    printKeyValue("", event.getKv());
  }

  private void printMember(Member member) {
    printId("ID", member.getID());
    printField("Name", quote(member.getName()));
    member.getPeerURLsList().forEach(url -> printField("PeerURL", quote(url)));
    member.getClientURLsList().forEach(url -> printField("ClientURL", quote(url)));
    printField("IsLearner", member.getIsLearner());
    out.println();
  }

  private void printAlarm(AlarmMember alarm) {
    printId("MemberID", alarm.getMemberID());
    printField("AlarmType", alarm.getAlarm());
    out.println();
  }

  private void printPermission(Permission permission) {
    printField("PermType", " " + permission.getPermType()); // etcdctl prints two spaces here
    printField("Key", quote(permission.getKey()));
    printField("RangeEnd", quote(permission.getRangeEnd()));
  }

  private void printHealth(EndpointHealth health) {
    printField("Endpoint", quote(health.endpoint()));
    printField("Health", health.isHealthy());
    printField("Took", health.took());
    printField("Error", health.error());
    out.println();
  }

  private void printStatus(EndpointResponse<StatusResponse> result) {
    StatusResponse status = result.response();
    printHeader(status.getHeader());
    printField("Version", quote(status.getVersion()));
    printField("StorageVersion", quote(status.getStorageVersion()));
    printField("DBSize", status.getDbSize());
    printField("DBSizeInUse", status.getDbSizeInUse());
    printField("DBSizeQuota", status.getDbSizeQuota());
    printField("Leader", Long.toUnsignedString(status.getLeader()));
    printField("IsLearner", status.getIsLearner());
    printField("RaftIndex", status.getRaftIndex());
    printField("RaftAppliedIndex", status.getRaftAppliedIndex());
    printField("Errors", "[" + String.join(" ", status.getErrorsList()) + "]");
    printField("Endpoint", quote(result.endpoint()));
    printField("DowngradeTargetVersion", quote(status.getDowngradeInfo().getTargetVersion()));
    printField("DowngradeEnabled", status.getDowngradeInfo().getEnabled());
    out.println();
  }

  private void printHash(EndpointResponse<HashKVResponse> result) {
    printHeader(result.response().getHeader());
    printField("Endpoint", quote(result.endpoint()));
    printField("Hash", Integer.toUnsignedString(result.response().getHash()));
    printField("HashRevision", result.response().getHashRevision());
    out.println();
  }

  private void printId(String name, long id) {
    printField(name, Long.toUnsignedString(id, hex ? 16 : 10));
  }

  private void printLeaseId(String name, long id) {
    printField(name, hex ? Formatting.leaseId(id) : Long.toString(id));
  }

  private void printField(String name, Object value) {
    out.println("\"" + name + "\" : " + value);
  }
}
