package io.kvorum.cli.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RestoreProgressTest {
  @Test
  void smallBackup_restoredSlowly_isReportedInAFittingUnit() {
    AtomicLong nowNanos = new AtomicLong();
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    var progress = new RestoreProgress(53_000, nowNanos::get, new PrintStream(output, true, UTF_8));

    progress.accept(1_000);
    nowNanos.set(TimeUnit.SECONDS.toNanos(3));
    progress.accept(17_000);

    assertThat(output.toString(UTF_8).lines())
        .containsExactly("Still restoring: 17 kB done so far. The backup has 53 kB.");
  }
}
