package io.kvorum.cli.ctl.form;

import com.google.protobuf.MessageLite;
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
import io.kvorum.proto.etcd.HashKVResponse;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.proto.etcd.LeaseLeasesResponse;
import io.kvorum.proto.etcd.LeaseRevokeResponse;
import io.kvorum.proto.etcd.LeaseStatus;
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
import java.util.List;

/// Prints one line of JSON per answer.
///
/// Most answers use the field names of the protocol. Answers about leases and watches use the names
/// of the structures in etcd's Go client, and answers about leases contain the header's fields
/// directly.
///
/// @param isHex whether ids of clusters and members are hexadecimal strings in answers about
///   members
record JsonForm(PrintStream output, boolean isHex) implements Form {
  @Override
  public String name() {
    return "json";
  }

  private void line(Object json) {
    output.append(json.toString()).append('\n');
  }

  private static JsonObject header(ResponseHeader header) {
    return new JsonObject()
        .someUnsigned("cluster_id", header.getClusterId())
        .someUnsigned("member_id", header.getMemberId())
        .someNumber("revision", header.getRevision())
        .someUnsigned("raft_term", header.getRaftTerm());
  }

  private static JsonObject with(boolean isPresent, ResponseHeader header) {
    JsonObject answer = new JsonObject();
    return isPresent ? answer.object("header", header(header)) : answer;
  }

  private static JsonObject pair(KeyValue pair) {
    return new JsonObject()
        .someBytes("key", pair.getKey())
        .someNumber("create_revision", pair.getCreateRevision())
        .someNumber("mod_revision", pair.getModRevision())
        .someNumber("version", pair.getVersion())
        .someBytes("value", pair.getValue())
        .someNumber("lease", pair.getLease());
  }

  private static List<JsonObject> pairs(List<KeyValue> pairs) {
    return pairs.stream().map(JsonForm::pair).toList();
  }

  @Override
  public void backup(BackupStatus backup) {
    line(
        new JsonObject()
            .number("hash", Integer.toUnsignedLong(backup.hash()))
            .number("revision", backup.revision())
            .number("totalKey", backup.keys())
            .number("totalSize", backup.bytes())
            .text("version", backup.version()));
  }

  @Override
  public void put(PutResponse response) {
    line(json(response));
  }

  private static JsonObject json(PutResponse response) {
    JsonObject json = with(response.hasHeader(), response.getHeader());
    return response.hasPrevKv() ? json.object("prev_kv", pair(response.getPrevKv())) : json;
  }

  @Override
  public void get(RangeResponse response) {
    line(json(response));
  }

  private static JsonObject json(RangeResponse response) {
    return with(response.hasHeader(), response.getHeader())
        .someList("kvs", pairs(response.getKvsList()))
        .someTruth("more", response.getMore())
        .someNumber("count", response.getCount());
  }

  @Override
  public void delete(DeleteRangeResponse response) {
    line(json(response));
  }

  private static JsonObject json(DeleteRangeResponse response) {
    return with(response.hasHeader(), response.getHeader())
        .someNumber("deleted", response.getDeleted())
        .someList("prev_kvs", pairs(response.getPrevKvsList()));
  }

  @Override
  public void txn(TxnResponse response) {
    line(json(response));
  }

  private static JsonObject json(TxnResponse response) {
    return with(response.hasHeader(), response.getHeader())
        .someTruth("succeeded", response.getSucceeded())
        .someList(
            "responses",
            response.getResponsesList().stream()
                .map(operation -> new JsonObject().object("Response", json(operation)))
                .toList());
  }

  private static JsonObject json(ResponseOp operation) {
    JsonObject json = new JsonObject();
    return switch (operation.getResponseCase()) {
      case RESPONSE_RANGE -> json.object("response_range", json(operation.getResponseRange()));
      case RESPONSE_PUT -> json.object("response_put", json(operation.getResponsePut()));
      case RESPONSE_DELETE_RANGE ->
          json.object("response_delete_range", json(operation.getResponseDeleteRange()));
      case RESPONSE_TXN -> json.object("response_txn", json(operation.getResponseTxn()));
      case RESPONSE_NOT_SET -> json;
    };
  }

