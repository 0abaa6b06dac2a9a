package io.kvorum.cli.ctl.form;

import io.kvorum.proto.etcd.HashKVResponse;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.MemberListResponse;
import io.kvorum.proto.etcd.StatusResponse;
import java.util.List;

/// The columns of the forms `simple`, which separates them by commas, and `table`, which draws a
/// frame.
final class Rows {
  static final List<String> MEMBER =
      List.of("ID", "STATUS", "NAME", "PEER ADDRS", "CLIENT ADDRS", "IS LEARNER");
  static final List<String> HEALTH = List.of("ENDPOINT", "HEALTH", "TOOK", "ERROR");
  static final List<String> HASH = List.of("ENDPOINT", "HASH", "HASH REVISION");
  static final List<String> STATUS =
      List.of(
          "ENDPOINT",
          "ID",
          "VERSION",
          "STORAGE VERSION",
          "DB SIZE",
          "IN USE",
          "PERCENTAGE NOT IN USE",
          "QUOTA",
          "IS LEADER",
          "IS LEARNER",
          "RAFT TERM",
          "RAFT INDEX",
          "RAFT APPLIED INDEX",
          "ERRORS",
          "DOWNGRADE TARGET VERSION",
          "DOWNGRADE ENABLED");

  static final List<String> BACKUP =
      List.of("HASH", "REVISION", "TOTAL KEYS", "TOTAL SIZE", "VERSION");

  private Rows() {}

  static List<String> backup(BackupStatus backup) {
    return List.of(
        Integer.toHexString(backup.hash()),
        Long.toString(backup.revision()),
        Long.toString(backup.keys()),
        Texts.size(backup.bytes()),
        backup.version());
  }

  static List<List<String>> members(MemberListResponse response) {
    return response.getMembersList().stream().map(Rows::member).toList();
  }

  private static List<String> member(Member member) {
    return List.of(
        Texts.hex(member.getID()),
        member.getName().isEmpty() ? "unstarted" : "started",
        Texts.bytes(member.getNameBytes()),
        String.join(",", member.getPeerURLsList()),
        String.join(",", member.getClientURLsList()),
        String.valueOf(member.getIsLearner()));
  }

  static List<List<String>> health(List<EndpointHealth> endpoints) {
    return endpoints.stream()
        .map(
            endpoint ->
                List.of(
                    endpoint.endpoint(),
                    String.valueOf(endpoint.isHealthy()),
                    endpoint.took(),
                    endpoint.problem()))
        .toList();
  }

  static List<List<String>> hashes(List<EndpointHash> endpoints) {
    return endpoints.stream().map(Rows::hash).toList();
  }

  private static List<String> hash(EndpointHash endpoint) {
    HashKVResponse hash = endpoint.hash();
    return List.of(
        endpoint.endpoint(),
        Integer.toUnsignedString(hash.getHash()),
        Long.toString(hash.getHashRevision()));
  }

  static List<List<String>> status(List<EndpointStatus> endpoints) {
    return endpoints.stream().map(Rows::status).toList();
  }

  private static List<String> status(EndpointStatus endpoint) {
    StatusResponse status = endpoint.status();
    long size = Math.max(1, status.getDbSize());
    return List.of(
        endpoint.endpoint(),
        Texts.hex(status.getHeader().getMemberId()),
        status.getVersion(),
        status.getStorageVersion(),
        Texts.size(status.getDbSize()),
        Texts.size(status.getDbSizeInUse()),
        100 - status.getDbSizeInUse() * 100 / size + "%",
        Texts.size(status.getDbSizeQuota()),
        String.valueOf(status.getLeader() == status.getHeader().getMemberId()),
        String.valueOf(status.getIsLearner()),
        Long.toUnsignedString(status.getRaftTerm()),
        Long.toUnsignedString(status.getRaftIndex()),
        Long.toUnsignedString(status.getRaftAppliedIndex()),
        String.join(", ", status.getErrorsList()),
        status.getDowngradeInfo().getTargetVersion(),
        String.valueOf(status.getDowngradeInfo().getEnabled()));
  }
}
