package io.kvorum.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kvorum.e2e.EtcdBinaries;
import io.kvorum.proto.election.CampaignRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.lock.LockRequest;
import io.kvorum.server.gateway.GatewayPaths;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compares the JSON API with etcd's (spec/api.md §6). Most keys are single letters: YQ== is a,
/// Yg== is b, Yw== is c.
class SameJsonIT {
  private static final String ALL = "{\"key\":\"AA==\",\"range_end\":\"AA==\"}";
  private static final String EVENTS =
      "{\"create_request\":{\"key\":\"AA==\",\"range_end\":\"AA==\",\"start_revision\":2,"
          + "\"prev_kv\":true}}";

  @TempDir Path directory;

  @Test
  void everyMethod_calledInJson_answersAsEtcd() throws Exception {
    assumeTrue(EtcdBinaries.find("etcd").isPresent(), EtcdBinaries.SKIP_REASON);
    try (JsonPair both = new JsonPair(directory)) {
      keysAndWatches(both);
      leases(both);
      if (both.isServed("/v3/lock/unlock")) {
        locksAndElections(both);
      }
      membersAndMaintenance(both);
      mistakes(both);
      usersAndRoles(both);

      both.assertSame();
      for (String path : paths()) {
        assertThat(both.compared().contains(path) || !both.isServed(path)).as(path).isTrue();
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
        .flatMap(method -> GatewayPaths.of(method).stream())
        .toList();
  }

  private static void keysAndWatches(JsonPair both) throws Exception {
    both.compare("/v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"Yg==\"}");
    both.compare("/v3/kv/put", "{\"key\":\"YQ\",\"value\":\"-_8\",\"prevKv\":true,\"new\":[{}]}");
    both.compare("/v3/kv/put", "{\"key\":\"Yw==\",\"lease\":\"77\"}");
    both.compare("/v3/kv/put", "{}");
    both.compare("/v3/kv/put", "");
    both.compare("/v3/kv/range", ALL);
    both.compare("/v3beta/kv/range", ALL);
    both.compare("/v3/kv/range", "{\"key\":\"YQ==\",\"limit\":\"1\",\"sort_order\":\"DESCEND\"}");
    both.compare("/v3/kv/range", "{\"key\":\"YQ==\",\"sortTarget\":3,\"count_only\":true}");
    both.compare("/v3/kv/range", "{\"key\":\"YQ==\",\"revision\":1e3}");
    both.compare("/v3/kv/range", "{\"key\":\"Yw==\"} {\"key\":\"YQ==\"}");
    both.compare(
        "/v3/kv/txn",
        "{\"compare\":[{\"key\":\"YQ==\",\"target\":\"VERSION\",\"result\":\"GREATER\","
            + "\"version\":\"1\"}],"
            + "\"success\":[{\"request_put\":{\"key\":\"Yg==\",\"value\":\"YQ==\"}},"
            + "{\"requestRange\":{\"key\":\"YQ==\"}},{\"request_txn\":{\"failure\":[]}},"
            + "{\"request_delete_range\":{\"key\":\"YQ==\",\"prev_kv\":true}}]}");
    both.compare("/v3/kv/txn", "{\"success\":[{}]}");
    both.compare("/v3/kv/deleterange", "{\"key\":\"Yg==\",\"prev_kv\":true}");
    both.compare("/v3/kv/deleterange", "{\"key\":\"Yg==\"}");
    both.compareLines(2, "/v3/watch", EVENTS);
    both.compareLines(1, "/v3/watch", "{\"create_request\":{\"key\":\"YQ==\",\"watch_id\":7}}");
    both.compareMessages("/v3/watch", "{\"create_request\":{}}", "{\"cancel_request\":{}}");
    both.compare("/v3/kv/compaction", "{\"revision\":4}");
    both.compare("/v3/kv/compaction", "{\"revision\":4}");
    both.compareLines(2, "/v3/watch", EVENTS);
  }

  private static void leases(JsonPair both) throws Exception {
    both.compare("/v3/lease/grant", "{\"ID\":7,\"TTL\":100}");
    both.compare("/v3/lease/grant", "{\"ID\":7,\"TTL\":100}");
    both.compare("/v3/lease/grant", "{\"TTL\":\"9000000001\"}");
    both.compare("/v3/kv/put", "{\"key\":\"YQ==\",\"lease\":7}");
    for (String root : List.of("/v3/lease/", "/v3/kv/lease/")) {
      both.compare(root + "timetolive", "{\"ID\":7,\"keys\":true}", "TTL");
      both.compare(root + "leases", "{}");
    }
    both.compare("/v3/lease/timetolive", "{\"ID\":8}");
    both.compare("/v3/lease/keepalive", "{\"ID\":7}{\"ID\":8}\n{\"ID\":\"7\"}");
    both.compare("/v3/lease/keepalive", "");
    both.compareMessages("/v3/lease/keepalive", "{\"ID\":7}", "{\"ID\":8}");
    both.compare("/v3/lease/revoke", "{\"ID\":7}");
    both.compare("/v3/kv/lease/revoke", "{\"ID\":7}");
  }

  private static void locksAndElections(JsonPair both) throws Exception {
    both.compare("/v3/lease/grant", "{\"ID\":9,\"TTL\":100}");
    both.compare("/v3/lock/lock", "{\"name\":\"YQ==\",\"lease\":9}");
    both.compare("/v3/lock/lock", "{\"name\":\"YQ==\",\"lease\":10}");
    both.compare("/v3/lock/unlock", "{\"key\":\"YS85\"}"); // a/9
    both.compare("/v3/election/leader", "{\"name\":\"Yg==\"}");
    both.compare("/v3/election/campaign", "{\"name\":\"Yg==\",\"lease\":9,\"value\":\"YQ==\"}");
    both.compare("/v3/election/leader", "{\"name\":\"Yg==\"}");
    both.compareLines(1, "/v3/election/observe", "{\"name\":\"Yg==\"}");
    both.compare("/v3/election/proclaim", "{\"value\":\"YQ==\"}");
    both.compare("/v3/election/resign", "{}");
  }

  private static void membersAndMaintenance(JsonPair both) throws Exception {
    String learner = "{\"peerURLs\":[\"http://a:1\"],\"isLearner\":true}";
    both.compare("/v3/cluster/member/list", "{\"linearizable\":true}", "clientURLs");
    both.compare("/v3/cluster/member/add", learner, "ID", "clientURLs");
    both.compare("/v3/cluster/member/add", learner);
    both.compare("/v3/cluster/member/update", "{\"ID\":\"1\",\"peerURLs\":[\"http://b:1\"]}");
    both.compare("/v3/cluster/member/promote", "{\"ID\":18446744073709551615}");
    both.compare("/v3/cluster/member/remove", "{\"ID\":\"1\"}");
    both.compare("/v3/maintenance/alarm", "{}");
    both.compare("/v3/maintenance/alarm", "{\"action\":\"ACTIVATE\",\"memberID\":1,\"alarm\":1}");
    both.compare(
        "/v3/maintenance/alarm", "{\"action\":2,\"memberID\":\"1\",\"alarm\":\"NOSPACE\"}");
    both.compare("/v3/maintenance/hashkv", "{}", "hash");
    both.compare("/v3/maintenance/hash", "{}", "hash");
    both.compare("/v3/maintenance/transfer-leadership", "{\"targetID\":\"1\"}");
    both.compareCode(
        "POST", "/v3/maintenance/status", "{}"); // the responses contain sizes and versions
    both.compareCode("POST", "/v3/maintenance/defragment", "{}");
    both.compareCode("POST", "/v3/maintenance/snapshot", "{}");
    if (both.isServed("/v3/maintenance/downgrade")) {
      both.compare("/v3/maintenance/downgrade", "{\"action\":\"VALIDATE\",\"version\":\"x\"}");
    }
  }

  private static void mistakes(JsonPair both) throws Exception {
    both.compareCode("GET", "/v3/kv/range", "");
    both.compareCode("PUT", "/v3/kv/range", "{}");
    both.compareCode("OPTIONS", "/v3/kv/range", "");
    both.compareCode("POST", "/v3/kv/unheard", "{}");
    both.compareCode("POST", "/v3/kv/range/", "{}");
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
      both.compareCode("POST", "/v3/kv/range", json);
    }
    both.compareCode(
        "POST", "/v3/kv/txn", "{\"success\":[{\"request_put\":{},\"request_range\":{}}]}");
  }

  private static void usersAndRoles(JsonPair both) throws Exception {
    String root = "{\"name\":\"root\",\"password\":\"secret\"}";
    both.compare("/v3/auth/status", "{}");
    both.compare("/v3/auth/enable", "{}");
    both.compare("/v3/auth/user/add", root);
    both.compare("/v3/auth/user/add", root);
    both.compare("/v3/auth/user/add", "{\"name\":\"söß\",\"options\":{\"no_password\":true}}");
    both.compare("/v3/auth/role/add", "{\"name\":\"reader\"}");
    both.compare(
        "/v3/auth/role/grant",
        "{\"name\":\"reader\",\"perm\":{\"permType\":\"READWRITE\",\"key\":\"YQ==\"}}");
    both.compare("/v3/auth/role/get", "{\"role\":\"reader\"}");
    both.compare("/v3/auth/role/list", "{}");
    both.compare("/v3/auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}");
    both.compare("/v3/auth/user/grant", "{\"user\":\"söß\",\"role\":\"reader\"}");
    both.compare("/v3/auth/user/get", "{\"name\":\"söß\"}");
    both.compare("/v3/auth/enable", "{}");
    both.compare("/v3/kv/range", ALL);
    both.compare("/v3/auth/authenticate", "{\"name\":\"root\",\"password\":\"wrong\"}");
    both.compare("/v3/auth/authenticate", root, "token");

    both.logIn(root);
    both.compare("/v3/kv/range", ALL);
    both.compareMessages("/v3/watch", "{\"create_request\":{\"key\":\"YQ==\"}}");
    both.compare("/v3/auth/user/list", "{}");
    both.compare("/v3/auth/user/changepw", "{\"name\":\"söß\",\"password\":\"new\"}");
    both.compare("/v3/auth/user/revoke", "{\"name\":\"söß\",\"role\":\"reader\"}");
    both.compare("/v3/auth/user/delete", "{\"name\":\"söß\"}");
    both.compare("/v3/auth/role/revoke", "{\"role\":\"reader\",\"key\":\"YQ==\"}");
    both.compare("/v3/auth/role/delete", "{\"role\":\"reader\"}");
    both.compare("/v3/auth/disable", "{}");
  }
}
