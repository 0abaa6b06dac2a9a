package io.kvorum.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.OptionalProgram;
import io.kvorum.proto.election.CampaignRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.server.rpc.RpcTable;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compares the JSON API with etcd's (spec/api.md §6). Most keys are single letters: YQ== is a,
/// Yg== is b, Yw== is c.
@Tag("full")
class GatewayParityIT {
  private static final String ALL = "{\"key\":\"AA==\",\"range_end\":\"AA==\"}";
  private static final String EVENTS =
      "{\"create_request\":{\"key\":\"AA==\",\"range_end\":\"AA==\",\"start_revision\":2,"
          + "\"prev_kv\":true}}";

  @TempDir Path directory;

  @Test
  void everyMethod_calledWithJson_matchesEtcd() throws Exception {
    OptionalProgram.ETCD.require();
    try (GatewayComparison comparison = new GatewayComparison(directory)) {
      keysAndWatches(comparison);
      leases(comparison);
      if (comparison.isServed("/v3/lock/unlock")) {
        locksAndElections(comparison);
      }
      membersAndMaintenance(comparison);
      invalidRequests(comparison);
      usersAndRoles(comparison);

      comparison.assertSame();
      for (String path : paths()) {
        assertThat(comparison.compared().contains(path) || !comparison.isServed(path))
            .as(path)
            .isTrue();
      }
    }
  }

  private static List<String> paths() {
    return Stream.of(
            RangeRequest.getDescriptor().getFile(),
            LockRequest.getDescriptor().getFile(),
            CampaignRequest.getDescriptor().getFile())
        .flatMap(file -> file.getServices().stream())
        .flatMap(service -> service.getMethods().stream())
        .map(method -> method.getService().getFullName() + "/" + method.getName())
        .flatMap(method -> RpcTable.SERVER.row(method).paths().stream())
        .toList();
  }

  private static void keysAndWatches(GatewayComparison comparison) throws Exception {
    comparison.compare("/v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"Yg==\"}");
    comparison.compare(
        "/v3/kv/put", "{\"key\":\"YQ\",\"value\":\"-_8\",\"prevKv\":true,\"new\":[{}]}");
    comparison.compare("/v3/kv/put", "{\"key\":\"Yw==\",\"lease\":\"77\"}");
    comparison.compare("/v3/kv/put", "{}");
    comparison.compare("/v3/kv/put", "");
    comparison.compare("/v3/kv/range", ALL);
    comparison.compare("/v3beta/kv/range", ALL);
    comparison.compare(
        "/v3/kv/range", "{\"key\":\"YQ==\",\"limit\":\"1\",\"sort_order\":\"DESCEND\"}");
    comparison.compare("/v3/kv/range", "{\"key\":\"YQ==\",\"sortTarget\":3,\"count_only\":true}");
    comparison.compare("/v3/kv/range", "{\"key\":\"YQ==\",\"revision\":1e3}");
    comparison.compare("/v3/kv/range", "{\"key\":\"Yw==\"} {\"key\":\"YQ==\"}");
    comparison.compare(
        "/v3/kv/txn",
        "{\"compare\":[{\"key\":\"YQ==\",\"target\":\"VERSION\",\"result\":\"GREATER\","
            + "\"version\":\"1\"}],"
            + "\"success\":[{\"request_put\":{\"key\":\"Yg==\",\"value\":\"YQ==\"}},"
            + "{\"requestRange\":{\"key\":\"YQ==\"}},{\"request_txn\":{\"failure\":[]}},"
            + "{\"request_delete_range\":{\"key\":\"YQ==\",\"prev_kv\":true}}]}");
    comparison.compare("/v3/kv/txn", "{\"success\":[{}]}");
    comparison.compare("/v3/kv/deleterange", "{\"key\":\"Yg==\",\"prev_kv\":true}");
    comparison.compare("/v3/kv/deleterange", "{\"key\":\"Yg==\"}");
    comparison.compareLines(2, "/v3/watch", EVENTS);
    comparison.compareLines(
        1, "/v3/watch", "{\"create_request\":{\"key\":\"YQ==\",\"watch_id\":7}}");
    comparison.compareMessages("/v3/watch", "{\"create_request\":{}}", "{\"cancel_request\":{}}");
    comparison.compare("/v3/kv/compaction", "{\"revision\":4}");
    comparison.compare("/v3/kv/compaction", "{\"revision\":4}");
    comparison.compareLines(2, "/v3/watch", EVENTS);
  }