  @Override
  public void watch(WatchResponse response) {
    List<JsonObject> events = response.getEventsList().stream().map(JsonForm::event).toList();
    line(
        new JsonObject()
            .object("Header", header(response.getHeader()))
            .raw("Events", listOrNull(events))
            .number("CompactRevision", response.getCompactRevision())
            .truth("Canceled", response.getCanceled())
            .truth("Created", response.getCreated())
            .text("CancelReason", response.getCancelReason()));
  }

  private static JsonObject event(Event event) {
    JsonObject json =
        new JsonObject().someNumber("type", event.getTypeValue()).object("kv", pair(event.getKv()));
    return event.hasPrevKv() ? json.object("prev_kv", pair(event.getPrevKv())) : json;
  }

  @Override
  public void granted(LeaseGrantResponse response) {
    line(
        header(response.getHeader())
            .number("ID", response.getID())
            .number("TTL", response.getTTL())
            .text("Error", response.getError()));
  }

  @Override
  public void revoked(long lease, LeaseRevokeResponse response) {
    line(with(response.hasHeader(), response.getHeader()));
  }

  @Override
  public void renewed(LeaseKeepAliveResponse response) {
    line(
        header(response.getHeader())
            .number("ID", response.getID())
            .number("TTL", response.getTTL()));
  }

  @Override
  public void timeToLive(LeaseTimeToLiveResponse response, Detail detail) {
    List<String> keys = response.getKeysList().stream().map(JsonObject::base64).toList();
    line(
        header(response.getHeader())
            .number("id", response.getID())
            .number("ttl", response.getTTL())
            .number("granted-ttl", response.getGrantedTTL())
            .raw("keys", keys.isEmpty() ? "null" : JsonObject.list(keys)));
  }

  @Override
  public void leases(LeaseLeasesResponse response) {
    line(
        header(response.getHeader())
            .raw(
                "leases",
                JsonObject.list(
                    response.getLeasesList().stream()
                        .map(LeaseStatus::getID)
                        .map(id -> new JsonObject().number("id", id))
                        .toList())));
  }

  @Override
  public void members(MemberListResponse response) {
    members(response.getHeader(), response.getMembersList());
  }

  private void members(ResponseHeader header, List<Member> members) {
    line(withMembers(aboutMembers(header), members));
  }

  private JsonObject aboutMembers(ResponseHeader header) {
    return new JsonObject().object("header", isHex ? hexHeader(header) : header(header));
  }

  private JsonObject withMembers(JsonObject json, List<Member> members) {
    List<JsonObject> list = members.stream().map(this::member).toList();
    return isHex ? json.raw("members", JsonObject.list(list)) : json.someList("members", list);
  }

  @Override
  public void memberAdded(MemberAddResponse response) {
    JsonObject json = aboutMembers(response.getHeader());
    json.object("member", member(response.getMember()));
    line(withMembers(json, response.getMembersList()));
  }

  private static JsonObject hexHeader(ResponseHeader header) {
    return new JsonObject()
        .text("cluster_id", Texts.hex(header.getClusterId()))
        .text("member_id", Texts.hex(header.getMemberId()))
        .someNumber("revision", header.getRevision())
        .someUnsigned("raft_term", header.getRaftTerm());
  }

  private JsonObject member(Member member) {
    JsonObject json = new JsonObject();
    return (isHex
            ? json.text("ID", Texts.hex(member.getID()))
            : json.someUnsigned("ID", member.getID()))
        .someText("name", Texts.bytes(member.getNameBytes()))
        .someTexts("peerURLs", member.getPeerURLsList())
        .someTexts("clientURLs", member.getClientURLsList())
        .someTruth("isLearner", member.getIsLearner());
  }

  @Override
  public void memberRemoved(long member, MemberRemoveResponse response) {
    members(response.getHeader(), response.getMembersList());
  }

  @Override
  public void memberUpdated(long member, MemberUpdateResponse response) {
    members(response.getHeader(), response.getMembersList());
  }

  @Override
  public void memberPromoted(long member, MemberPromoteResponse response) {
    members(response.getHeader(), response.getMembersList());
  }

  @Override
  public void alarms(AlarmResponse response) {
    line(
        with(response.hasHeader(), response.getHeader())
            .someList("alarms", response.getAlarmsList().stream().map(JsonForm::alarm).toList()));
  }

  private static JsonObject alarm(AlarmMember alarm) {
    return new JsonObject()
        .someUnsigned("memberID", alarm.getMemberID())
        .someNumber("alarm", alarm.getAlarmValue());
  }

