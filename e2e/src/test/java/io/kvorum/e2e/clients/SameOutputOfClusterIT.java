package io.kvorum.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.clients.ExternalProgram.Printed;
import io.kvorum.e2e.cluster.Cluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compares the output of `kvorum ctl` and etcdctl for commands that query several members. Both
/// run against the same cluster, one after the other.
@Tag("slow")
class SameOutputOfClusterIT {
  private static final int SIZE = 3;

  /// Values that can differ between runs: IDs, timings, sizes, and numbers that depend on the log
  /// length or the leader.
  private static final Pattern CHANGING =
      Pattern.compile(
          "[0-9a-f]{15,20}|\\d+(\\.\\d+)?(\u00c2\u00b5s|ms| B| kB)"
              + "|(?<=(term|ndex|member_id|leader|dbSize|InUse)\":)\\d+");

  @TempDir Path directory;
  private Cluster cluster;
  private ExternalProgram etcdctl;
  private ExternalProgram kvorumCtl;

  @BeforeEach
  void start() throws Exception {
    etcdctl = ControlProgram.ETCDCTL.in(directory);
    kvorumCtl = ControlProgram.KVORUM_CTL.in(directory);
    cluster = Cluster.builder(directory).size(SIZE).stableLeader().start();
  }

  @AfterEach
  void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  private List<String> atAll(String... words) {
    List<String> all = new ArrayList<>(List.of(words));
    all.add("--endpoints=" + String.join(",", cluster.endpoints()));
    return all;
  }

  private static String lasting(Printed streams) {
    String text = streams.status() + "\n" + streams.errors() + "\n" + streams.output();
    return withoutChanging(text);
  }

  private static String withoutChanging(String text) {
    return CHANGING.matcher(text).replaceAll("{}");
  }

  private void assertSame(String... words) throws Exception {
    String expected = lasting(etcdctl.runApart("", atAll(words)));

    assertThat(lasting(kvorumCtl.runApart("", atAll(words)))).isEqualTo(expected);
  }

  @Test
  void allMembers_asked_areShownTheSame() throws Exception {
    for (String form : List.of("simple", "json", "fields")) {
      assertSame("member", "list", "-w", form);
      assertSame("endpoint", "hashkv", "--cluster", "-w", form);
    }
    assertSame("endpoint", "status", "--cluster");
    assertSame("endpoint", "status", "-w=json");
    assertSame("defrag", "--cluster");
    assertThat(kvorumCtl.runApart("", atAll("endpoint", "health", "--cluster")).output().lines())
        .hasSize(SIZE)
        .allMatch(line -> line.contains(" is healthy: successfully committed proposal"));
  }

  @Test
  void leadership_movedByEither_isReportedTheSame() throws Exception {
    for (String form : List.of("simple", "json", "fields", "table")) {
      Printed byEtcdctl = etcdctl.runApart("", atAll("move-leader", follower(), "-w", form));
      Printed byKvorumCtl = kvorumCtl.runApart("", atAll("move-leader", follower(), "-w", form));

      assertThat(byKvorumCtl.status()).as(form).isEqualTo(byEtcdctl.status());
      assertThat(withoutChanging(byKvorumCtl.output()))
          .isEqualTo(withoutChanging(byEtcdctl.output()));
    }
  }

  /// Returns the ID of a follower.
  private String follower() throws Exception {
    Pattern line = Pattern.compile("(?m)^[^,]+, ([0-9a-f]+), .* [kMG]?B, false, false, ");
    String status = etcdctl.runApart("", atAll("endpoint", "status")).output();
    return line.matcher(status)
        .results()
        .map((MatchResult match) -> match.group(1))
        .findFirst()
        .orElseThrow(() -> new AssertionError(status));
  }
}