  private static void leases(GatewayComparison comparison) throws Exception {
    comparison.compare("/v3/lease/grant", "{\"ID\":7,\"TTL\":100}");
    comparison.compare("/v3/lease/grant", "{\"ID\":7,\"TTL\":100}");
    comparison.compare("/v3/lease/grant", "{\"TTL\":\"9000000001\"}");
    comparison.compare("/v3/kv/put", "{\"key\":\"YQ==\",\"lease\":7}");
    for (String root : List.of("/v3/lease/", "/v3/kv/lease/")) {
      comparison.compare(root + "timetolive", "{\"ID\":7,\"keys\":true}", "TTL");
      comparison.compare(root + "leases", "{}");
    }
    comparison.compare("/v3/lease/timetolive", "{\"ID\":8}");
    comparison.compare("/v3/lease/keepalive", "{\"ID\":7}{\"ID\":8}\n{\"ID\":\"7\"}");
    comparison.compare("/v3/lease/keepalive", "");
    comparison.compareMessages("/v3/lease/keepalive", "{\"ID\":7}", "{\"ID\":8}");
    comparison.compare("/v3/lease/revoke", "{\"ID\":7}");
    comparison.compare("/v3/kv/lease/revoke", "{\"ID\":7}");
  }

  private static void locksAndElections(GatewayComparison comparison) throws Exception {
    comparison.compare("/v3/lease/grant", "{\"ID\":9,\"TTL\":100}");
    comparison.compare("/v3/lock/lock", "{\"name\":\"YQ==\",\"lease\":9}");
    comparison.compare("/v3/lock/lock", "{\"name\":\"YQ==\",\"lease\":10}");
    comparison.compare("/v3/lock/unlock", "{\"key\":\"YS85\"}"); // a/9
    comparison.compare("/v3/election/leader", "{\"name\":\"Yg==\"}");
    comparison.compare(
        "/v3/election/campaign", "{\"name\":\"Yg==\",\"lease\":9,\"value\":\"YQ==\"}");
    comparison.compare("/v3/election/leader", "{\"name\":\"Yg==\"}");
    comparison.compareLines(1, "/v3/election/observe", "{\"name\":\"Yg==\"}");
    comparison.compare("/v3/election/proclaim", "{\"value\":\"YQ==\"}");
    comparison.compare("/v3/election/resign", "{}");
  }

  private static void membersAndMaintenance(GatewayComparison comparison) throws Exception {
    String learner = "{\"peerURLs\":[\"http://a:1\"],\"isLearner\":true}";
    comparison.compare("/v3/cluster/member/list", "{\"linearizable\":true}", "clientURLs");
    comparison.compare("/v3/cluster/member/add", learner, "ID", "clientURLs");
    // With identical URLs, etcd's error would depend on whether a new second has begun.
    comparison.compare("/v3/cluster/member/add", learner.replace("[", "[\"http://c:1\","));
    comparison.compare("/v3/cluster/member/update", "{\"ID\":\"1\",\"peerURLs\":[\"http://b:1\"]}");
    comparison.compare("/v3/cluster/member/promote", "{\"ID\":18446744073709551615}");
    comparison.compare("/v3/cluster/member/remove", "{\"ID\":\"1\"}");
    comparison.compare("/v3/maintenance/alarm", "{}");
    comparison.compare(
        "/v3/maintenance/alarm", "{\"action\":\"ACTIVATE\",\"memberID\":1,\"alarm\":1}");
    comparison.compare(
        "/v3/maintenance/alarm", "{\"action\":2,\"memberID\":\"1\",\"alarm\":\"NOSPACE\"}");
    comparison.compare("/v3/maintenance/hashkv", "{}", "hash");
    comparison.compare("/v3/maintenance/hash", "{}", "hash");
    comparison.compare("/v3/maintenance/transfer-leadership", "{\"targetID\":\"1\"}");
    comparison.compareCode(
        "POST", "/v3/maintenance/status", "{}"); // the responses contain sizes and versions
    comparison.compareCode("POST", "/v3/maintenance/defragment", "{}");
    comparison.compareCode("POST", "/v3/maintenance/snapshot", "{}");
    if (comparison.isServed("/v3/maintenance/downgrade")) {
      comparison.compare(
          "/v3/maintenance/downgrade", "{\"action\":\"VALIDATE\",\"version\":\"x\"}");
    }
  }

