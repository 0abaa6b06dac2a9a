package io.kvorum.e2e.clients;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/// Compares `kvorum ctl` with etcdctl, and Kvorum with etcd as seen through etcdctl. The same
/// arguments must produce the same stdout, exit code and server errors.
@ParameterizedClass
@EnumSource(ControlPair.Kind.class)
class SameOutputIT {

  /// Matches the ID of a new lease in the `simple`, `fields` and `json` formats.
  private static final String GRANTED = "lease (?<hex>[0-9a-f]+)|\"ID\" ?: ?(?<decimal>\\d+)";

  /// Matches the ID of a new member.
  private static final String ADDED = "Member +(?<hex>[0-9a-f]+) added";

  private final ControlPair.Kind kind;
  @TempDir Path directory;
  private ControlPair both;

  SameOutputIT(ControlPair.Kind kind) {
    this.kind = kind;
  }

  @BeforeEach
  void start() throws Exception {
    both = new ControlPair(kind, directory);
  }

  @AfterEach
  void stop() {
    if (both != null) {
      both.close();
    }
  }

  /// Adds `protobuf`, which only etcdctl supports, when etcdctl runs on both sides.
  private List<String> formats(String... common) {
    List<String> formats = new ArrayList<>(List.of(common));
    if (kind == ControlPair.Kind.SERVERS) {
      formats.add("protobuf");
    }
    return formats;
  }

  private void inAllForms(String... words) throws Exception {
    for (String form : formats("simple", "fields", "json", "table")) {
      String[] more = Arrays.copyOf(words, words.length + 2);
      more[words.length] = "-w";
      more[words.length + 1] = form;
      both.compare(more);
    }
  }

  @Test
  void keys_writtenAndRead_lookTheSame() throws Exception {
    inAllForms("put", "fruit/apple", "red");
    inAllForms("put", "fruit/apple", "green <&>", "--prev-kv");
    both.compareWithInput("from the input\n", "put", "fruit/pear");
    both.compare("put", "fruit/pear", "--ignore-value", "--prev-kv", "--hex");
    both.compare("put", "--", "-k", "-v");
    both.compare("put", "fruit/söß", "\u2028 \t\"");
    inAllForms("get", "fruit/apple");
    inAllForms("get", "--prefix", "fruit/", "--hex");
    inAllForms("get", "missing");
    both.compare("get", "--prefix", "");
    both.compare("get", "--prefix", "true");
    both.compare("get", "--from-key", "fruit/b", "--limit=1", "-w", "json");
    both.compare("get", "a", "z", "--keys-only");
    both.compare("get", "a", "z", "--stream", "-w=json");
    both.compare("get", "a", "z", "--print-value-only");
    both.compare("get", "a", "z", "--count-only", "-w=fields");
    both.compare("get", "a", "z", "--sort-by=modify", "--order=descend", "--consistency=s");
    both.compare("get", "a", "z", "--min-mod-rev=3", "--max-mod-rev=8", "--min-create-rev=2");
    both.compare("get", "fruit/apple", "--rev=2");
    both.compare("get", "fruit/apple", "--rev=2000");
    inAllForms("del", "fruit/apple", "--prev-kv");
    both.compare("del", "a", "fruit/b");
    both.compare("del", "fruit", "fruit/q", "--range");
    both.compare("del", "--prefix", "");
    both.compare("compaction", "5");
    both.compare("compaction", "5");
    both.compare("compact", "6", "--physical");
    both.compare("get", "fruit/apple", "--rev=3");

    both.assertSame();
  }

  @Test
  @Tag("slow")
  void transactions_readFromTheInput_lookTheSame() throws Exception {
    String txn =
        """
        mod("a") = "0"
        value("b") != "x"

        put a "one two" --prev-kv
        get a
        get --prefix '' --limit=1

        del a --prev-kv
        put b y --prev-kv

        """;
    for (String form : formats("simple", "fields", "json", "table")) {
      both.compareWithInput(txn, "txn", "-w", form);
      both.compareWithInput(txn, "txn", "--interactive", "-w", form);
    }
    both.compareWithInput("ver(\"a\") > \"x\"\n", "txn");
    both.compareWithInput("age(\"a\") > \"1\"\n", "txn");
    both.compareWithInput("create(\"a\")\n", "txn");
    both.compareWithInput("create\n", "txn");
    both.compareWithInput("\nput\n", "txn");
    both.compareWithInput("\nputt a b\n", "txn");
    both.compareWithInput("\nget a", "txn");
    both.compare("txn", "a");

    both.assertSame();
  }

