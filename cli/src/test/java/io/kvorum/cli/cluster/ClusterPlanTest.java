package io.kvorum.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.cli.cluster.ClusterPlan.Member;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterPlanTest {
  private static ClusterPlan parse(String commandLine) throws UsageException {
    return ClusterPlan.parse(List.of(commandLine.split(" ")));
  }

  @Test
  void onlySize_parsed_usesTheDocumentedPortsAndDirectory() throws UsageException {
    ClusterPlan plan = parse("3");

    assertThat(plan.members()).map(Member::clientPort).containsExactly(2379, 22379, 32379);
    assertThat(plan.flagsOf(plan.members().get(1)))
        .contains(
            "--name=n2",
            "--data-dir=kvorum-cluster/n2",
            "--initial-cluster=n1=http://127.0.0.1:2380,n2=http://127.0.0.1:22380,n3=http://127.0.0.1:32380");
  }

  @Test
  void serverFlags_amongTheCommandsOwn_reachEveryMember() throws UsageException {
    ClusterPlan plan =
        parse("2 --archive backups -data-dir data --archive-keep 3 --base-port=7000 --pre-vote");

    assertThat(plan.members()).map(Member::clientPort).containsExactly(7000, 7010);
    for (Member member : plan.members()) {
      assertThat(plan.flagsOf(member))
          .contains("--data-dir=data/" + member.name())
          .endsWith("--archive", "backups", "--archive-keep", "3", "--pre-vote");
    }
  }

  @Test
  void flagsThatIdentifyAMember_given_areRefused() throws UsageException {
    ClusterPlan plan = parse("3");

    assertThat(plan.flagsOf(plan.members().getFirst()))
        .filteredOn(flag -> !flag.matches("--(data-dir|log-format)=.*"))
        .isNotEmpty()
        .allSatisfy(
            flag ->
                assertThatThrownBy(() -> parse("3 " + flag))
                    .hasMessageStartingWith(flag.split("=", -1)[0] + " cannot be used here: "));
  }

  @ParameterizedTest
  @CsvSource({
    "0, number of members",
    "6, number of members",
    "--archive backups 3, number of members",
    "3 --data-dir, --data-dir needs a value",
    "3 --data-dir=, --data-dir needs a value",
    "3 --base-port x, from 1 to 65514",
    "3 --base-port 65515, from 1 to 65514",
    "3 -wal-dir log, --wal-dir cannot be used here",
    "3 --config-file=etcd.yaml, --config-file cannot be used here",
    "3 --force-new-cluster, --force-new-cluster cannot be used here",
    "3 --version, --version cannot be used here",
    "3 --archiv backups, not defined: -archiv",
    "3 --archive, flag needs an argument",
    "3 --log-level loud, unrecognized level",
    "3 4, is not a valid flag"
  })
  void invalidCommandLine_parsed_isRefusedWithTheReason(String commandLine, String reason) {
    assertThatThrownBy(() -> parse(commandLine))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining(reason);
  }
}