  private static void invalidRequests(GatewayComparison comparison) throws Exception {
    comparison.compareCode("GET", "/v3/kv/range", "");
    comparison.compareCode("PUT", "/v3/kv/range", "{}");
    comparison.compareCode("OPTIONS", "/v3/kv/range", "");
    comparison.compareCode("POST", "/v3/kv/unheard", "{}");
    comparison.compareCode("POST", "/v3/kv/range/", "{}");
    for (String json :
        List.of(
            "{",
            "[]",
            "null",
            "{\"key\":\"a b\"}",
            "{\"key\":1}",
            "{\"limit\":1.5}",
            "{\"limit\":1,\"limit\":1}",
            "{\"serializable\":\"true\"}")) {
      comparison.compareCode("POST", "/v3/kv/range", json);
    }
    comparison.compareCode(
        "POST", "/v3/kv/txn", "{\"success\":[{\"request_put\":{},\"request_range\":{}}]}");
  }

  private static void usersAndRoles(GatewayComparison comparison) throws Exception {
    String root = "{\"name\":\"root\",\"password\":\"secret\"}";
    comparison.compare("/v3/auth/status", "{}");
    comparison.compare("/v3/auth/enable", "{}");
    comparison.compare("/v3/auth/user/add", root);
    comparison.compare("/v3/auth/user/add", root);
    comparison.compare(
        "/v3/auth/user/add", "{\"name\":\"söß\",\"options\":{\"no_password\":true}}");
    comparison.compare("/v3/auth/role/add", "{\"name\":\"reader\"}");
    comparison.compare(
        "/v3/auth/role/grant",
        "{\"name\":\"reader\",\"perm\":{\"permType\":\"READWRITE\",\"key\":\"YQ==\"}}");
    comparison.compare("/v3/auth/role/get", "{\"role\":\"reader\"}");
    comparison.compare("/v3/auth/role/list", "{}");
    comparison.compare("/v3/auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
    comparison.compare("/v3/auth/user/grant", "{\"user\":\"söß\",\"role\":\"reader\"}");
    comparison.compare("/v3/auth/user/get", "{\"name\":\"söß\"}");
    comparison.compare("/v3/auth/enable", "{}");
    comparison.compare("/v3/kv/range", ALL);
    comparison.compare("/v3/auth/authenticate", "{\"name\":\"root\",\"password\":\"wrong\"}");
    comparison.compare("/v3/auth/authenticate", root, "token");

    comparison.authenticate(root);
    comparison.compare("/v3/kv/range", ALL);
    comparison.compareMessages("/v3/watch", "{\"create_request\":{\"key\":\"YQ==\"}}");
    comparison.compare("/v3/auth/user/list", "{}");
    comparison.compare("/v3/auth/user/changepw", "{\"name\":\"söß\",\"password\":\"new\"}");
    comparison.compare("/v3/auth/user/revoke", "{\"name\":\"söß\",\"role\":\"reader\"}");
    comparison.compare("/v3/auth/user/delete", "{\"name\":\"söß\"}");
    comparison.compare("/v3/auth/role/revoke", "{\"role\":\"reader\",\"key\":\"YQ==\"}");
    comparison.compare("/v3/auth/role/delete", "{\"role\":\"reader\"}");
    comparison.compare("/v3/auth/disable", "{}");
  }
}
