package io.kvorum.cli.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class TerminalProgressTest {
  private final ByteArrayOutputStream output = new ByteArrayOutputStream();
  private long nowMillis;

  /// Reports three times, of which the second comes too soon to be drawn.
  private String run(boolean isTerminal) {
    PrintStream out = new PrintStream(output, false, UTF_8);
    CommandHost host =
        new CommandHost(
            InputStream.nullInputStream(),
            out,
            out,
            Map.of(),
            () -> isTerminal,
            CompletableFuture::new,
            UnaryOperator.identity());
    var progress = new TerminalProgress(host, () -> TimeUnit.MILLISECONDS.toNanos(nowMillis));
    progress.show("Saving", 0, 0);
    nowMillis = 100;
    progress.show("Saving", 1_000, 60_000);
    nowMillis = 7_000;
    progress.show("Saving", 20_000, 60_000);
    progress.clear();
    out.flush();
    return output.toString(UTF_8);
  }

  @Test
  void terminal_progressReported_redrawsOneLineAndErasesIt() {
    String last = "Saving [##########....................] 20 kB of 60 kB, 7 s";

    assertThat(run(true).split("\r", -1))
        .containsExactly(
            "",
            "Saving [..............................] preparing, 0 s",
            last,
            " ".repeat(last.length()),
            "");
  }

  @Test
  void noTerminal_progressReported_printsNothing() {
    assertThat(run(false)).isEmpty();
  }
}
