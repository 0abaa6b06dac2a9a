package io.kvorum.e2e.clients;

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
@Tag("full")
@ParameterizedClass
@EnumSource(CliComparison.Kind.class)
class CliParityIT {

  /// Matches the ID of a new lease in the `simple`, `fields` and `json` formats.
  private static final String GRANTED = "lease (?<hex>[0-9a-f]+)|\"ID\" ?: ?(?<decimal>\\d+)";

  /// Matches the ID of a new member.
  private static final String ADDED = "Member +(?<hex>[0-9a-f]+) added";

  private final CliComparison.Kind kind;
  @TempDir Path directory;
  private CliComparison comparison;

  CliParityIT(CliComparison.Kind kind) {
    this.kind = kind;
  }

  @BeforeEach
  void start() throws Exception {
    comparison = new CliComparison(kind, directory);
  }

  @AfterEach
  void stop() {
    if (comparison != null) {
      comparison.close();
    }
  }

  /// Adds `protobuf`, which only etcdctl supports, when etcdctl runs on both sides.
  private List<String> formats(String... common) {
    List<String> formats = new ArrayList<>(List.of(common));
    if (kind == CliComparison.Kind.SERVERS) {
      formats.add("protobuf");
    }
    return formats;
  }

  private void compareInAllFormats(String... args) throws Exception {
    for (String format : formats("simple", "fields", "json", "table")) {
      String[] more = Arrays.copyOf(args, args.length + 2);
      more[args.length] = "-w";
      more[args.length + 1] = format;
      comparison.compare(more);
    }
  }

  @Test
  void keys_writtenAndRead_outputMatches() throws Exception {
    compareInAllFormats("put", "fruit/apple", "red");
    compareInAllFormats("put", "fruit/apple", "green <&>", "--prev-kv");
    comparison.compareWithInput("from the input\n", "put", "fruit/pear");
    comparison.compare("put", "fruit/pear", "--ignore-value", "--prev-kv", "--hex");
    comparison.compare("put", "--", "-k", "-v");
    comparison.compare("put", "fruit/söß", "\u2028 \t\"");
    compareInAllFormats("get", "fruit/apple");
    compareInAllFormats("get", "--prefix", "fruit/", "--hex");
    compareInAllFormats("get", "missing");
    comparison.compare("get", "--prefix", "");
    comparison.compare("get", "--prefix", "true");
    comparison.compare("get", "--from-key", "fruit/b", "--limit=1", "-w", "json");
    comparison.compare("get", "a", "z", "--keys-only");
    comparison.compare("get", "a", "z", "--stream", "-w=json");
    comparison.compare("get", "a", "z", "--print-value-only");
    comparison.compare("get", "a", "z", "--count-only", "-w=fields");
    comparison.compare("get", "a", "z", "--sort-by=modify", "--order=descend", "--consistency=s");
    comparison.compare("get", "a", "z", "--min-mod-rev=3", "--max-mod-rev=8", "--min-create-rev=2");
    comparison.compare("get", "fruit/apple", "--rev=2");
    comparison.compare("get", "fruit/apple", "--rev=2000");
    compareInAllFormats("del", "fruit/apple", "--prev-kv");
    comparison.compare("del", "a", "fruit/b");
    comparison.compare("del", "fruit", "fruit/q", "--range");
    comparison.compare("del", "--prefix", "");
    comparison.compare("compaction", "5");
    comparison.compare("compaction", "5");
    comparison.compare("compact", "6", "--physical");
    comparison.compare("get", "fruit/apple", "--rev=3");

    comparison.assertSame();
  }

  @Test
  void transactions_fromStdin_outputMatches() throws Exception {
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
    for (String format : formats("simple", "fields", "json", "table")) {
      comparison.compareWithInput(txn, "txn", "-w", format);
      comparison.compareWithInput(txn, "txn", "--interactive", "-w", format);
    }
    comparison.compareWithInput("ver(\"a\") > \"x\"\n", "txn");
    comparison.compareWithInput("age(\"a\") > \"1\"\n", "txn");
    comparison.compareWithInput("create(\"a\")\n", "txn");
    comparison.compareWithInput("create\n", "txn");
    comparison.compareWithInput("\nput\n", "txn");
    comparison.compareWithInput("\nputt a b\n", "txn");
    comparison.compareWithInput("\nget a", "txn");
    comparison.compare("txn", "a");

    comparison.assertSame();
  }

