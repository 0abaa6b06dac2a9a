package io.kvorum.cli.output;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.kvorum.cli.output.Formatting.leaseId;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.kvorum.cli.output.CommandReport.EndpointHealth;
import io.kvorum.cli.output.CommandReport.EndpointHealthReport;
import io.kvorum.client.core.RequestRange;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmResponse;
import io.kvorum.proto.etcd.AuthRoleGetResponse;
import io.kvorum.proto.etcd.AuthRoleListResponse;
import io.kvorum.proto.etcd.AuthStatusResponse;
import io.kvorum.proto.etcd.AuthUserListResponse;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.proto.etcd.LeaseLeasesResponse;
import io.kvorum.proto.etcd.LeaseTimeToLiveResponse;
import io.kvorum.proto.etcd.MemberListResponse;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import java.io.PrintStream;
import java.util.HexFormat;

/// Prints plain text for humans and shell scripts. Keys and values are written as raw bytes.
///
/// @param hex whether keys and values are escaped instead, as in `\x66\x6f\x6f`
record SimplePrinter(PrintStream out, PrintStream err, boolean hex) implements Printer {
  @Override
  public void print(Message response) {
    switch (response) {
      case PutResponse put -> {
        printLine("OK");
        if (put.hasPrevKv()) {
          printKeyValue(put.getPrevKv());
        }
      }
      case RangeResponse range -> range.getKvsList().forEach(this::printKeyValue);
      case DeleteRangeResponse delete -> {
        printLine(delete.getDeleted());
        delete.getPrevKvsList().forEach(this::printKeyValue);
      }
      case TxnResponse txn -> {
        printLine(txn.getSucceeded() ? "SUCCESS" : "FAILURE");
        txn.getResponsesList().forEach(this::printOperation);
      }
      case WatchResponse watch -> watch.getEventsList().forEach(this::printEvent);
      case LeaseGrantResponse grant ->
          printLine("lease ", leaseId(grant.getID()), " granted with TTL(", grant.getTTL(), "s)");
      case LeaseKeepAliveResponse renewal ->
          printLine(
              "lease ", leaseId(renewal.getID()), " keepalived with TTL(", renewal.getTTL(), ")");
      case LeaseTimeToLiveResponse lease -> printTimeToLive(lease, ByteString.EMPTY);
      case LeaseLeasesResponse leases -> {
        printLine("found ", leases.getLeasesCount(), " leases");
        leases.getLeasesList().forEach(lease -> printLine(leaseId(lease.getID())));
      }
      case MemberListResponse members -> printRows(Table.of(members));
      case AlarmResponse alarms -> alarms.getAlarmsList().forEach(this::printAlarm);
      case AuthStatusResponse auth -> {
        printLine("Authentication Status: ", auth.getEnabled());
        printLine("AuthRevision: ", auth.getAuthRevision());
      }
      case AuthUserListResponse users -> users.getUsersList().forEach(this::printLine);
      case AuthRoleListResponse roles -> roles.getRolesList().forEach(this::printLine);
      default -> throw new UnsupportedFormatException();
    }
  }

  @Override
  public void print(Message response, String summary) {
    printLine(summary);
    if (response instanceof AuthRoleGetResponse role) {
      printLine("KV Read:");
      printPermissions(role, Permission.Type.READ);
      printLine("KV Write:");
      printPermissions(role, Permission.Type.WRITE);
    }
  }

  @Override
  public void print(CommandReport report) {
    if (report instanceof EndpointHealthReport(var endpoints)) {
      endpoints.forEach(this::printHealth);
    } else {
      printRows(Table.of(report));
    }
  }

  @Override
  public void printWithKeys(LeaseTimeToLiveResponse lease) {
    ByteString space = copyFromUtf8(" ");
    ByteString keys =
        lease.getKeysList().stream()
            .reduce((left, right) -> concat(left, space, right))
            .orElse(ByteString.EMPTY);
    printTimeToLive(lease, concat(", attached keys([", keys, "])"));
  }

  @Override
  public void printValues(RangeResponse range) {
    range.getKvsList().forEach(keyValue -> printBytes(keyValue.getValue()));
  }

  private void printOperation(ResponseOp operation) {
    printLine();
    operation.getAllFields().values().forEach(response -> print((Message) response));
  }

  private void printEvent(Event event) {
    printLine(event.getType());
    if (event.hasPrevKv()) {
      printKeyValue(event.getPrevKv());
    }
    printKeyValue(event.getKv());
  }

  private void printKeyValue(KeyValue keyValue) {
    printBytes(keyValue.getKey());
    printBytes(keyValue.getValue());
  }

  private void printBytes(ByteString bytes) {
    printLine(hex ? HexFormat.of().withPrefix("\\x").formatHex(bytes.toByteArray()) : bytes);
  }

  private void printTimeToLive(LeaseTimeToLiveResponse lease, ByteString suffix) {
    String name = "lease " + leaseId(lease.getID());
    if (lease.getGrantedTTL() == 0 && lease.getTTL() == -1) {
      printLine(name, " already expired");
    } else {
      String ttl = "TTL(" + lease.getGrantedTTL() + "s), remaining(" + lease.getTTL() + "s)";
      printLine(name, " granted with ", ttl, suffix);
    }
  }

  private void printAlarm(AlarmMember alarm) {
    printLine("memberID:", Long.toUnsignedString(alarm.getMemberID()), " alarm:", alarm.getAlarm());
  }

  private void printPermissions(AuthRoleGetResponse role, Permission.Type type) {
    for (Permission permission : role.getPermList()) {
      if (permission.getPermType() == type
          || permission.getPermType() == Permission.Type.READWRITE) {
        printLine(
            "\t", formatRange(new RequestRange(permission.getKey(), permission.getRangeEnd())));
      }
    }
  }

  private static ByteString formatRange(RequestRange range) {
    if (range.end().isEmpty()) {
      return range.key();
    }
    ByteString bounds =
        range.equals(RequestRange.from(range.key()))
            ? concat("[", range.key(), ", <open ended>")
            : concat("[", range.key(), ", ", range.end(), ")");
    return range.equals(RequestRange.prefix(range.key()))
        ? concat(bounds, " (prefix ", range.key(), ")")
        : bounds;
  }

  private void printHealth(EndpointHealth health) {
    if (health.isHealthy()) {
      printLine(
          health.endpoint(),
          " is healthy: successfully committed proposal: took = ",
          health.took());
    } else {
      err.println(
          health.endpoint() + " is unhealthy: failed to commit proposal: " + health.error());
    }
  }

  private void printRows(Table table) {
    table.rows().forEach(row -> printLine(String.join(", ", row)));
  }

  private void printLine(Object... parts) {
    out.writeBytes(concat(parts).toByteArray());
    out.println();
  }

  /// Concatenates the parts. Byte strings are copied verbatim, and everything else is encoded as
  /// UTF-8.
  private static ByteString concat(Object... parts) {
    ByteString result = ByteString.EMPTY;
    for (Object part : parts) {
      result =
          result.concat(part instanceof ByteString bytes ? bytes : copyFromUtf8(part.toString()));
    }
    return result;
  }
}