  @Test
  @Tag("slow")
  void leases_fromGrantToRevoke_lookTheSame() throws Exception {
    both.learn("lease", GRANTED, "lease", "grant", "3000");
    both.learn("second", GRANTED, "lease", "grant", "6000", "-w=json");
    both.learn("third", GRANTED, "lease", "grant", "9000", "-w=fields");
    both.compare("put", "session", "x", "--lease={lease}");
    for (String form : List.of("simple", "fields", "json")) {
      both.compare("get", "session", "-w", form);
      both.compare("get", "session", "-w", form, "--hex");
    }
    inAllForms("lease", "timetolive", "{lease}");
    inAllForms("lease", "timetolive", "{lease}", "--keys", "--hex");
    inAllForms("lease", "list");
    inAllForms("lease", "list", "--hex");
    inAllForms("lease", "keep-alive", "--once", "{lease}");
    both.compare("lease", "revoke", "{lease}");
    both.compare("lease", "revoke", "{lease}");
    both.compare("lease", "revoke", "{second}", "-w=json");
    both.compare("lease", "revoke", "{third}", "-w=fields");
    both.compare("lease", "keep-alive", "{lease}");
    both.compare("lease", "keep-alive", "{lease}", "--once");
    inAllForms("lease", "timetolive", "{lease}");
    // This lease expires within seconds, so no later command may show it.
    both.learn("shortest", GRANTED, "lease", "grant", "0");
    both.compare("lease", "grant", "soon");
    both.compare("lease", "grant");
    both.compare("lease", "revoke");
    both.compare("lease", "revoke", "xyz");
    both.compare("lease", "timetolive", "ffffffffffffffff");
    both.compare("lease", "timetolive");
    both.compare("lease", "keep-alive");

    both.assertSame();
  }

  @Test
  @Tag("slow")
  void members_listedAndChanged_lookTheSame() throws Exception {
    inAllForms("member", "list");
    inAllForms("member", "list", "--hex");
    both.compare("member", "list", "--consistency=s");
    both.compare("member", "add", "n2");
    both.compare("member", "add", "n2", "http://127.0.0.1:1");
    both.learn("learner", ADDED, "member", "add", "n2", "--learner", "--peer-urls=http://a:1");
    both.compare("member", "update", "{learner}", "--peer-urls=http://b:1,http://c:2");
    both.compare("member", "promote", "{learner}");
    both.compare("member", "remove", "{learner}");
    for (String form : formats("json", "fields", "table")) {
      both.compare("member", "update", "{founder}", "--peer-urls=http://127.0.0.1:1", "-w", form);
    }
    both.compare("member", "remove", "1234");
    both.compare("member", "remove", "member");
    both.compare("member", "remove");
    both.compare("member", "promote", "1234");
    both.compare("member", "update", "1234");
    both.compare("member", "update", "1234", "--peer-urls=http://127.0.0.1:1");
    both.compare("move-leader", "1234");
    both.compare("move-leader", "leader");
    both.compare("move-leader");

    both.assertSame();
  }

