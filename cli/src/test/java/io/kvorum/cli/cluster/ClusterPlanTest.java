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
  void valuesThatStartWithADash_unlikeAFlag_areAccepted() throws UsageException {
    assertThat(parse("1 --quota-backend-bytes -1 --archive=--odd").serverFlags())
        .containsExactly("--quota-backend-bytes", "-1", "--archive=--odd");
  }

  @ParameterizedTest
  @CsvSource({
    "--cert-file c --key-file k, https, http",
    "--peer-cert-file c --peer-key-file k, http, https",
    "--auto-tls --peer-auto-tls, https, https",
    "--auto-tls=false, http, http"
  })
  void certificateFlags_given_selectTheSchemes(String flags, String client, String peer)
      throws UsageException {
    ClusterPlan plan = parse("1 " + flags);

    assertThat(plan.flagsOf(plan.members().getFirst()))
        .contains(
            "--listen-client-urls=" + client + "://127.0.0.1:2379",
            "--listen-peer-urls=" + peer + "://127.0.0.1:2380",
            "--initial-cluster=n1=" + peer + "://127.0.0.1:2380");
  }

  @ParameterizedTest
  @CsvSource({"1, true", "1 --log-level warn, true", "1 --console=false, false"})
  void serverFlags_parsed_decideWhetherThereIsAConsole(String commandLine, boolean hasConsole)
      throws UsageException {
    assertThat(parse(commandLine).hasConsole()).isEqualTo(hasConsole);
  }

  @Test
  void flagsThatIdentifyAMember_given_areRefused() throws UsageException {
    ClusterPlan plan = parse("3");

    assertThat(plan.flagsOf(plan.members().getFirst()))
        .filteredOn(flag -> !flag.matches("--(data-dir|log-format)=.*"))
        .isNotEmpty()
        .allSatisfy(flag ->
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
    "3 --archive, --archive needs a value",
    "1 --archive --log-level=warn, --archive needs a value",
    "1 --archive --data-dir data --pre-vote, --archive needs a value",
    "1 --data-dir -log-level=warn, --data-dir needs a value",
    "1 --baseport 7000, Did you mean '--base-port'?",
    "1 --datadir data, Did you mean '--data-dir'?",
    "3 --log-level loud, unrecognized level",
    "3 4, is not a valid flag"
  })
  void invalidCommandLine_parsed_isRefusedWithTheReason(String commandLine, String reason) {
    assertThatThrownBy(() -> parse(commandLine))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining(reason);
  }
}