  @Test
  void leases_fromGrantToRevoke_outputMatches() throws Exception {
    comparison.capture("lease", GRANTED, "lease", "grant", "3000");
    comparison.capture("second", GRANTED, "lease", "grant", "6000", "-w=json");
    comparison.capture("third", GRANTED, "lease", "grant", "9000", "-w=fields");
    comparison.compare("put", "session", "x", "--lease={lease}");
    for (String format : List.of("simple", "fields", "json")) {
      comparison.compare("get", "session", "-w", format);
      comparison.compare("get", "session", "-w", format, "--hex");
    }
    compareInAllFormats("lease", "timetolive", "{lease}");
    compareInAllFormats("lease", "timetolive", "{lease}", "--keys", "--hex");
    compareInAllFormats("lease", "list");
    compareInAllFormats("lease", "list", "--hex");
    compareInAllFormats("lease", "keep-alive", "--once", "{lease}");
    comparison.compare("lease", "revoke", "{lease}");
    comparison.compare("lease", "revoke", "{lease}");
    comparison.compare("lease", "revoke", "{second}", "-w=json");
    comparison.compare("lease", "revoke", "{third}", "-w=fields");
    comparison.compare("lease", "keep-alive", "{lease}");
    comparison.compare("lease", "keep-alive", "{lease}", "--once");
    compareInAllFormats("lease", "timetolive", "{lease}");
    // This lease expires within seconds, so no later command may show it.
    comparison.capture("shortest", GRANTED, "lease", "grant", "0");
    comparison.compare("lease", "grant", "soon");
    comparison.compare("lease", "grant");
    comparison.compare("lease", "revoke");
    comparison.compare("lease", "revoke", "xyz");
    comparison.compare("lease", "timetolive", "ffffffffffffffff");
    comparison.compare("lease", "timetolive");
    comparison.compare("lease", "keep-alive");

    comparison.assertSame();
  }

  @Test
  void members_listedAndChanged_outputMatches() throws Exception {
    compareInAllFormats("member", "list");
    compareInAllFormats("member", "list", "--hex");
    comparison.compare("member", "list", "--consistency=s");
    comparison.compare("member", "add", "n2");
    comparison.compare("member", "add", "n2", "http://127.0.0.1:1");
    comparison.capture(
        "learner", ADDED, "member", "add", "n2", "--learner", "--peer-urls=http://a:1");
    comparison.compare("member", "update", "{learner}", "--peer-urls=http://b:1,http://c:2");
    comparison.compare("member", "promote", "{learner}");
    comparison.compare("member", "remove", "{learner}");
    for (String format : formats("json", "fields", "table")) {
      comparison.compare(
          "member", "update", "{initial}", "--peer-urls=http://127.0.0.1:1", "-w", format);
    }
    comparison.compare("member", "remove", "1234");
    comparison.compare("member", "remove", "member");
    comparison.compare("member", "remove");
    comparison.compare("member", "promote", "1234");
    comparison.compare("member", "update", "1234");
    comparison.compare("member", "update", "1234", "--peer-urls=http://127.0.0.1:1");
    comparison.compare("move-leader", "1234");
    comparison.compare("move-leader", "leader");
    comparison.compare("move-leader");

    comparison.assertSame();
  }

