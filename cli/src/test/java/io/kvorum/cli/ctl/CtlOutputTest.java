package io.kvorum.cli.ctl;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrpc;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the four output formats. The end-to-end tests compare them with etcdctl itself.
class CtlOutputTest {
  private static final String HEADER =
      "header { cluster_id: 18446744073709551615 member_id: 171 revision: 17 raft_term: 3 }";

  @AutoClose private final CtlFixture ctl = new CtlFixture();

  @BeforeEach
  void stubResponses() {
    ctl.server.respond(
        KVGrpc.getRangeMethod(),
        HEADER
            + "kvs { key: 'a' value: '\\xff\\n' create_revision: 5 mod_revision: 7 version: 2 } count: 1");
    ctl.server.respond(
        ClusterGrpc.getMemberListMethod(),
        HEADER + "members { ID: 171 name: 'n<ö>' peerURLs: 'p:1' clientURLs: 'c:1' }");
  }

  @Test
  void binaryValue_simpleFormat_isWrittenRaw() {
    assertThat(ctl.run("get a").stdout()).isEqualTo(ByteString.fromHex("610aff0a0a"));
  }

  @Test
  void binaryValue_simpleFormatWithHex_isEscaped() {
    assertThat(ctl.run("get a --hex --print-value-only").output()).isEqualTo("\\xff\\x0a\n");
  }

  @Test
  void range_jsonFormat_hasUnsignedNumbersAndOmitsDefaults() {
    assertThat(ctl.run("get a -w json").output())
        .isEqualTo(
            """
            {"header":{"cluster_id":18446744073709551615,"member_id":171,"revision":17,"raft_term":3},\
            "kvs":[{"key":"YQ==","create_revision":5,"mod_revision":7,"version":2,"value":"/wo="}],"count":1}
            """);
  }

  @Test
  void range_fieldsFormat_listsEveryField() {
    assertThat(ctl.run("get a -w fields").output())
        .isEqualTo(
            """
            "ClusterID" : 18446744073709551615
            "MemberID" : 171
            "Revision" : 17
            "RaftTerm" : 3
            "Key" : "a"
            "CreateRevision" : 5
            "ModRevision" : 7
            "Version" : 2
            "Value" : "\\xff\\n"
            "Lease" : 0
            "More" : false
            "Count" : 1
            """);
  }

  @Test
  void members_simpleFormat_areCommaSeparated() {
    assertThat(ctl.run("member list").output()).isEqualTo("ab, started, n<ö>, p:1, c:1, false\n");
  }

  @Test
  void members_tableFormat_areRightAligned() {
    assertThat(ctl.run("member list -w table").output())
        .isEqualTo(
            """
            ┌────┬─────────┬──────┬────────────┬──────────────┬────────────┐
            │ ID │ STATUS  │ NAME │ PEER ADDRS │ CLIENT ADDRS │ IS LEARNER │
            ├────┼─────────┼──────┼────────────┼──────────────┼────────────┤
            │ ab │ started │ n<ö> │        p:1 │          c:1 │      false │
            └────┴─────────┴──────┴────────────┴──────────────┴────────────┘
            """);
  }

  @Test
  void members_jsonFormatWithHex_haveHexadecimalIds() {
    assertThat(ctl.run("member list -w json --hex").output())
        .isEqualTo(
            """
            {"header":{"cluster_id":"ffffffffffffffff","member_id":"ab","revision":17,"raft_term":3},\
            "members":[{"ID":"ab","name":"n\\u003cö\\u003e","peerURLs":["p:1"],"clientURLs":["c:1"]}]}
            """);
  }

  @Test
  void transaction_jsonFormat_wrapsEachResponse() {
    ctl.server.respond(KVGrpc.getTxnMethod(), "responses { response_delete_range { deleted: 2 } }");

    assertThat(ctl.withStdin("\n\n\n").run("txn -w json").output())
        .isEqualTo(
            "{\"responses\":[{\"Response\":{\"response_delete_range\":{\"deleted\":2}}}]}\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --keys  | lease 00000000000000ff granted with TTL(60s), remaining(42s), attached keys([])
          -w json | {"revision":17,"id":255,"ttl":42,"granted-ttl":60,"keys":null}
          """)
  void leaseWithoutKeys_printed_matchesEtcdctl(String option, String expected) {
    ctl.server.respond(
        LeaseGrpc.getLeaseTimeToLiveMethod(),
        "header { revision: 17 } ID: 255 TTL: 42 grantedTTL: 60");

    assertThat(ctl.run("lease timetolive ff " + option).output()).isEqualTo(expected + "\n");
  }

  @Test
  void role_simpleFormat_groupsPermissionsByAccess() {
    ctl.server.respond(
        AuthGrpc.getRoleGetMethod(),
        """
        perm { permType: READ key: 'a' }
        perm { permType: READWRITE key: 'b/' range_end: 'b0' }
        perm { permType: WRITE key: 'x' range_end: '\\0' }
        """);

    assertThat(ctl.run("role get ops").output().lines())
        .containsExactly(
            "Role ops",
            "KV Read:",
            "\ta",
            "\t[b/, b0) (prefix b/)",
            "KV Write:",
            "\t[b/, b0) (prefix b/)",
            "\t[x, <open ended>");
  }
}
