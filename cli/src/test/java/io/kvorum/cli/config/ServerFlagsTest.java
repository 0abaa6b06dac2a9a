package io.kvorum.cli.config;

import static io.kvorum.cli.config.ParsedFlags.config;
import static io.kvorum.cli.config.ParsedFlags.errorMessage;
import static io.kvorum.cli.config.ParsedFlags.loggedWarnings;
import static io.kvorum.cli.config.ParsedFlags.parse;
import static io.kvorum.cli.config.ParsedFlags.run;
import static io.kvorum.cli.config.ParsedFlags.warnings;
import static io.kvorum.server.config.GeneralSettings.FEATURE_GATES;
import static io.kvorum.server.config.GeneralSettings.GRPC_KEEPALIVE_INTERVAL;
import static io.kvorum.server.config.GeneralSettings.MAX_CONCURRENT_STREAMS;
import static io.kvorum.server.config.GeneralSettings.MAX_TXN_OPS;
import static io.kvorum.server.config.KvorumSettings.ETCD_VERSION;
import static io.kvorum.server.config.KvorumSettings.MAX_KEY_BYTES;
import static io.kvorum.server.config.MaintenanceSettings.UNSAFE_NO_FSYNC;
import static io.kvorum.server.config.MaintenanceSettings.WATCH_PROGRESS_NOTIFY_INTERVAL;
import static io.kvorum.server.config.ObservabilitySettings.ENABLE_DISTRIBUTED_TRACING;
import static io.kvorum.server.config.ObservabilitySettings.WARNING_APPLY_DURATION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.cli.logging.LogConfig;
import io.kvorum.replica.limits.RequestSizes;
import io.kvorum.server.config.AutoCompaction;
import io.kvorum.server.config.FeatureGates;
import io.kvorum.server.config.KvorumSettings;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.config.SecuritySettings;
import io.kvorum.server.config.SettingValues;
import io.kvorum.server.config.TokenKind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests flag and environment variable parsing (spec/operations.md §1.1, §5.15).
class ServerFlagsTest {
  @Test
  void requestSizeTooLargeForTheHeap_parsed_isLoweredWithWarning() {
    long limit = RequestSizes.maxRequestBytes(Runtime.getRuntime().maxMemory());
    String flag = "--max-request-bytes=" + (limit + 1);

    assertThat((long) config(flag).requestSizes().requestBytes()).isEqualTo(limit);
    assertThat(ParsedFlags.loggedWarnings(flag))
        .anyMatch(warning -> warning.startsWith("lowered the request limit"));
  }

  /// A request is charged up to three times, and requests may use three quarters of the budget.
  @Test
  void largeRequestLimit_parsed_clientBudgetAdmitsTheLargestRequest() {
    MemberConfig config = config("--max-request-bytes=104857600");

    assertThat(config.clientMemoryBytes(0) * 3 / 4)
        .isGreaterThan(3L * config.requestSizes().requestBytes());
  }

  @Test
  void emptyHostWhitelist_parsed_allowsNoHostName() {
    assertThat(config("--host-whitelist=").get(SecuritySettings.HOST_WHITELIST))
        .containsExactly("");
  }

  @Test
  void emptyValues_parsed_meanTheDefaults() {
    MemberConfig config =
        config(
            "--listen-peer-urls=",
            "--listen-client-urls=",
            "--advertise-client-urls=",
            "--initial-advertise-peer-urls=",
            "--auto-compaction-retention=");

    assertThat(config.listeners()).isEqualTo(config().listeners());
    assertThat(config.identity()).isEqualTo(config().identity());
    assertThat(config.compaction()).isEqualTo(config().compaction());
  }

  @Test
  void separateHttpUrls_parsed_clientUrlsServeOnlyGrpc() {
    MemberConfig.Listeners together = config().listeners();
    MemberConfig.Listeners apart =
        config("--listen-client-http-urls=http://localhost:2383").listeners();

    assertThat(together.servedUrls())
        .extracting(MemberConfig.Listeners.ServedUrl::traffic)
        .containsExactly("grpc+http");
    assertThat(apart.servedUrls())
        .extracting(servedUrl -> servedUrl.url().port() + " " + servedUrl.traffic())
        .containsExactly("2379 grpc", "2383 http");
  }