  @Test
  void usersRolesAndPermissions_outputMatches() throws Exception {
    compareInAllFormats("auth", "status");
    comparison.compare("auth", "enable");
    comparison.compare("user", "add", "root:secret");
    comparison.compare("user", "add", "söß", "--new-user-password=secret", "-w=json");
    comparison.compareWithInput("secret\n", "user", "add", "alice", "--interactive=false");
    comparison.compare("user", "add", "backup", "--no-password", "-w=fields");
    comparison.compare("user", "add", "alice:secret");
    comparison.compare("user", "add", ":secret");
    comparison.compare("user", "add");
    comparison.compareWithInput("secret\n", "user", "passwd", "alice", "--interactive=false");
    compareInAllFormats("user", "list");
    comparison.compare("role", "add", "reader");
    comparison.compare("role", "add", "reader");
    comparison.compare("role", "grant-permission", "reader", "read", "a");
    comparison.compare("role", "grant-permission", "reader", "readwrite", "b", "c");
    comparison.compare(
        "role", "grant-permission", "reader", "READ", "team/", "--prefix", "-w=json");
    comparison.compare("role", "grant-permission", "reader", "write", "x", "--from-key");
    comparison.compare("role", "grant-permission", "reader", "write", "", "--prefix");
    comparison.compare("role", "grant-permission", "reader", "all", "a");
    comparison.compare("role", "grant-permission", "reader", "read", "a", "b", "--prefix");
    comparison.compare("role", "grant-permission", "reader", "read", "c", "b");
    comparison.compare("role", "grant-permission", "reader");
    compareInAllFormats("role", "get", "reader");
    compareInAllFormats("role", "list");
    comparison.compare("role", "revoke-permission", "reader", "a");
    comparison.compare("role", "revoke-permission", "reader", "a");
    comparison.compare("role", "revoke-permission", "reader", "b", "c");
    comparison.compare("role", "revoke-permission", "reader", "x", "--from-key");
    comparison.compare("user", "grant-role", "alice", "reader");
    comparison.compare("user", "grant-role", "alice");
    compareInAllFormats("user", "get", "alice");
    comparison.compare("user", "get", "alice", "--detail");
    comparison.compare("user", "get", "bob");
    comparison.compare("auth", "enable");
    comparison.compare("get", "a");
    comparison.compare("endpoint", "health");
    comparison.compare("endpoint", "health", "--user=alice:secret");
    comparison.compare("snapshot", "save", "backup.db");
    comparison.compare("snapshot", "save", "backup.db", "--user=alice:secret");
    comparison.compare("snapshot", "save", "backup.db", "--user=root:secret");
    comparison.compare("get", "team/a", "--user=alice:secret");
    comparison.compare("put", "team/a", "b", "--user=alice", "--password=secret");
    comparison.compare("get", "team/a", "--user=alice:wrong");
    comparison.compare("get", "team/a", "--auth-jwt-token=wrong");
    comparison.compare("role", "get", "root", "--user=root:secret");
    comparison.compare("user", "revoke-role", "alice", "reader", "--user=root:secret");
    comparison.compare("user", "delete", "alice", "--user=root:secret");
    comparison.compare("role", "delete", "reader", "--user=root:secret");
    comparison.compare("auth", "disable", "--user=root:secret");
    compareInAllFormats("auth", "status");

    comparison.assertSame();
  }

  @Test
  void endpointsAndAlarms_outputMatches() throws Exception {
    compareInAllFormats("endpoint", "health");
    compareInAllFormats("endpoint", "status");
    compareInAllFormats("endpoint", "hashkv");
    comparison.compare("endpoint", "hashkv", "--rev=500");
    compareInAllFormats("alarm", "list");
    compareInAllFormats("alarm", "disarm");
    comparison.compare("alarm", "list", "all");
    comparison.compare("alarm", "disarm", "all");
    comparison.compare("defrag");
    comparison.compare("snapshot", "save", "backup.db");
    comparison.compare("snapshot", "save", "backup.db"); // replaces the first one
    comparison.compare("snapshot", "save", "missing/backup.db");
    comparison.compare("snapshot", "save");

    comparison.assertSame();
  }

