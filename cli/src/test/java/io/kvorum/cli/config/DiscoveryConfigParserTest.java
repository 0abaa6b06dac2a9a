package io.kvorum.cli.config;

import static io.kvorum.cli.config.ParsedFlags.config;
import static io.kvorum.cli.config.ParsedFlags.errorMessage;
import static io.kvorum.cli.config.ParsedFlags.run;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.MemberConfig.Discovery.UserCredentials;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the discovery flags (spec/operations.md §5.3).
class DiscoveryConfigParserTest {
  @Test
  void multipleBootstrapMethods_parsed_failStartup() {
    String error =
        "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\","
            + " \"discovery-endpoints\" or \"discovery-srv\"";
    String settings = "--initial-cluster=a=http://127.0.0.1:1";

    assertThat(errorMessage(Map.of(), settings, "--discovery-srv=example.com")).isEqualTo(error);
    assertThat(errorMessage(Map.of(), "--discovery-srv=example.com", "--discovery-endpoints=a:1"))
        .isEqualTo(error);
    assertThat(errorMessage(Map.of(), settings, "--discovery-token=t", "--discovery-endpoints=a:1"))
        .isEqualTo(error);
  }

  @Test
  void discoveryService_parsed_clusterHasOnlyLocalMember() {
    MemberConfig.Identity identity =
        config(
                "--name=a",
                "--initial-advertise-peer-urls=http://127.0.0.1:1",
                "--initial-cluster-token=ignored",
                "--discovery-token=t",
                "--discovery-endpoints=http://a:1,b:2",
                "--discovery-request-timeout=9s")
            .identity();

    assertThat(identity.discovery())
        .isEqualTo(
            new MemberConfig.Discovery.Registry(
                "t",
                new MemberConfig.Discovery.ClientConfig(
                    List.of("http://a:1", "b:2"),
                    Duration.ofSeconds(9),
                    Optional.empty(),
                    Optional.empty(),
                    false,
                    Optional.empty())));
    assertThat(identity.cluster()).hasToString("a=http://127.0.0.1:1");
    assertThat(identity.cluster().token()).isEqualTo("t");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--discovery-cert=c|--discovery-cert and --discovery-key must both be set",
        "--discovery-endpoints=a|--discovery-endpoints: expected host:port, got a",
        "--discovery-request-timeout=0s|--discovery-request-timeout must be >0 (set to 0s)",
      })
  void discoveryService_misconfigured_failsStartup(String flag, String error) {
    assertThat(errorMessage(Map.of(), "--discovery-token=t", "--discovery-endpoints=a:1", flag))
        .isEqualTo(error);
  }

  @Test
  void discoveryEndpoints_inAnyClientFormat_areAccepted() {
    MemberConfig.Discovery discovery =
        config("--discovery-token=t", "--discovery-endpoints=unix:///a.sock,:1,HTTP://a:1/v3")
            .identity()
            .discovery();

    assertThat(((MemberConfig.Discovery.Registry) discovery).service().endpoints())
        .containsExactly("unix:///a.sock", ":1", "HTTP://a:1/v3");
  }

  @Test
  void discoveryServiceWithTls_parsed_hasItsOwnCertificates() {
    MemberConfig.Discovery discovery =
        config(
                "--discovery-token=t",
                "--discovery-endpoints=https://a:1,b:2",
                "--discovery-cert=c",
                "--discovery-key=k",
                "--discovery-cacert=ca",
                "--discovery-insecure-transport=false",
                "--discovery-insecure-skip-tls-verify",
                "--discovery-user=u",
                "--discovery-password=p",
                "--cert-file=other",
                "--key-file=other",
                "--trusted-ca-file=other",
                "--listen-client-http-urls=https://localhost:1")
            .identity()
            .discovery();

    assertThat(discovery)
        .isEqualTo(
            new MemberConfig.Discovery.Registry(
                "t",
                new MemberConfig.Discovery.ClientConfig(
                    List.of("https://a:1", "https://b:2"),
                    Duration.ofSeconds(5),
                    Optional.of(Path.of("ca")),
                    Optional.of(new TlsConfig.KeyPair(Path.of("c"), Path.of("k"))),
                    true,
                    Optional.of(new UserCredentials.WithPassword("u", "p")))));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--cert-file=c --key-file=k --trusted-ca-file=ca|Optional[ca]|Optional[c]|false",
        "--cert-file=c --key-file=k --client-cert-file=d --client-key-file=l"
            + "|Optional.empty|Optional[d]|false",
        "--auto-tls|Optional.empty|Optional.empty|true",
      })
  void joiningMember_parsed_usesClientCertificates(
      String flags, String authorities, String certificate, boolean trustsAnyServer) {
    List<String> all = new ArrayList<>(List.of(flags.split(" ")));
    all.add("--join=https://a:1");
    all.add("--listen-client-http-urls=https://localhost:1");

    MemberConfig.Discovery discovery = config(all.toArray(String[]::new)).identity().discovery();

    MemberConfig.Discovery.ClientConfig cluster =
        ((MemberConfig.Discovery.Join) discovery).cluster();
    assertThat(cluster.endpoints()).containsExactly("https://a:1");
    assertThat(cluster.caFile()).hasToString(authorities);
    assertThat(cluster.clientCertificate().map(TlsConfig.KeyPair::certificate))
        .hasToString(certificate);
    assertThat(cluster.insecureSkipVerify()).isEqualTo(trustsAnyServer);
  }

  @Test
  void joinUser_parsed_hasPasswordOrToken() {
    assertThat(joiningUser()).isEmpty();
    assertThat(joiningUser("--join-user=root", "--join-password=a:b"))
        .contains(new UserCredentials.WithPassword("root", "a:b"));
    assertThat(joiningUser("--join-user=root:a:b"))
        .contains(new UserCredentials.WithPassword("root", "a:b"));
    assertThat(joiningUser("--join-auth-jwt-token=t")).contains(new UserCredentials.WithToken("t"));
  }

  @Test
  void autoReplace_parsedWithoutJoin_usesTheJoinCredentials() {
    assertThat(config("--join-user=root:a").identity().autoReplace()).isEmpty();
    assertThat(config("--auto-replace", "--join-user=root:a").identity().autoReplace())
        .flatMap(MemberConfig.Discovery.ClientConfig::credentials)
        .contains(new UserCredentials.WithPassword("root", "a"));
  }

  private static Optional<UserCredentials> joiningUser(String... flags) {
    List<String> all = new ArrayList<>(List.of(flags));
    all.add("--join=a:1");
    MemberConfig.Discovery discovery = config(all.toArray(String[]::new)).identity().discovery();
    return ((MemberConfig.Discovery.Join) discovery).cluster().credentials();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--join-user=root|--join-user and --join-password must both be set",
        "--join-password=p|--join-user and --join-password must both be set",
        "--join-user=:p|--join-user and --join-password must both be set",
        "--join-user=u:p --join-auth-jwt-token=t"
            + "|--join-user and --join-auth-jwt-token cannot both be set",
      })
  void userWithoutCredentials_parsed_failsStartup(String flags, String error) {
    List<String> all = new ArrayList<>(List.of(flags.split(" ")));
    all.add("--join=a:1");

    assertThat(errorMessage(Map.of(), all.toArray(String[]::new))).isEqualTo(error);
  }

  /// The first log line includes the arguments.
  @Test
  void secrets_passedAsFlags_areNotLogged() {
    List<String> shown =
        ServerFlags.redactSecrets(
            List.of("--join=a:1", "--join-user=root:hidden", "-join-password", "hidden", "--v"));

    assertThat(shown)
        .containsExactly("--join=a:1", "--join-user=***", "-join-password", "***", "--v");
  }

  /// The environment variables in use are logged.
  @Test
  void secrets_passedAsEnvVars_areNotLogged() {
    Map<String, String> variables =
        Map.of(
            "KVORUM_JOIN", "a:1",
            "KVORUM_JOIN_USER", "root:hidden",
            "ETCD_DISCOVERY_PASSWORD", "hidden");

    CommandLine.Run run = (CommandLine.Run) ParsedFlags.parse(variables);

    assertThat(run.notices()).hasSizeGreaterThanOrEqualTo(3);
    assertThat(run.notices()).noneMatch(notice -> notice.toString().contains("hidden"));
    assertThat(config(run).identity().discovery().toString()).doesNotContain("hidden");
  }
}
