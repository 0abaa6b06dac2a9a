package io.kvorum.cli.help;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.cli.command.CommandHost;
import io.kvorum.cli.command.CommandRunner;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HelpCommandTest {
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  private int run(String word) {
    CommandHost host =
        new CommandHost(
            InputStream.nullInputStream(),
            new PrintStream(out, true, UTF_8),
            new PrintStream(err, true, UTF_8),
            Map.of(),
            () -> false,
            CompletableFuture::new,
            UnaryOperator.identity());
    return CommandRunner.run(HelpCommand::commands, host, List.of("--", word));
  }

  @ParameterizedTest
  @CsvSource({
    "doctor, kvorum ctl doctor",
    "get, kvorum ctl get",
    "histroy, kvorum ctl history",
    "restore, kvorum snapshot restore",
    "clustr, kvorum cluster",
    "serve, kvorum server",
    "snapshots, kvorum snapshot"
  })
  void unknownCommand_resemblesAnother_suggestsItsFullName(String word, String expected) {
    assertThat(run(word)).isEqualTo(2);
    assertThat(err.toString(UTF_8)).contains("Did you mean '" + expected + "'?");
  }

  @Test
  void unknownCommand_resemblesNone_pointsToTheHelp() {
    assertThat(run("xyzzy")).isEqualTo(2);
    assertThat(err.toString(UTF_8).lines())
        .containsExactly("kvorum: unknown command \"xyzzy\"", "Run 'kvorum --help' for usage.");
  }

  @ParameterizedTest
  @ValueSource(strings = {"-h", "--help", "help"})
  void help_requested_printsUsageToStdout(String word) {
    assertThat(run(word)).isZero();
    assertThat(out.toString(UTF_8)).startsWith("usage: kvorum <command>");
  }

  @Test
  void noCommand_given_printsUsageToStderrAndFails() {
    assertThat(run("")).isEqualTo(2);
    assertThat(err.toString(UTF_8)).startsWith("usage: kvorum <command>");
  }
}