  @Test
  void watches_fromPastRevision_outputMatches() throws Exception {
    String untilLast =
        "echo $ETCD_WATCH_REVISION $ETCD_WATCH_EVENT_TYPE $ETCD_WATCH_KEY $ETCD_WATCH_VALUE;"
            + " test $ETCD_WATCH_KEY != '\"w/last\"'";
    comparison.compare("put", "w/a", "1");
    comparison.compare("put", "w/a", "zwei ö");
    comparison.compare("del", "w/a");
    comparison.compare("put", "w/last", "");
    for (String format : formats("simple", "fields", "json", "table")) {
      comparison.compare(
          "watch", "--rev=1", "--prefix", "w/", "-w", format, "--", "sh", "-c", untilLast);
    }
    comparison.compare("watch", "w/", "w0", "--rev", "2", "--prev-kv", "--", "sh", "-c", untilLast);
    comparison.compareInterrupted("watch", "w/a", "--rev=1");
    comparison.compareWithOpenInput(
        "nonsense\n\nwatch\nwatch w/last --rev=1 -- sh -c 'exit 1'\n", "watch", "-i");
    comparison.compareWithInput("nonsense\n", "watch", "-i");
    comparison.compare("compaction", "4");
    compareInAllFormats("watch", "w/a", "--rev=1");

    comparison.assertSame();
  }

  @Test
  void locksAndElections_acquiredAndReleased_outputMatches() throws Exception {
    comparison.compare("lock", "l", "--", "sh", "-c", "echo $ETCD_LOCK_KEY $ETCD_LOCK_REV; exit 3");
    comparison.compare("lock", "l", "true");
    comparison.compare("lock", "l", "no-such-program");
    comparison.compareInterrupted("lock", "l", "--ttl=5");
    comparison.compareInterrupted("elect", "office", "me");
    comparison.compare("get", "--prefix", "");
    comparison.compare("put", "office/1", "somebody");
    comparison.compareInterrupted("elect", "-l", "office");
    comparison.compareInterrupted("elect", "-l", "office", "-w", "json");

    comparison.assertSame();
  }

  @Test
  void missingCertificates_errorOutputMatches() throws Exception {
    comparison.compare("get", "a", "--cert=no-file");
    comparison.compare("get", "a", "--key=no-file");
    comparison.compare("get", "a", "--cert=no-file", "--key=no-file");
    comparison.compare("get", "a", "--cacert=no-file");
    comparison.compare("get", "a", "--cert=");

    comparison.assertSame();
  }

  @Test
  void invalidArguments_errorOutputMatches() throws Exception {
    comparison.compare("get");
    comparison.compare("get", "a", "b", "--prefix");
    comparison.compare("get", "a", "--prefix", "--from-key");
    comparison.compare("get", "a", "--keys-only", "--count-only");
    comparison.compare("get", "a", "--count-only");
    comparison.compare("get", "a", "--print-value-only", "-w=json");
    comparison.compare("get", "a", "--consistency=x");
    comparison.compare("get", "a", "--order=up");
    comparison.compare("get", "a", "--sort-by=size");
    comparison.compare("get", "a", "--min-mod-rev=3", "--max-mod-rev=2");
    comparison.compare("get", "a", "-w=xml");
    comparison.compare("put");
    comparison.compare("put", "a");
    comparison.compare("put", "a", "b", "--ignore-value");
    comparison.compare("put", "a", "b", "--lease=xyz");
    comparison.compare("put", "a", "b", "--lease=1234");
    comparison.compare("put", "missing", "--ignore-value");
    comparison.compare("del");
    comparison.compare("del", "a", "--prefix", "--from-key");
    comparison.compare("compaction");
    comparison.compare("compaction", "5000");
    comparison.compare("lock");
    comparison.compare("elect", "office");
    comparison.compare("elect", "office", "me", "-l");
    comparison.compare("watch");
    comparison.compare("watch", "a", "b", "--prefix");
    comparison.compare("watch", "a", "--");
    comparison.compareFirstLine("get", "a", "--limit");
    comparison.compareFirstLine("get", "a", "--limit=many");
    comparison.compareFirstLine("get", "a", "--unlimited");
    comparison.compareFirstLine("get", "a", "-x");
    comparison.compareFirstLine("watch", "a", "-i=maybe");
    comparison.compareFirstLine("put", "a", "b", "--command-timeout=5");
    comparison.compareFirstLine("get", "--help");

    comparison.assertSame();
  }
}