  @Test
  void noArguments_parsed_usesEtcdDefaults() {
    MemberConfig config = config();

    assertThat(config.identity().name()).isEqualTo("default");
    assertThat(config.identity().dataDirectory()).isEqualTo(Path.of("default.etcd"));
    assertThat(config.identity().logDirectory()).isEqualTo(Path.of("default.etcd/member/wal"));
    assertThat(config.identity().cluster()).hasToString("default=http://localhost:2380");
    assertThat(config.listeners().clientUrls()).hasToString("[http://localhost:2379]");
    assertThat(config.get(GRPC_KEEPALIVE_INTERVAL)).isEqualTo(Duration.ofHours(2));
    assertThat(config.requestTimeout()).isEqualTo(Duration.ofSeconds(7));
    assertThat(config.quotaBytes()).isEqualTo(OptionalLong.of(2_147_483_648L));
    assertThat(config.compaction()).isEqualTo(new AutoCompaction.Off());
    assertThat(config.requestSizes().requestBytes()).isEqualTo(1_572_864);
    assertThat(config.get(MAX_TXN_OPS)).isEqualTo(128);
    assertThat(config.get(MAX_KEY_BYTES)).isEqualTo(32_768);
    assertThat(config.get(MAX_CONCURRENT_STREAMS)).isEqualTo(Integer.MAX_VALUE);
    assertThat(config.get(WATCH_PROGRESS_NOTIFY_INTERVAL)).isEqualTo(Duration.ofMinutes(10));
    assertThat(run().logging()).isEqualTo(LogConfig.defaults());
    assertThat(config.get(FEATURE_GATES).isEnabled("FastLeaseKeepAlive")).isTrue();
    assertThat(config.get(FEATURE_GATES).isEnabled("NonBlockingDefrag")).isTrue();
    assertThat(config.get(ETCD_VERSION)).isEqualTo("3.7.0");
  }

  @Test
  void memoryForResponsesAndNetwork_parsed_leavesAReserveForPeers() {
    CommandLine.Run run =
        run("--kvorum-read-memory-bytes=50000000", "--kvorum-network-memory-bytes=30000000");

    assertThat(config(run).clientMemoryBytes(512 << 20)).isEqualTo(30_000_000);
    assertThat(config(run).clientMemoryBytes(80_000_000)).isEqualTo(20_000_000);
    assertThat(MemberConfig.directMemoryBytes(run.settings()))
        .isGreaterThan(87_500_000 + (32 << 20));
  }

