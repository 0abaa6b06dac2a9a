package io.kvorum.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.clients.ExternalProgram.CapturedOutput;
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
@Tag("full")
class ClusterCliParityIT {
  private static final int SIZE = 3;

  /// Values that can differ between runs: IDs, timings, sizes, and numbers that depend on the log
  /// length or the leader.
  private static final Pattern VOLATILE_VALUES =
      Pattern.compile(
          "[0-9a-f]{15,20}|\\d+(\\.\\d+)?(\u00c2\u00b5s|ms| B| kB)"
              + "|(?<=(term|ndex|member_id|leader|dbSize|InUse)\":)\\d+");

  @TempDir Path directory;
  private Cluster cluster;
  private ExternalProgram etcdctl;
  private ExternalProgram kvorumCtl;

  @BeforeEach
  void start() throws Exception {
    etcdctl = CliClient.ETCDCTL.locate(directory);
    kvorumCtl = CliClient.KVORUM_CTL.locate(directory);
    cluster = Cluster.builder(directory).size(SIZE).stableLeader().start();
  }

  @AfterEach
  void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  private List<String> withAllEndpoints(String... args) {
    List<String> all = new ArrayList<>(List.of(args));
    all.add("--endpoints=" + String.join(",", cluster.endpoints()));
    return all;
  }

  private static String normalize(CapturedOutput streams) {
    String text = streams.status() + "\n" + streams.errors() + "\n" + streams.output();
    return maskVolatileValues(text);
  }

  private static String maskVolatileValues(String text) {
    return VOLATILE_VALUES
        .matcher(CliComparison.LEADER_ID.matcher(text).replaceAll(""))
        .replaceAll("{}");
  }

  private void assertSame(String... args) throws Exception {
    String expected = normalize(etcdctl.runCapturing("", withAllEndpoints(args)));

    assertThat(normalize(kvorumCtl.runCapturing("", withAllEndpoints(args)))).isEqualTo(expected);
  }

  @Test
  void allMembers_queried_outputMatches() throws Exception {
    for (String format : List.of("simple", "json", "fields")) {
      assertSame("member", "list", "-w", format);
      assertSame("endpoint", "hashkv", "--cluster", "-w", format);
    }
    assertSame("endpoint", "status", "--cluster");
    assertSame("endpoint", "status", "-w=json");
    assertSame("defrag", "--cluster");
    assertThat(
            kvorumCtl
                .runCapturing("", withAllEndpoints("endpoint", "health", "--cluster"))
                .output()
                .lines())
        .hasSize(SIZE)
        .allMatch(line -> line.contains(" is healthy: successfully committed proposal"));
  }

  @Test
  void moveLeader_byEitherClient_outputMatches() throws Exception {
    for (String format : List.of("simple", "json", "fields", "table")) {
      CapturedOutput byEtcdctl =
          etcdctl.runCapturing("", withAllEndpoints("move-leader", follower(), "-w", format));
      CapturedOutput byKvorumCtl =
          kvorumCtl.runCapturing("", withAllEndpoints("move-leader", follower(), "-w", format));

      assertThat(byKvorumCtl.status()).as(format).isEqualTo(byEtcdctl.status());
      assertThat(maskVolatileValues(byKvorumCtl.output()))
          .isEqualTo(maskVolatileValues(byEtcdctl.output()));
    }
  }

  /// Returns the ID of a follower.
  private String follower() throws Exception {
    Pattern line = Pattern.compile("(?m)^[^,]+, ([0-9a-f]+), .* [kMG]?B, false, false, ");
    String status = etcdctl.runCapturing("", withAllEndpoints("endpoint", "status")).output();
    return line.matcher(status)
        .results()
        .map((MatchResult match) -> match.group(1))
        .findFirst()
        .orElseThrow(() -> new AssertionError(status));
  }
}
