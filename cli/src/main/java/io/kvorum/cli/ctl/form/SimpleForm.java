package io.kvorum.cli.ctl.form;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.kvorum.cli.ctl.form.Form.Detail;
import io.kvorum.cli.ctl.golang.Utf8;
import io.kvorum.client.KeyRange;
import io.kvorum.proto.auth.Permission;
import io.kvorum.proto.etcd.AlarmMember;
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
import io.kvorum.proto.etcd.LeaseStatus;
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
import io.kvorum.proto.etcd.ResponseOp;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import java.io.PrintStream;
import java.util.List;
import java.util.Locale;

/// Prints lines for people and shell scripts: keys and values without quotes, one per line.
///
/// @param isHex whether keys and values are shown as `\x66\x6f\x6f`
/// @param isWithoutKeys whether only values are shown
public record SimpleForm(
    PrintStream output, PrintStream errors, boolean isHex, boolean isWithoutKeys) implements Form {
  @Override
  public String name() {
    return "simple";
  }

  public SimpleForm withoutKeys() {
    return new SimpleForm(output, errors, isHex, true);
  }

  private void line(String text) {
    output.append(text).append('\n');
  }

  private void pair(KeyValue pair) {
    if (!isWithoutKeys) {
      line(text(pair.getKey()));
    }
    line(text(pair.getValue()));
  }

  private String text(ByteString value) {
    return isHex ? Texts.escapedHex(value) : Texts.bytes(value);
  }

  @Override
  public void backup(BackupStatus backup) {
    line(String.join(", ", Rows.backup(backup)));
  }

  @Override
  public void put(PutResponse response) {
    line("OK");
    if (response.hasPrevKv()) {
      pair(response.getPrevKv());
    }
  }

  @Override
  public void get(RangeResponse response) {
    response.getKvsList().forEach(this::pair);
  }

  @Override
  public void delete(DeleteRangeResponse response) {
    line(Long.toString(response.getDeleted()));
    response.getPrevKvsList().forEach(this::pair);
  }

  @Override
  public void txn(TxnResponse response) {
    line(response.getSucceeded() ? "SUCCESS" : "FAILURE");
    for (ResponseOp operation : response.getResponsesList()) {
      line("");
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
    for (Event event : response.getEventsList()) {
      line(event.getType().name());
      if (event.hasPrevKv()) {
        pair(event.getPrevKv());
      }
      pair(event.getKv());
    }
  }

  @Override
  public void granted(LeaseGrantResponse response) {
    line(lease(response.getID()) + " granted with TTL(" + response.getTTL() + "s)");
  }

  private static String lease(long id) {
    return "lease " + Texts.lease(id);
  }

  @Override
  public void revoked(long lease, LeaseRevokeResponse response) {
    line(lease(lease) + " revoked");
  }

  @Override
  public void renewed(LeaseKeepAliveResponse response) {
    line(lease(response.getID()) + " keepalived with TTL(" + response.getTTL() + ")");
  }

  /// Reports that a lease which was kept alive has expired or was revoked.
  public void lost(long lease) {
    line(lease(lease) + " expired or revoked.");
  }

  @Override
  public void timeToLive(LeaseTimeToLiveResponse response, Detail detail) {
    if (response.getGrantedTTL() == 0 && response.getTTL() == -1) {
      line(lease(response.getID()) + " already expired");
      return;
    }
    List<String> keys = response.getKeysList().stream().map(Texts::bytes).toList();
    line(
        lease(response.getID())
            + " granted with TTL("
            + response.getGrantedTTL()
            + "s), remaining("
            + response.getTTL()
            + "s)"
            + (detail == Detail.WITH_KEYS
                ? ", attached keys([" + String.join(" ", keys) + "])"
                : ""));
  }

  @Override
  public void leases(LeaseLeasesResponse response) {
    line("found " + response.getLeasesCount() + " leases");
    for (LeaseStatus lease : response.getLeasesList()) {
      line(Texts.lease(lease.getID()));
    }
  }

  @Override
  public void members(MemberListResponse response) {
    rows(Rows.members(response));
  }

  private void rows(List<List<String>> rows) {
    rows.forEach(row -> line(String.join(", ", row)));
  }

  @Override
  public void memberAdded(MemberAddResponse response) {
    String how = response.getMember().getIsLearner() ? " added as learner to" : " added to";
    member(response.getMember().getID(), how, response.getHeader());
  }

  private void member(long id, String change, ResponseHeader header) {
    String cluster = Texts.hex(header.getClusterId(), 16, ' ');
    line("Member " + Texts.hex(id, 16, ' ') + change + " cluster " + cluster);
  }

  @Override
  public void memberRemoved(long member, MemberRemoveResponse response) {
    member(member, " removed from", response.getHeader());
  }

  @Override
  public void memberUpdated(long member, MemberUpdateResponse response) {
    member(member, " updated in", response.getHeader());
  }

  @Override
  public void memberPromoted(long member, MemberPromoteResponse response) {
    member(member, " promoted in", response.getHeader());
  }

  @Override
  public void alarms(AlarmResponse response) {
    for (AlarmMember alarm : response.getAlarmsList()) {
      line(
          "memberID:"
              + Long.toUnsignedString(alarm.getMemberID())
              + " alarm:"
              + alarm.getAlarm().name());
    }
  }

  @Override
  public void authChanged(String outcome, MessageLite response, ResponseHeader header) {
    line(outcome);
  }

  @Override
  public void authStatus(AuthStatusResponse response) {
    line("Authentication Status: " + response.getEnabled());
    line("AuthRevision: " + Long.toUnsignedString(response.getAuthRevision()));
  }

  @Override
  public void user(String name, AuthUserGetResponse response) {
    StringBuilder roles = new StringBuilder("Roles:");
    response.getRolesList().forEach(role -> roles.append(' ').append(Utf8.encode(role)));
    line("User: " + name);
    line(roles.toString());
  }

  @Override
  public void users(AuthUserListResponse response) {
    response.getUsersList().forEach(user -> line(Utf8.encode(user)));
  }

  @Override
  public void role(String name, AuthRoleGetResponse response) {
    line("Role " + name);
    line("KV Read:");
    permissions(response, Permission.Type.WRITE);
    line("KV Write:");
    permissions(response, Permission.Type.READ);
  }

  private void permissions(AuthRoleGetResponse response, Permission.Type except) {
    for (Permission permission : response.getPermList()) {
      if (permission.getPermType() != except) {
        line("\t" + range(permission));
      }
    }
  }

  private static String range(Permission permission) {
    ByteString key = permission.getKey();
    ByteString end = permission.getRangeEnd();
    if (end.isEmpty()) {
      return Texts.bytes(key);
    }
    boolean isOpen = end.size() == 1 && end.byteAt(0) == 0;
    boolean isPrefix = !key.isEmpty() && KeyRange.prefix(key).end().equals(end);
    return "["
        + Texts.bytes(key)
        + ", "
        + (isOpen ? "<open ended>" : Texts.bytes(end) + ")")
        + (isPrefix ? " (prefix " + Texts.bytes(key) + ")" : "");
  }

  @Override
  public void roles(AuthRoleListResponse response) {
    response.getRolesList().forEach(role -> line(Utf8.encode(role)));
  }

  @Override
  public void leaderMoved(long from, long to, MoveLeaderResponse response) {
    line("Leadership transferred from " + Texts.hex(from) + " to " + Texts.hex(to));
  }

  @Override
  public void downgrade(DowngradeAction action, DowngradeResponse response) {
    line(
        "Downgrade "
            + action.name().toLowerCase(Locale.ROOT)
            + " success, cluster version "
            + response.getVersion());
  }

  /// Prints healthy endpoints to the output, and unhealthy ones to the error stream.
  @Override
  public void health(List<EndpointHealth> endpoints) {
    for (EndpointHealth endpoint : endpoints) {
      if (endpoint.isHealthy()) {
        line(
            endpoint.endpoint()
                + " is healthy: successfully committed proposal: took = "
                + endpoint.took());
      } else {
        errors
            .append(endpoint.endpoint())
            .append(" is unhealthy: failed to commit proposal: ")
            .append(endpoint.problem())
            .append('\n');
      }
    }
  }

  @Override
  public void status(List<EndpointStatus> endpoints) {
    rows(Rows.status(endpoints));
  }

  @Override
  public void hashes(List<EndpointHash> endpoints) {
    rows(Rows.hashes(endpoints));
  }
}
