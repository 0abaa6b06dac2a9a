package io.kvorum.cli.config;

import static io.kvorum.cli.config.ParsedFlags.config;
import static io.kvorum.cli.config.ParsedFlags.errorMessage;
import static io.kvorum.cli.config.ParsedFlags.settings;
import static io.kvorum.cli.config.ParsedFlags.warnings;
import static io.kvorum.server.config.GeneralSettings.FEATURE_GATES;
import static io.kvorum.server.config.GeneralSettings.GRPC_KEEPALIVE_INTERVAL;
import static io.kvorum.server.config.GeneralSettings.MAX_TXN_OPS;
import static io.kvorum.server.config.GeneralSettings.SOCKET_REUSE_PORT;
import static io.kvorum.server.config.KvorumSettings.CLIENT_CERT_ALLOWED_CN;
import static io.kvorum.server.config.SecuritySettings.CLIENT_CERT_ALLOWED_HOSTNAME;
import static io.kvorum.server.config.SecuritySettings.PEER_CERT_ALLOWED_CN;
import static io.kvorum.server.config.SecuritySettings.PEER_CRL_FILE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.Setting;
import io.kvorum.server.config.SettingValues;
import io.kvorum.server.config.Settings;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests configuration file parsing (spec/operations.md §1.1).
class ConfigFileTest {
  @TempDir Path directory;

  private CommandLine parse(String yaml, String... extraArgs) throws IOException {
    return parse(yaml.getBytes(UTF_8), extraArgs);
  }

  private CommandLine parse(byte[] yaml, String... extraArgs) throws IOException {
    Path file = Files.write(directory.resolve("member.yaml"), yaml);
    List<String> arguments = new ArrayList<>(List.of(extraArgs));
    arguments.add("--config-file=" + file);
    return ServerFlags.parse(arguments, Map.of(), Optional::empty);
  }

  @Test
  void configFile_parsed_overridesFlagsAndEnvironment() throws Exception {
    String yaml =
        """
        Name: from-file
        data-dir: /tmp/d7
        grpc-keepalive-interval: 3000000000
        quota-backend-bytes: 4096
        log-outputs: [stdout, /tmp/x.log]
        socket-options:
          reuse-port: true
        feature-gates: InitialCorruptCheck=true
        unheard-of: 7
        """;

    Path file = Files.writeString(directory.resolve("member.yaml"), yaml);

    CommandLine parsed =
        ParsedFlags.parse(
            Map.of("ETCD_NAME", "from-env"), "--name=from-flag", "--config-file=" + file);

    MemberConfig config = config(parsed);
    assertThat(config.identity().name()).isEqualTo("from-file");
    assertThat(config.get(GRPC_KEEPALIVE_INTERVAL)).isEqualTo(Duration.ofSeconds(3));
    assertThat(config.get(SOCKET_REUSE_PORT)).isTrue();
    assertThat(config.quotaBytes()).hasValue(4096);
    assertThat(((CommandLine.Run) parsed).logging().outputs()).hasSize(2);
    assertThat(config.get(FEATURE_GATES).isEnabled("InitialCorruptCheck")).isTrue();
  }

  @Test
  void discoveryService_parsed_isReadFromNestedMaps() throws Exception {
    String yaml =
        """
        discovery-config:
          token: t
          client:
            endpoints: [http://a:1, b:1]
            request-timeout: 3000000000
            secure:
              cacert: ca.crt
              insecure-transport: false
        """;

    CommandLine parsed = parse(yaml);

    assertThat(config(parsed).identity().discovery())
        .isEqualTo(
            new MemberConfig.Discovery.Registry(
                "t",
                new MemberConfig.Discovery.ClientConfig(
                    List.of("http://a:1", "https://b:1"),
                    Duration.ofSeconds(3),
                    Optional.of(Path.of("ca.crt")),
                    Optional.empty(),
                    false,
                    Optional.empty())));
  }

  @Test
  void discoveryServiceWithUser_parsed_authenticatesAsThatUser() throws Exception {
    CommandLine parsed =
        parse(
            """
            discovery-config:
              token: t
              client:
                endpoints: [a:1]
                auth: {username: u, password: p}
            """);

    assertThat(config(parsed).identity().discovery())
        .extracting(
            discovery -> ((MemberConfig.Discovery.Registry) discovery).service().credentials())
        .isEqualTo(Optional.of(new MemberConfig.Discovery.UserCredentials.WithPassword("u", "p")));
  }