  @Override
  public void authChanged(String outcome, MessageLite response, ResponseHeader header) {
    line(with(true, header));
  }

  @Override
  public void authStatus(AuthStatusResponse response) {
    line(
        with(response.hasHeader(), response.getHeader())
            .someTruth("enabled", response.getEnabled())
            .someUnsigned("authRevision", response.getAuthRevision()));
  }

  @Override
  public void user(String name, AuthUserGetResponse response) {
    line(
        with(response.hasHeader(), response.getHeader())
            .someTexts("roles", response.getRolesList()));
  }

  @Override
  public void users(AuthUserListResponse response) {
    line(
        with(response.hasHeader(), response.getHeader())
            .someTexts("users", response.getUsersList()));
  }

  @Override
  public void role(String name, AuthRoleGetResponse response) {
    line(
        with(response.hasHeader(), response.getHeader())
            .someList("perm", response.getPermList().stream().map(JsonForm::permission).toList()));
  }

  private static JsonObject permission(Permission permission) {
    return new JsonObject()
        .someNumber("permType", permission.getPermTypeValue())
        .someBytes("key", permission.getKey())
        .someBytes("range_end", permission.getRangeEnd());
  }

  @Override
  public void roles(AuthRoleListResponse response) {
    line(
        with(response.hasHeader(), response.getHeader())
            .someTexts("roles", response.getRolesList()));
  }

  @Override
  public void leaderMoved(long from, long to, MoveLeaderResponse response) {
    line(with(response.hasHeader(), response.getHeader()));
  }

  @Override
  public void downgrade(DowngradeAction action, DowngradeResponse response) {
    line(
        with(response.hasHeader(), response.getHeader())
            .someText("version", response.getVersion()));
  }

  @Override
  public void health(List<EndpointHealth> endpoints) {
    line(
        JsonObject.list(
            endpoints.stream()
                .map(
                    endpoint ->
                        new JsonObject()
                            .text("endpoint", endpoint.endpoint())
                            .truth("health", endpoint.isHealthy())
                            .text("took", endpoint.took())
                            .someText("error", endpoint.problem()))
                .toList()));
  }

  @Override
  public void status(List<EndpointStatus> endpoints) {
    line(listOrNull(endpoints.stream().map(JsonForm::status).toList()));
  }

  /// Go writes a list that was never allocated as `null`.
  private static String listOrNull(List<JsonObject> objects) {
    return objects.isEmpty() ? "null" : JsonObject.list(objects);
  }

  private static JsonObject status(EndpointStatus endpoint) {
    StatusResponse status = endpoint.status();
    JsonObject json =
        with(status.hasHeader(), status.getHeader())
            .someText("version", status.getVersion())
            .someNumber("dbSize", status.getDbSize())
            .someUnsigned("leader", status.getLeader())
            .someUnsigned("raftIndex", status.getRaftIndex())
            .someUnsigned("raftTerm", status.getRaftTerm())
            .someUnsigned("raftAppliedIndex", status.getRaftAppliedIndex())
            .someTexts("errors", status.getErrorsList())
            .someNumber("dbSizeInUse", status.getDbSizeInUse())
            .someTruth("isLearner", status.getIsLearner())
            .someText("storageVersion", status.getStorageVersion())
            .someNumber("dbSizeQuota", status.getDbSizeQuota());
    if (status.hasDowngradeInfo()) {
      json.object(
          "downgradeInfo",
          new JsonObject()
              .someTruth("enabled", status.getDowngradeInfo().getEnabled())
              .someText("targetVersion", status.getDowngradeInfo().getTargetVersion()));
    }
    return new JsonObject().text("Endpoint", endpoint.endpoint()).object("Status", json);
  }

  @Override
  public void hashes(List<EndpointHash> endpoints) {
    line(listOrNull(endpoints.stream().map(JsonForm::hash).toList()));
  }

  private static JsonObject hash(EndpointHash endpoint) {
    HashKVResponse hash = endpoint.hash();
    return new JsonObject()
        .text("Endpoint", endpoint.endpoint())
        .object(
            "HashKV",
            with(hash.hasHeader(), hash.getHeader())
                .someUnsigned("hash", Integer.toUnsignedLong(hash.getHash()))
                .someNumber("compact_revision", hash.getCompactRevision())
                .someNumber("hash_revision", hash.getHashRevision()));
  }
}
