package io.kvorum.cli.bench;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.cli.command.CommandHost;
import io.kvorum.cli.command.CommandRunner;
import io.kvorum.cli.command.CommandTree;
import io.kvorum.cli.ctl.Ctl;
import io.kvorum.server.EmbeddedMember;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.TlsFlags;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.kvorum.server.transport.tls.TestCa;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Runs `kvorum bench` against a member with TLS and authentication.
@Tag("full")
class BenchIT {
  private static final String BRIEFLY = " --keys 50 --warm-up 0 --seconds 1";

  private KvorumServer member;
  private Map<String, String> environment;

  private record Result(int exitCode, String output) {}

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    TestCa ca = new TestCa(directory.resolve("certificates"));
    TlsConfig.KeyPair server = ca.issue("server", "127.0.0.1");
    EmbeddedMember embedded = EmbeddedMember.in(directory, "alone");
    String url = "https://127.0.0.1:" + embedded.clientPort();
    member =
        embedded
            .builder(List.of(embedded))
            .set("listen-client-urls", url)
            .setAll(TlsFlags.of(server.certificate(), server.key()).forClients())
            .start();
    environment = Map.of("ETCDCTL_ENDPOINTS", url, "ETCDCTL_CACERT", ca.certificate().toString());
    for (String command : List.of("user add root:secret", "auth enable")) {
      Result result = run(Ctl::commands, command);
      assertThat(result.exitCode()).as(result.output()).isZero();
    }
  }

  @AfterEach
  void stop() {
    member.close();
  }

  @Test
  void loadWithSetup_givenAUser_fillsAndReads() {
    Result result = run(Bench::commands, "range --fill --user root:secret" + BRIEFLY);

    assertThat(result.exitCode()).as(result.output()).isZero();
    assertThat(run(Ctl::commands, "get --user root:secret --prefix / --count-only -w fields"))
        .extracting(Result::output)
        .asString()
        .contains("\"Count\" : 50");
  }

  /// With `--compact`, the first compaction comes after 2.5 s.
  @Test
  void referenceLoad_byDefault_leavesTheHistoryOfOtherKeys() {
    assertThat(run(Ctl::commands, "put --user root:secret mine old").exitCode()).isZero();
    assertThat(run(Ctl::commands, "put --user root:secret mine new").exitCode()).isZero();

    Result result =
        run(Bench::commands, "small --user root:secret --rate 100 --warm-up 0 --seconds 3");

    assertThat(result.exitCode()).as(result.output()).isZero();
    assertThat(run(Ctl::commands, "get --user root:secret mine --rev 2").output())
        .isEqualTo("mine\nold\n");
  }

  /// The first put falls into the warm-up, and the second one is due long after the end.
  @Test
  void load_withNoOperationDueInTheMeasurement_saysWhatToRaise() {
    Result result =
        run(Bench::commands, "put --user root:secret --rate 0.001 --warm-up 5 --seconds 1");

    assertThat(result.exitCode()).isPositive();
    assertThat(result.output()).contains("raise --seconds or --rate");
  }

  @ParameterizedTest
  @CsvSource({
    "put, user name is empty",
    "put --user root:wrong, authentication failed",
    "put --user root:secret --value-size -1, a value must have 0 to",
    "put --user root:secret --write-out json, instead of --write-out",
    "put --user root:secret --json /no/such/file, does not exist",
    "range --user root:secret, with NOT_FOUND"
  })
  void load_withAMistake_failsWithItsCause(String command, String cause) {
    Result result = run(Bench::commands, command + BRIEFLY);

    assertThat(result.exitCode()).isPositive();
    assertThat(result.output()).contains(cause);
  }

  private Result run(CommandTree commands, String commandLine) {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(output, true, UTF_8);
    CommandHost host =
        new CommandHost(
            InputStream.nullInputStream(),
            out,
            out,
            environment,
            () -> false,
            CompletableFuture::new,
            UnaryOperator.identity());
    int exitCode = CommandRunner.run(commands, host, List.of(commandLine.split(" ")));
    return new Result(exitCode, output.toString(UTF_8));
  }
}