  @Test
  void jsonFile_parsed_isReadAsYaml() throws Exception {
    CommandLine parsed = parse("{\"name\": \"j1\", \"max-txn-ops\": 9}");

    assertThat(config(parsed).get(MAX_TXN_OPS)).isEqualTo(9);
  }

  @Test
  void durationWithUnit_parsed_isRejected() throws Exception {
    CommandLine parsed = parse("grpc-keepalive-timeout: 10m");

    assertThat(((CommandLine.Fail) parsed).reason().toString())
        .contains("grpc-keepalive-timeout: etcd's durations must be given as integer nanoseconds");
  }

  @Test
  void peerCertificateInNestedMap_parsed_setsPeerFlag() throws Exception {
    CommandLine parsed =
        parse("peer-transport-security:\n  allowed-cn: [a, b]\nclient-transport-security: {}\n");

    assertThat(settings(parsed).get(PEER_CERT_ALLOWED_CN)).containsExactly("a", "b");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "client-transport-security: {allowed-cn: [a]}",
        "Client-Transport-Security: {ALLOWED-CN: [a]}",
        "client-tran\u017fport-security: {allowed-cn: [a]}",
        "x: &x {allowed-cn: [a]}\nclient-transport-security: *x",
        "x: &x {allowed-cn: [a]}\nclient-transport-security: {<<: *x}",
        "x: &x {allowed-cn: [a]}\nclient-transport-security: {allowed-cn: [], <<: *x}",
        "client-transport-security: {<<: [{allowed-cn: [a]}, {allowed-cn: [b]}]}",
        "<<: {client-transport-security: {allowed-cn: [a]}}",
        "!!merge <<: {client-transport-security: {allowed-cn: [a]}}",
        "client-transport-security: {!!binary YWxsb3dlZC1jbg==: [!!binary YQ==]}",
        "client-transport-security: !custom {allowed-cn: !!seq [!!str a]}",
        "client-transport-security: {allowed-cn: [], allowed-cn: [a]}",
        "client-transport-security: {allowed-cn: [a], Allowed-CN: []}",
        "client-transport-security: {}\nCLIENT-transport-security: {allowed-cn: [a]}",
        "client-transport-security: {allowed-cn: [a]}\n---\nclient-transport-security: {}",
        "\ufeffclient-transport-security: {allowed-cn: [a]}",
        "{\n\t\"client-transport-security\": {\n\t\t\"allowed-cn\":\t[\"a\"]\n\t}\n}",
        "client-transport-security:\n  allowed-cn:\t[a]\t# comment"
      })
  void clientCommonNameInAnyNotation_parsed_isEnforced(String yaml) throws Exception {
    assertThat(settings(parse(yaml)).get(CLIENT_CERT_ALLOWED_CN)).containsExactly("a");
  }

  @Test
  void namesWithCommasOrEmpty_parsed_areKeptAsWritten() throws Exception {
    SettingValues settings =
        settings(
            parse(
                """
                peer-transport-security: {allowed-cn: ['Acme, Inc.']}
                client-transport-security: {allowed-hostname: ['']}
                """));

    assertThat(settings.get(PEER_CERT_ALLOWED_CN)).containsExactly("Acme, Inc.");
    assertThat(settings.get(CLIENT_CERT_ALLOWED_HOSTNAME)).containsExactly("");
  }

  @Test
  void peerRevocationList_parsed_isEnforced() throws Exception {
    CommandLine parsed = parse("peer-transport-security: {crl-file: revoked.crl}");

    assertThat(settings(parsed).get(PEER_CRL_FILE)).contains(Path.of("revoked.crl"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "client-transport-security: [{client-cert-auth: true}]",
        "client-transport-security: client-cert-auth=true",
        "client-transport-security: {trusted-ca-file: {path: ca.crt}}",
        "peer-transport-security: {allowed-cn: {a: b}}",
        "peer-transport-security: {allowed-cn: [[a]]}",
        "peer-transport-security: {allowed-cn: ''}",
        "peer-transport-security: {<<: a}",
        "ClientTLSInfo: {CRLFile: revoked.crl}",
        "peertlsinfo: {AllowedCN: a}",
        "HostWhitelist: {a: {}}",
        "CORS: {'http://a': {}}",
        "discovery-config: {client: {secure: {server-name: a}}}",
        "grpc-keepalive-timeout: 1.5",
        "max-txn-ops: .inf",
        "x: &x [*x]"
      })
  void settingThatCannotBeHonored_parsed_stopsTheStart(String yaml) throws Exception {
    assertThat(parse(yaml)).isInstanceOf(CommandLine.Fail.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"8.589934592e+09", "8_589_934_592", "0x200000000", "0100000000000"})
  void numberInAnyNotation_parsed_hasEtcdsValue(String number) throws Exception {
    assertThat(config(parse("quota-backend-bytes: " + number)).quotaBytes()).hasValue(8L << 30);
  }

  @ParameterizedTest
  @ValueSource(strings = {"yes", "Y", "on", "ON", "True", "!!bool 'yes'"})
  void yaml11Boolean_parsed_isTrue(String value) throws Exception {
    assertThat(config(parse("socket-options:\n  reuse-port: " + value)).get(SOCKET_REUSE_PORT))
        .isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "unheard-of: 7",
        "debug: maybe",
        "config: /some/path",
        "discovery: https://discovery.example/1",
        "cert-file: ''",
        "log-output: default",
        "raft-read-timeout: 5s",
        "experimental-watch-progress-notify-interval: 5s",
        "labels: {team: storage}"
      })
  void keyThatEtcdIgnores_parsed_isIgnoredWithWarning(String line) throws Exception {
    MemberConfig expected = config(parse("name: n1"));

    CommandLine parsed = parse("name: n1\n" + line);

    assertThat(config(parsed).tls()).isEqualTo(expected.tls());
    assertThat(warnings((CommandLine.Run) parsed))
        .singleElement()
        .asString()
        .contains("ignoring key in the configuration file", line.substring(0, line.indexOf(':')));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "listen-client-urls: http://127.0.0.1:34000",
        "listen-peer-urls: ''",
        "initial-cluster-state: ''",
        "{self-signed-cert-validity: 0, listen-client-urls: 'https://localhost:2379',"
            + " client-transport-security: {auto-tls: true}}"
      })
  void valueThatEtcdDefaultsInFilesOnly_parsed_isValid(String yaml) throws Exception {
    assertThat(config(parse(yaml)).identity().cluster())
        .hasToString("default=http://localhost:2380");
  }

  /// The settings of etcd's sample file, except names, URLs and directories.
  @Test
  void etcdSampleConfig_parsed_isValid() throws Exception {
    CommandLine parsed =
        parse(
            """
            name: n1
            data-dir: n1.data
            wal-dir:
            listen-peer-urls: http://127.0.0.1:34001
            listen-client-urls: http://127.0.0.1:34000
            initial-advertise-peer-urls: http://127.0.0.1:34001
            advertise-client-urls: http://127.0.0.1:34000
            max-snapshots: 5
            max-wals: 5
            cors:
            discovery:
            discovery-fallback: 'proxy'
            discovery-proxy:
            discovery-srv:
            initial-cluster:
            strict-reconfig-check: false
            enable-pprof: true
            proxy: 'off'
            proxy-failure-wait: 5000
            proxy-refresh-interval: 30000
            proxy-dial-timeout: 1000
            proxy-write-timeout: 5000
            proxy-read-timeout: 0
            client-transport-security: {cert-file: , client-cert-auth: false, auto-tls: false}
            peer-transport-security: {cert-file: , client-cert-auth: false, auto-tls: false}
            self-signed-cert-validity: 1
            log-level: debug
            logger: zap
            log-outputs: [stderr]
            force-new-cluster: false
            auto-compaction-mode: periodic
            auto-compaction-retention: "1"
            cipher-suites: [TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384]
            tls-min-version: 'TLS1.2'
            tls-max-version: 'TLS1.3'
            """);

    MemberConfig config = config(parsed);
    assertThat(config.identity().cluster()).hasToString("n1=http://127.0.0.1:34001");
    assertThat(config.tls().clients().protocols().cipherSuites()).hasSize(2);
  }

  /// All other keys that etcd 3.7 reads from its file, each with a value that etcd accepts.
  @Test
  void allOtherEtcdConfigKeys_parsed_areAccepted() throws Exception {
    CommandLine parsed =
        parse(
            """
            snapshot-count: 10000
            snapshot-catchup-entries: 5000
            heartbeat-interval: 100
            election-timeout: 1000
            initial-election-tick-advance: true
            backend-batch-interval: 100000000
            backend-batch-limit: 10000
            backend-bbolt-freelist-type: map
            quota-backend-bytes: 0
            max-txn-ops: 128
            max-request-bytes: 1572864
            max-concurrent-streams: 4294967295
            initial-cluster-state: new
            initial-cluster-token: etcd-cluster
            discovery-srv-name:
            discovery-config:
              token: t
              client:
                endpoints: [http://127.0.0.1:1]
                request-timeout: 5000000000
                dial-timeout: 2000000000
                keepalive-time: 2000000000
                keepalive-timeout: 6000000000
                max-request-bytes: 1
                max-recv-bytes: 1
                secure: {cert: , server-name: , insecure-transport: true}
                auth: {username: , password: , token: }
            grpc-keepalive-min-time: 5000000000
            grpc-keepalive-interval: 7200000000000
            grpc-keepalive-timeout: 20000000000
            socket-options: {reuse-port: false, reuse-address: false}
            pre-vote: true
            auth-token: simple
            bcrypt-cost: 10
            auth-token-ttl: 300
            corrupt-check-time: 0
            compact-hash-check-time: 60000000000
            compaction-batch-limit: 1000
            compaction-sleep-interval: 10000000
            watch-progress-notify-interval: 600000000000
            warning-apply-duration: 100000000
            warning-unary-request-duration: 300000000
            bootstrap-defrag-threshold-megabytes: 0
            max-learners: 1
            metrics: basic
            listen-metrics-urls: ''
            listen-client-http-urls: ''
            host-whitelist: '*'
            enable-distributed-tracing: false
            distributed-tracing-address: localhost:4317
            distributed-tracing-service-name: etcd
            distributed-tracing-instance-id: ''
            distributed-tracing-sampling-rate: 0
            log-format: json
            enable-log-rotation: false
            log-rotation-config-json: '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}'
            enable-grpc-gateway: true
            unsafe-no-fsync: false
            downgrade-check-time: 5000000000
            memory-mlock: false
            v2-deprecation: write-only-drop-data
            feature-gates: InitialCorruptCheck=true
            """);

    assertThat(parsed).isInstanceOf(CommandLine.Run.class);
    assertThat(config(parsed).requestSizes().requestBytes()).isEqualTo(1_572_864);
  }

  @Test
  void malformedFile_parsed_isRejectedWithItsPath() throws Exception {
    CommandLine parsed = parse("a: [1");

    assertThat(((CommandLine.Fail) parsed).reason().message())
        .isEqualTo("failed to load the configuration file");
  }

  @Test
  void byteOrderMarkAndWindowsLineEndings_parsed_changeNothing() throws Exception {
    CommandLine parsed = parse("\uFEFFname: zürich\r\ndata-dir: d\r\n");

    assertThat(config(parsed)).isEqualTo(config(parse("name: zürich\ndata-dir: d")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-16", "UTF-16LE", "ISO-8859-1"})
  void otherEncoding_parsed_isRejectedWithTheLineAndTheCause(Charset charset) throws Exception {
    CommandLine parsed = parse("# Zürich\nname: n1\n".getBytes(charset));

    assertThat(errorMessage(parsed)).startsWith("line 1: the text is not valid UTF-8");
  }

  @ParameterizedTest
  @CsvSource({
    "'\treuse-port: true', TAB",
    "'data-dir: /zürich', not valid UTF-8",
    "'data-dir: a\u001bb', U+001B",
    "'join-password: secret: b', mapping values are not allowed"
  })
  void malformedLine_parsed_isRejectedWithTheFileTheLineAndTheCause(String line, String cause)
      throws Exception {
    CommandLine parsed = parse(("name: n1\nsocket-options:\n" + line).getBytes(ISO_8859_1));

    assertThat(((CommandLine.Fail) parsed).reason().toString())
        .contains("member.yaml", "line 3: ", cause)
        .doesNotContain("secret");
  }

  static List<Setting<?>> ownDurations() {
    return ProgramSettings.TABLE.all().stream()
        .filter(it -> Settings.isKvorumSpecific(it) && it.syntax() == Setting.Syntax.DURATION)
        .toList();
  }

  @ParameterizedTest
  @MethodSource("ownDurations")
  void ownDuration_parsed_needsAUnit(Setting<?> setting) throws Exception {
    String key = setting.name() + ": ";

    assertThat(parse(key + "48")).isInstanceOf(CommandLine.Fail.class);
    assertThat(errorMessage(parse(key + "48"))).contains(setting.name(), "with a unit");
    assertThat(settings(parse(key + "48h")).get(setting)).isEqualTo(Duration.ofDays(2));
    assertThat(settings(parse(key + "0")).isSet(setting)).isTrue();
  }

  @Test
  void missingFile_parsed_isRejected() {
    CommandLine parsed =
        ServerFlags.parse(
            List.of("--config-file", directory + "/none.yaml"), Map.of(), Optional::empty);

    assertThat(parsed).isInstanceOf(CommandLine.Fail.class);
  }
}