  @ParameterizedTest
  @ValueSource(strings = {"-name=n1", "--name=n1", "-name n1", "--name n1", "--name=x --name=n1"})
  void flagInEachSpelling_parsed_isUsed(String line) {
    assertThat(config(line.split(" ")).identity().name()).isEqualTo("n1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "=true", "=1", "=t", "=T", "=TRUE", "=True"})
  void booleanInEachSpelling_parsed_isTrue(String suffix) {
    assertThat(config("--unsafe-no-fsync" + suffix).get(UNSAFE_NO_FSYNC)).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--nonsense|flag provided but not defined: -nonsense",
        "--name|flag needs an argument: -name",
        "--pre-vote=maybe|invalid boolean value \"maybe\" for -pre-vote: parse error",
        "--max-txn-ops=many|invalid value \"many\" for flag -max-txn-ops: parse error",
        "--max-txn-ops=-1|invalid value \"-1\" for flag -max-txn-ops: value out of range",
        "--grpc-keepalive-timeout=7"
            + "|invalid value \"7\" for flag -grpc-keepalive-timeout: parse error",
        "--=x|bad flag syntax: --=x",
        "---name=x|bad flag syntax: ---name=x",
        "--initial-cluster-state=old"
            + "|invalid value \"old\" for flag -initial-cluster-state: invalid value \"old\"",
        "--listen-peer-urls=ftp://h:1|invalid value \"ftp://h:1\" for flag -listen-peer-urls:"
            + " URL scheme must be http, https, unix, or unixs: ftp://h:1",
      })
  void invalidFlag_parsed_printsUsageAndExits2(String flag, String message) {
    CommandLine parsed = parse(Map.of(), flag);

    assertThat(parsed).isInstanceOf(CommandLine.Print.class);
    CommandLine.Print print = (CommandLine.Print) parsed;
    assertThat(print.exitCode()).isEqualTo(2);
    assertThat(print.standardError()).startsWith(message + "\n").contains("Usage:");
  }

  @ParameterizedTest
  @CsvSource({
    "--datadir=d, --data-dir",
    "-listen-client-url, --listen-client-urls",
    "--achive, --archive"
  })
  void misspelledFlag_parsed_suggestsTheRightOne(String flag, String suggestion) {
    CommandLine.Print print = (CommandLine.Print) parse(Map.of(), flag);

    assertThat(print.standardError()).contains("\nDid you mean '" + suggestion + "'?\n");
  }

  /// An unknown flag may or may not take a value, so any later word can be a value, a subcommand,
  /// or a key. A guess could lead from `member promote` to the promotion of a standby.
  @ParameterizedTest
  @ValueSource(
      strings = {
        "--endpoints a:1 ctl get key",
        "--endpoints a:1 member promote 8e9e05c52164694d",
        "--endpoints a:1 put cluster x",
        "--nmae leave"
      })
  void unknownFlagBeforeCommand_parsed_statesTheOrderAndGuessesNoCommand(String line) {
    CommandLine.Print print = (CommandLine.Print) parse(Map.of(), line.split(" "));

    assertThat(print.standardError())
        .contains("A command comes before its flags")
        .doesNotContain("kvorum promote", "kvorum cluster", "kvorum leave");
    assertThat(print.exitCode()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"--pre-vote false", "-- false", "false", "--name=n1 false --pre-vote"})
  void unexpectedArgument_parsed_isReportedAndExits1(String line) {
    assertThat(parse(Map.of(), line.split(" ")))
        .isEqualTo(new CommandLine.Print("", "\"false\" is not a valid flag\n", 1));
  }

  @ParameterizedTest
  @ValueSource(strings = {"-h", "--help", "-help"})
  void help_parsed_printsAllFlagsAndExits0(String flag) {
    CommandLine.Print print = (CommandLine.Print) parse(Map.of(), flag);

    assertThat(print.exitCode()).isZero();
    assertThat(print.standardOutput()).contains("--quota-backend-bytes '0'", "--console 'true'");
    assertThat(print.standardError()).startsWith("Usage:");
  }

  @Test
  void version_parsed_printsFourLinesLikeEtcd() {
    CommandLine.Print print = (CommandLine.Print) parse(Map.of(), "--version");

    assertThat(print.exitCode()).isZero();
    assertThat(print.standardOutput().lines()).hasSize(4).startsWith("etcd Version: 3.7.0");
    assertThat(print.standardOutput().lines()).last().asString().startsWith("Go OS/Arch: ");
  }

  @Test
  void envVar_flagNotSet_isUsed() {
    CommandLine parsed = parse(Map.of("ETCD_NAME", "n7", "ETCD_WAL_DIR", ""));

    MemberConfig config = config(parsed);
    assertThat(config.identity().name()).isEqualTo("n7");
    assertThat(config.identity().logDirectory()).isEqualTo(Path.of("n7.etcd/member/wal"));
  }

  @Test
  void envVar_flagAlsoSet_failsStartup() {
    assertThat(errorMessage(Map.of("ETCD_NAME", "n7"), "--name=n8"))
        .isEqualTo(
            "conflicting environment variable is shadowed by corresponding command-line flag"
                + " (either unset environment variable or disable flag))");
  }

  @ParameterizedTest
  @CsvSource({
    "ETCD_CONFIG, /some/path",
    "ETCD_DEBUG, no",
    "ETCD_ENABLE_V2, yes",
    "ETCD_DISCOVERY, https://discovery.example/1",
    "ETCD_EXPERIMENTAL_MAX_LEARNERS, many",
    "ETCD_ARCHIVE_INTERVAL, daily",
    "ETCD_CONSOLE, /dev/tty",
    "ETCD_DESCRIPTION, \uFFFD",
    "KVORUM_NAME, n7"
  })
  void envVarThatEtcdIgnores_parsed_isIgnoredWithWarning(String name, String value) {
    CommandLine parsed = parse(Map.of(name, value), "--name=n1", "--debug");

    assertThat(config(parsed).identity().name()).isEqualTo("n1");
    assertThat(warnings((CommandLine.Run) parsed))
        .anyMatch(warning -> warning.startsWith("unrecognized") && warning.contains(name));
  }

  @Test
  void obsoleteFlagWithAnyValue_parsed_isAccepted() {
    assertThat(parse(Map.of(), "--config=/some/path")).isInstanceOf(CommandLine.Run.class);
  }

  @Test
  void kvorumEnvVars_parsed_setKvorumSpecificFlags() {
    CommandLine parsed =
        parse(
            Map.of(
                "KVORUM_CLIENT_CERT_ALLOWED_CN", "a",
                "KVORUM_MAX_CONNECTIONS", "7",
                "KVORUM_JAVA_OPTS", "-Xmx1g"),
            "--name=n1");

    assertThat(ParsedFlags.settings(parsed).get(KvorumSettings.CLIENT_CERT_ALLOWED_CN))
        .containsExactly("a");
    assertThat(warnings((CommandLine.Run) parsed)).isEmpty();
  }

  @Test
  void unknownEnvVars_parsed_onlyCauseWarnings() {
    CommandLine parsed =
        parse(Map.of("ETCD_UNSUPPORTED_ARCH", "arm64", "ETCD_VERSION", "v3", "PATH", "/bin"));

    assertThat(warnings((CommandLine.Run) parsed))
        .contains(
            "unrecognized environment variable [Field[key=environment-variable,"
                + " value=ETCD_UNSUPPORTED_ARCH]]",
            "unrecognized environment variable [Field[key=environment-variable,"
                + " value=ETCD_VERSION]]");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--listen-client-urls=http://127.0.0.1:1"
            + "|--advertise-client-urls is required when --listen-client-urls is set explicitly",
        "--listen-peer-urls=http://example.com:1|expected IP in URL for binding"
            + " (http://example.com:1), please set --listen-peer-urls to an IP",
        "--listen-peer-urls=https://127.0.0.1:1|TLS key/cert (--peer-cert-file, --peer-key-file)"
            + " must be provided for peer url https://127.0.0.1:1 with HTTPS scheme",
        "--listen-client-http-urls=unixs://s|TLS key/cert (--cert-file, --key-file) must be"
            + " provided for client url unixs://s with HTTPS scheme",
        "--listen-metrics-urls=https://127.0.0.1:1|client TLS key/cert (--cert-file, --key-file)"
            + " must be provided for metrics secure url",
        "--cert-file=c|--cert-file and --key-file must both be set",
        "--tls-min-version=TLS1.1|unexpected TLS version \"TLS1.1\" (must be one of: TLS1.2,"
            + " TLS1.3)",
        "--cipher-suites=TLS_NONE|unexpected TLS cipher suite \"TLS_NONE\"",
        "--cipher-suites=TLS_RSA_WITH_RC4_128_SHA"
            + "|none of the cipher suites is supported: [TLS_RSA_WITH_RC4_128_SHA]",
        "--heartbeat-interval=0|--heartbeat-interval must be >0 (set to 0ms)",
        "--election-timeout=50001"
            + "|--election-timeout[50001ms] is too long, and should be set less than 50000ms",
        "--heartbeat-interval=201|--election-timeout[1000ms] should be at least as 5 times as"
            + " --heartbeat-interval[201ms]",
        "--heartbeat-interval=3689348814741910324|--election-timeout[1000ms] should be at least as"
            + " 5 times as --heartbeat-interval[3689348814741910324ms]",
        "--auto-compaction-mode=x|unknown auto-compaction-mode \"x\"",
        "--auto-compaction-retention=x"
            + "|error parsing CompactionRetention: time: invalid duration \"x\"",
        "--auto-compaction-retention=2562048"
            + "|error parsing CompactionRetention: time: invalid duration \"2562048\"",
        "--max-key-bytes=0|--max-key-bytes must be >0 (set to 0)",
        "--max-request-bytes=0|--max-request-bytes must be >0 (set to 0)",
        "--compact-hash-check-time=0s|--compact-hash-check-time must be >0 (set to 0s)",
        "--archive-base-interval=-1s|--archive-base-interval must not be negative (set to -1s)",
        "--archive-keep=0|--archive-keep must be >0 (set to 0)",
        "--feature-gates=NoSuch=true|unrecognized feature gate: NoSuch",
        "--feature-gates=LeaseCheckpointPersist=true"
            + "|setting LeaseCheckpointPersist requires LeaseCheckpoint to be on",
        "--logger=capnslog|unknown logger option \"capnslog\"",
        "--log-outputs=|--log-outputs must not be empty",
        "--auto-compaction-mode=|undefined auto-compaction-mode",
        "--log-level=loud|unrecognized level: \"loud\"",
        "--log-outputs=default,stdout|multi logoutput for \"default\" is not supported yet",
        "--enable-log-rotation|--log-outputs requires a single file path when"
            + " --enable-log-rotation is set",
        "--auth-token=other|auth: invalid auth options",
        "--auth-token=jwt,sign-method=RS256,ttl|auth: invalid auth options",
        "--auth-token=jwt,sign-method=RS256,sign-method=RS256|auth: invalid auth options",
        "--auth-token=jwt,sign-method=RS256,ttl=5|auth: invalid auth options",
        "--auth-token=jwt,priv-key=k|auth: invalid auth signature method",
        "--auth-token=jwt,sign-method=none|auth: invalid auth signature method",
        "--discovery=http://example.com/t|--discovery is unsupported: v2 discovery has been"
            + " removed; use --discovery-token and --discovery-endpoints",
        "--discovery-srv=a/b|--discovery-srv is not a valid domain name: a/b",
        "--discovery-token=t|both --discovery-token and --discovery-endpoints must be set",
        "--discovery-endpoints=a:1|both --discovery-token and --discovery-endpoints must be set",
        "--discovery-fallback=proxy|v2 proxy is not supported: --discovery-fallback=proxy",
        "--initial-cluster=n1|error setting up initial cluster: empty URL given for \"n1\"",
        "--kvorum-etcd-version=4.0.0"
            + "|--kvorum-etcd-version must look like 3.6.5 (set to 4.0.0)",
      })
  void invalidValues_parsed_failStartup(String flag, String error) {
    assertThat(errorMessage(Map.of(), flag)).isEqualTo(error);
  }