  @Test
  @Tag("slow")
  void users_rolesAndPermissions_lookTheSame() throws Exception {
    inAllForms("auth", "status");
    both.compare("auth", "enable");
    both.compare("user", "add", "root:secret");
    both.compare("user", "add", "söß", "--new-user-password=secret", "-w=json");
    both.compareWithInput("secret\n", "user", "add", "alice", "--interactive=false");
    both.compare("user", "add", "backup", "--no-password", "-w=fields");
    both.compare("user", "add", "alice:secret");
    both.compare("user", "add", ":secret");
    both.compare("user", "add");
    both.compareWithInput("secret\n", "user", "passwd", "alice", "--interactive=false");
    inAllForms("user", "list");
    both.compare("role", "add", "reader");
    both.compare("role", "add", "reader");
    both.compare("role", "grant-permission", "reader", "read", "a");
    both.compare("role", "grant-permission", "reader", "readwrite", "b", "c");
    both.compare("role", "grant-permission", "reader", "READ", "team/", "--prefix", "-w=json");
    both.compare("role", "grant-permission", "reader", "write", "x", "--from-key");
    both.compare("role", "grant-permission", "reader", "write", "", "--prefix");
    both.compare("role", "grant-permission", "reader", "all", "a");
    both.compare("role", "grant-permission", "reader", "read", "a", "b", "--prefix");
    both.compare("role", "grant-permission", "reader", "read", "c", "b");
    both.compare("role", "grant-permission", "reader");
    inAllForms("role", "get", "reader");
    inAllForms("role", "list");
    both.compare("role", "revoke-permission", "reader", "a");
    both.compare("role", "revoke-permission", "reader", "a");
    both.compare("role", "revoke-permission", "reader", "b", "c");
    both.compare("role", "revoke-permission", "reader", "x", "--from-key");
    both.compare("user", "grant-role", "alice", "reader");
    both.compare("user", "grant-role", "alice");
    inAllForms("user", "get", "alice");
    both.compare("user", "get", "alice", "--detail");
    both.compare("user", "get", "bob");
    both.compare("auth", "enable");
    both.compare("get", "a");
    both.compare("endpoint", "health");
    both.compare("endpoint", "health", "--user=alice:secret");
    both.compare("snapshot", "save", "backup.db");
    both.compare("snapshot", "save", "backup.db", "--user=alice:secret");
    both.compare("snapshot", "save", "backup.db", "--user=root:secret");
    both.compare("get", "team/a", "--user=alice:secret");
    both.compare("put", "team/a", "b", "--user=alice", "--password=secret");
    both.compare("get", "team/a", "--user=alice:wrong");
    both.compare("get", "team/a", "--auth-jwt-token=wrong");
    both.compare("role", "get", "root", "--user=root:secret");
    both.compare("user", "revoke-role", "alice", "reader", "--user=root:secret");
    both.compare("user", "delete", "alice", "--user=root:secret");
    both.compare("role", "delete", "reader", "--user=root:secret");
    both.compare("auth", "disable", "--user=root:secret");
    inAllForms("auth", "status");

    both.assertSame();
  }

  @Test
  @Tag("slow")
  void endpointsAndAlarms_asked_lookTheSame() throws Exception {
    inAllForms("endpoint", "health");
    inAllForms("endpoint", "status");
    inAllForms("endpoint", "hashkv");
    both.compare("endpoint", "hashkv", "--rev=500");
    inAllForms("alarm", "list");
    inAllForms("alarm", "disarm");
    both.compare("alarm", "list", "all");
    both.compare("alarm", "disarm", "all");
    both.compare("defrag");
    both.compare("snapshot", "save", "backup.db");
    both.compare("snapshot", "save", "backup.db"); // replaces the first one
    both.compare("snapshot", "save", "missing/backup.db");
    both.compare("snapshot", "save");

    both.assertSame();
  }

  @Test
  void downgradeRequests_sentByEtcdctl_getTheSameResponses() throws Exception {
    assumeTrue(kind == ControlPair.Kind.SERVERS, "kvorum ctl has no downgrade command");

    inAllForms("downgrade", "validate", "3.6");
    both.compare("downgrade", "validate", "3.5");
    both.compare("downgrade", "validate", "x");
    both.compare("downgrade", "enable", "3.7");
    inAllForms("downgrade", "cancel");

    both.assertSame();
  }

