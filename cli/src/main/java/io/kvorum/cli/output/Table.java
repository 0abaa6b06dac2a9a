package io.kvorum.cli.output;

import io.kvorum.cli.output.CommandReport.EndpointHashReport;
import io.kvorum.cli.output.CommandReport.EndpointHealth;
import io.kvorum.cli.output.CommandReport.EndpointHealthReport;
import io.kvorum.cli.output.CommandReport.EndpointResponse;
import io.kvorum.cli.output.CommandReport.EndpointStatusReport;
import io.kvorum.cli.output.CommandReport.SnapshotReport;
import io.kvorum.proto.etcd.HashKVResponse;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.MemberListResponse;
import io.kvorum.proto.etcd.StatusResponse;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/// Tabular results. The `table` format draws them; the `simple` format prints comma-separated rows.
record Table(List<String> header, List<List<String>> rows) {
  static Table of(MemberListResponse response) {
    return of(
        response.getMembersList(),
        Table::memberRow,
        "ID",
        "STATUS",
        "NAME",
        "PEER ADDRS",
        "CLIENT ADDRS",
        "IS LEARNER");
  }

  static Table of(CommandReport report) {
    return switch (report) {
      case EndpointHealthReport(var endpoints) ->
          of(endpoints, Table::healthRow, "ENDPOINT", "HEALTH", "TOOK", "ERROR");
      case EndpointHashReport(var endpoints) ->
          of(endpoints, Table::hashRow, "ENDPOINT", "HASH", "HASH REVISION");
      case SnapshotReport snapshot ->
          of(
              List.of(snapshot),
              Table::snapshotRow,
              "HASH",
              "REVISION",
              "TOTAL KEYS",
              "TOTAL SIZE",
              "VERSION");
      case EndpointStatusReport(var endpoints) ->
          of(
              endpoints,
              Table::statusRow,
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
    };
  }

  private static <T> Table of(List<T> items, Function<T, List<String>> toRow, String... header) {
    return new Table(List.of(header), items.stream().map(toRow).toList());
  }

  private static List<String> row(Object... cells) {
    return Stream.of(cells).map(String::valueOf).toList();
  }

  private static List<String> memberRow(Member member) {
    return row(
        Long.toHexString(member.getID()),
        member.getName().isEmpty() ? "unstarted" : "started",
        member.getName(),
        String.join(",", member.getPeerURLsList()),
        String.join(",", member.getClientURLsList()),
        member.getIsLearner());
  }

  private static List<String> healthRow(EndpointHealth health) {
    return row(health.endpoint(), health.isHealthy(), health.took(), health.error());
  }

  private static List<String> hashRow(EndpointResponse<HashKVResponse> result) {
    HashKVResponse hash = result.response();
    return row(result.endpoint(), Integer.toUnsignedLong(hash.getHash()), hash.getHashRevision());
  }

  private static List<String> snapshotRow(SnapshotReport snapshot) {
    return row(
        Integer.toHexString(snapshot.hash()),
        snapshot.revision(),
        snapshot.keys(),
        Formatting.size(snapshot.sizeBytes()),
        snapshot.version());
  }

  private static List<String> statusRow(EndpointResponse<StatusResponse> result) {
    StatusResponse status = result.response();
    long memberId = status.getHeader().getMemberId();
    long percentInUse = status.getDbSizeInUse() * 100 / Math.max(1, status.getDbSize());
    return row(
        result.endpoint(),
        Long.toHexString(memberId),
        status.getVersion(),
        status.getStorageVersion(),
        Formatting.size(status.getDbSize()),
        Formatting.size(status.getDbSizeInUse()),
        (100 - percentInUse) + "%",
        Formatting.size(status.getDbSizeQuota()),
        status.getLeader() == memberId,
        status.getIsLearner(),
        status.getRaftTerm(),
        status.getRaftIndex(),
        status.getRaftAppliedIndex(),
        String.join(", ", status.getErrorsList()),
        status.getDowngradeInfo().getTargetVersion(),
        status.getDowngradeInfo().getEnabled());
  }
}