  @Test
  void certificatesWithMixedUrls_parsed_logEtcdWarnings() {
    List<String> warnings =
        loggedWarnings(
            "--cert-file=c",
            "--key-file=k",
            "--peer-cert-file=c",
            "--peer-key-file=k",
            "--peer-client-cert-auth",
            "--listen-client-urls=http://localhost:2379,https://localhost:2379",
            "--advertise-client-urls=https://localhost:2379",
            "--listen-peer-urls=http://localhost:2380,https://localhost:2390");

    assertThat(warnings)
        .contains(
            "scheme is http or unix while key and cert files are present; ignoring key and cert"
                + " files [client-url=\"http://localhost:2379\"]",
            "scheme is HTTP while key and cert files are present; ignoring key and cert files"
                + " [peer-url=\"http://localhost:2380\"]",
            "scheme is HTTP while --peer-client-cert-auth is enabled; ignoring client cert auth for"
                + " this URL [peer-url=\"http://localhost:2380\"]");
  }

  @ParameterizedTest
  @CsvSource({
    "--client-cert-auth, --listen-client-urls",
    "--trusted-ca-file=ca, --listen-client-urls",
    "--cert-file=c --key-file=k, --listen-client-urls",
    "--auto-tls, --listen-client-urls",
    "--client-crl-file=crl, --listen-client-urls",
    "--client-cert-allowed-cn=a, --listen-client-urls",
    "--client-cert-allowed-hostname=a, --listen-client-urls",
    "--peer-client-cert-auth --listen-peer-urls=http://0.0.0.0:1, --listen-peer-urls",
    "--peer-trusted-ca-file=ca --listen-peer-urls=http://0.0.0.0:1, --listen-peer-urls",
    "--peer-cert-file=c --peer-key-file=k --listen-peer-urls=http://0.0.0.0:1, --listen-peer-urls",
    "--peer-auto-tls --listen-peer-urls=http://0.0.0.0:1, --listen-peer-urls",
    "--peer-crl-file=crl --listen-peer-urls=http://0.0.0.0:1, --listen-peer-urls",
    "--peer-cert-allowed-cn=a --listen-peer-urls=http://0.0.0.0:1, --listen-peer-urls",
    "--peer-cert-allowed-hostname=a --listen-peer-urls=http://0.0.0.0:1, --listen-peer-urls",
    "--peer-auto-tls --initial-advertise-peer-urls=http://10.0.0.1:1, --listen-peer-urls",
    "--peer-client-cert-auth --peer-cert-file=c --peer-key-file=k"
        + " --listen-peer-urls=http://0.0.0.0:1 --initial-advertise-peer-urls=https://proxy:1,"
        + " --listen-peer-urls",
    "--trusted-ca-file=ca --auto-tls --listen-client-http-urls=unixs://a, --auto-tls accepts any",
    "--peer-client-cert-auth --peer-auto-tls --listen-peer-urls=unixs://a, --peer-auto-tls accepts",
    "--client-crl-file=crl --auto-tls --listen-client-http-urls=unixs://a, set --trusted-ca-file",
    "--peer-cert-allowed-cn=a --peer-cert-file=c --peer-key-file=k --listen-peer-urls=unixs://a,"
        + " set --peer-trusted-ca-file"
  })
  void protectionThatNoListenerEnforces_parsed_failsStartup(String flags, String reason) {
    assertThat(errorMessage(Map.of(), flags.split(" ")))
        .startsWith(flags.split("[= ]", 2)[0] + " would protect nothing")
        .contains(reason);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--peer-client-cert-auth",
        "--peer-client-cert-auth --initial-advertise-peer-urls=https://proxy:1",
        "--listen-peer-urls=http://0.0.0.0:1 --initial-advertise-peer-urls=https://proxy:1"
      })
  void peerTlsFiles_onLocalhostOrBehindAProxy_areAccepted(String flags) {
    String files = "--peer-cert-file=c --peer-key-file=k --peer-trusted-ca-file=ca ";

    assertThat(config((files + flags).split(" ")).tls().peers().clientCertificate()).isPresent();
  }

  @Test
  void certificate_onlyForAMetricsUrl_isAccepted() {
    MemberConfig config =
        config("--cert-file=c", "--key-file=k", "--listen-metrics-urls=https://localhost:1");

    assertThat(config.listeners().hasClientTls()).isTrue();
  }

  @Test
  void insecureCipherSuites_parsed_areIgnoredWithOneWarning() {
    String flag =
        "--cipher-suites=TLS_RSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305,"
            + "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA,TLS_ECDHE_ECDSA_WITH_RC4_128_SHA";

    assertThat(config(flag).tls().clients().protocols().cipherSuites())
        .containsExactly("TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");
    assertThat(loggedWarnings(flag))
        .filteredOn(warning -> warning.startsWith("ignoring insecure cipher suites"))
        .singleElement()
        .asString()
        .contains("TLS_RSA_WITH_AES_128_GCM_SHA256", "3DES", "RC4");
  }

  @Test
  void tokenTypes_parsed_haveTheirOptions() {
    assertThat(config("--auth-token=simple", "--auth-token-ttl=60").tokens())
        .isEqualTo(new TokenKind.Simple(Duration.ofMinutes(1)));
    assertThat(config("--auth-token-ttl=0").tokens())
        .isEqualTo(new TokenKind.Simple(Duration.ofMinutes(5)));
    assertThat(config("--auth-token=jwt,pub-key=p,priv-key=k,sign-method=ES256,ttl=10m").tokens())
        .isEqualTo(
            new TokenKind.Jwt(
                "ES256",
                Optional.of(Path.of("p")),
                Optional.of(Path.of("k")),
                Duration.ofMinutes(10)));
    assertThat(loggedWarnings("--auth-token=jwt,sign-method=HS256,priv-key=k,expiry=5m"))
        .contains("unknown JWT options [keys=\"expiry\"]");
  }

  @Test
  void argumentUndecodableInLocale_parsed_suggestsFix() {
    CommandLine parsed = parse(Map.of(), "--name=n\uFFFD\uFFFDd");

    assertThat(((CommandLine.Print) parsed).standardError()).contains("start with LC_ALL=C.UTF-8");
  }

  @ParameterizedTest
  @CsvSource({
    "periodic, 0, Off[]",
    "periodic, 3, Periodic[retention=PT3H]",
    "periodic, 30m, Periodic[retention=PT30M]",
    "periodic, 2562047, Periodic[retention=PT2562047H]",
    "periodic, 500ms, Periodic[retention=PT1S]",
    "revision, 1000, Revisions[revisions=1000]",
  })
  void autoCompaction_parsed_dependsOnTheMode(String mode, String retention, String expected) {
    MemberConfig config =
        config("--auto-compaction-mode=" + mode, "--auto-compaction-retention=" + retention);

    assertThat(config.compaction()).hasToString(expected);
  }

  @Test
  void retentionTooLarge_inRevisions_failsStartup() {
    String error =
        errorMessage(
            Map.of(),
            "--auto-compaction-mode=revision",
            "--auto-compaction-retention=99999999999999999999");

    assertThat(error)
        .isEqualTo(
            "error parsing CompactionRetention: invalid revision count: 99999999999999999999");
  }

  @Test
  void deprecatedNames_parsed_mapToNewNamesAndWarn() {
    String[] flags = {
      "--experimental-watch-progress-notify-interval=5s",
      "--experimental-initial-corrupt-check=true",
      "--experimental-warning-apply-duration=250ms"
    };
    CommandLine.Run run = run(flags);

    assertThat(config(run).get(WATCH_PROGRESS_NOTIFY_INTERVAL)).isEqualTo(Duration.ofSeconds(5));
    assertThat(config(run).get(FEATURE_GATES).isEnabled("InitialCorruptCheck")).isTrue();
    assertThat(config(run).get(WARNING_APPLY_DURATION)).isEqualTo(Duration.ofMillis(250));
    assertThat(loggedWarnings(flags))
        .hasSize(3)
        .allMatch(text -> text.startsWith("deprecated flag"));
  }

  @Test
  void noOpFlags_parsed_warnOnceEach() {
    List<String> warnings =
        loggedWarnings(
            "--name=n1",
            "--compaction-batch-limit=7",
            "--max-snapshots=5",
            "--vv",
            "--debug",
            "--experimental-memory-mlock");

    assertThat(warnings)
        .hasSize(4)
        .anyMatch(text -> text.contains("\"memory-mlock\""))
        .anyMatch(text -> text.contains("compaction-batch-limit"))
        .anyMatch(text -> text.contains("\"vv\""))
        .anyMatch(text -> text.contains("\"debug\""));
  }

  @Test
  void featureGatesByStage_parsed_affectOnlyUnlistedGates() {
    FeatureGates gates =
        config("--feature-gates=AllAlpha=true,InitialCorruptCheck=false,AllBeta=false")
            .get(FEATURE_GATES);

    assertThat(gates.isEnabled("CompactHashCheck")).isTrue();
    assertThat(gates.isEnabled("InitialCorruptCheck")).isFalse();
    assertThat(gates.isEnabled("FastLeaseKeepAlive")).isFalse();
  }

  @Test
  void tracingFlags_parsed_configureCollector() {
    String enabled = "--experimental-enable-distributed-tracing";

    assertThat(config("--distributed-tracing-address=c/1").get(ENABLE_DISTRIBUTED_TRACING))
        .isFalse();
    assertThat(config(enabled).get(ENABLE_DISTRIBUTED_TRACING)).isTrue();
    assertThat(errorMessage(Map.of(), enabled, "--distributed-tracing-sampling-rate=1000001"))
        .isEqualTo(
            "distributed tracing configurition is not valid: (tracing sampling rate must be less"
                + " than 1000000)");
    assertThat(errorMessage(Map.of(), enabled, "--distributed-tracing-address=http://c:1"))
        .isEqualTo("--distributed-tracing-address: expected host:port, got http://c:1");
  }

  @Test
  void wildcardListener_noAdvertisedUrl_advertisesTheDefaultHost() {
    MemberConfig config = config("--name=n1", "--listen-peer-urls=http://0.0.0.0:2480");

    assertThat(config.identity().advertisedUrls().peerUrls()).hasToString("[http://10.9.8.7:2480]");
    assertThat(config.identity().cluster()).hasToString("n1=http://10.9.8.7:2480");
  }

  @ParameterizedTest
  @CsvSource({"0, 2147483648", "1048576, 1048576", "9000000000, 9000000000"})
  void quota_parsed_setsEffectiveQuota(String flag, long expected) {
    assertThat(config("--quota-backend-bytes=" + flag).quotaBytes()).hasValue(expected);
  }

  @Test
  void quotaOf32GiB_parsed_logsNoWarning() {
    assertThat(loggedWarnings("--quota-backend-bytes=" + (32L << 30))).isEqualTo(loggedWarnings());
  }

  @Test
  void negativeQuota_parsed_disablesQuota() {
    assertThat(config("--quota-backend-bytes=-1").quotaBytes()).isEmpty();
  }

  @Test
  void progressIntervalBelowMinimum_parsed_isClamped() {
    assertThat(config("--watch-progress-notify-interval=1ms").get(WATCH_PROGRESS_NOTIFY_INTERVAL))
        .isEqualTo(Duration.ofMillis(100));
  }

  @Test
  void unixAndSeveralUrls_parsed_areAccepted() {
    MemberConfig config =
        config(
            "--listen-client-urls=http://[::1]:2379,unix://a/b.sock",
            "--advertise-client-urls=http://x:1");

    assertThat(config.listeners().clientUrls()).hasSize(2);
  }

  static List<String> allFlagNames() {
    List<String> names = new ArrayList<>();
    ProgramSettings.TABLE.all().forEach(flag -> names.add(flag.name()));
    names.remove("experimental-txn-mode-write-with-shared-buffer"); // its gate is on by default
    names.remove("host-whitelist"); // it has no default, and an empty value allows no host
    // These have no default either, and an empty value could move or expose the data.
    names.removeIf(name ->
        name.matches(
            "(data|wal)-dir|config-file|discovery-(endpoints|srv)|join|standby-of|archive"
                + "|initial-cluster|bootstrap-marker|audit-log"));
    return names;
  }

  @ParameterizedTest
  @MethodSource("allFlagNames")
  void everyFlag_setToDocumentedDefault_changesNothing(String name) {
    String initial = ProgramSettings.TABLE.find(name).orElseThrow().defaultValue();
    String required = "--advertise-client-urls=http://localhost:2379";

    CommandLine parsed = parse(Map.of(), required, "--" + name + "=" + initial);

    assertThat(config(parsed))
        .isEqualTo(
            MemberConfig.of(new SettingValues(ProgramSettings.TABLE), UnaryOperator.identity()));
  }
}