  @Test
  @Tag("slow")
  void watches_ofPastChanges_lookTheSame() throws Exception {
    String untilLast =
        "echo $ETCD_WATCH_REVISION $ETCD_WATCH_EVENT_TYPE $ETCD_WATCH_KEY $ETCD_WATCH_VALUE;"
            + " test $ETCD_WATCH_KEY != '\"w/last\"'";
    both.compare("put", "w/a", "1");
    both.compare("put", "w/a", "zwei ö");
    both.compare("del", "w/a");
    both.compare("put", "w/last", "");
    for (String form : formats("simple", "fields", "json", "table")) {
      both.compare("watch", "--rev=1", "--prefix", "w/", "-w", form, "--", "sh", "-c", untilLast);
    }
    both.compare("watch", "w/", "w0", "--rev", "2", "--prev-kv", "--", "sh", "-c", untilLast);
    both.compareInterrupted("watch", "w/a", "--rev=1");
    both.compareWithOpenInput(
        "nonsense\n\nwatch\nwatch w/last --rev=1 -- sh -c 'exit 1'\n", "watch", "-i");
    both.compareWithInput("nonsense\n", "watch", "-i");
    both.compare("compaction", "4");
    inAllForms("watch", "w/a", "--rev=1");

    both.assertSame();
  }

  @Test
  @Tag("slow")
  void locksAndElections_heldAndLeft_lookTheSame() throws Exception {
    both.compare("lock", "l", "--", "sh", "-c", "echo $ETCD_LOCK_KEY $ETCD_LOCK_REV; exit 3");
    both.compare("lock", "l", "true");
    both.compare("lock", "l", "no-such-program");
    both.compareInterrupted("lock", "l", "--ttl=5");
    both.compareInterrupted("elect", "office", "me");
    both.compare("get", "--prefix", "");
    both.compare("put", "office/1", "somebody");
    both.compareInterrupted("elect", "-l", "office");
    both.compareInterrupted("elect", "-l", "office", "-w", "json");

    both.assertSame();
  }

  @Test
  void certificatesThatAreMissing_refused_lookTheSame() throws Exception {
    both.compare("get", "a", "--cert=no-file");
    both.compare("get", "a", "--key=no-file");
    both.compare("get", "a", "--cert=no-file", "--key=no-file");
    both.compare("get", "a", "--cacert=no-file");
    both.compare("get", "a", "--cert=");

    both.assertSame();
  }

  @Test
  @Tag("slow")
  void wordsThatMakeNoSense_refused_lookTheSame() throws Exception {
    both.compare("get");
    both.compare("get", "a", "b", "--prefix");
    both.compare("get", "a", "--prefix", "--from-key");
    both.compare("get", "a", "--keys-only", "--count-only");
    both.compare("get", "a", "--count-only");
    both.compare("get", "a", "--print-value-only", "-w=json");
    both.compare("get", "a", "--consistency=x");
    both.compare("get", "a", "--order=up");
    both.compare("get", "a", "--sort-by=size");
    both.compare("get", "a", "--min-mod-rev=3", "--max-mod-rev=2");
    both.compare("get", "a", "-w=xml");
    both.compare("put");
    both.compare("put", "a");
    both.compare("put", "a", "b", "--ignore-value");
    both.compare("put", "a", "b", "--lease=xyz");
    both.compare("put", "a", "b", "--lease=1234");
    both.compare("put", "missing", "--ignore-value");
    both.compare("del");
    both.compare("del", "a", "--prefix", "--from-key");
    both.compare("compaction");
    both.compare("compaction", "5000");
    both.compare("lock");
    both.compare("elect", "office");
    both.compare("elect", "office", "me", "-l");
    both.compare("watch");
    both.compare("watch", "a", "b", "--prefix");
    both.compare("watch", "a", "--");
    both.compareFirstLine("get", "a", "--limit");
    both.compareFirstLine("get", "a", "--limit=many");
    both.compareFirstLine("get", "a", "--unlimited");
    both.compareFirstLine("get", "a", "-x");
    both.compareFirstLine("watch", "a", "-i=maybe");
    both.compareFirstLine("put", "a", "b", "--command-timeout=5");
    both.compareFirstLine("get", "--help");

    both.assertSame();
  }
}
