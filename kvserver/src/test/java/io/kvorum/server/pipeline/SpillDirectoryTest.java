package io.kvorum.server.pipeline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.MemoryLedger;
import io.kvorum.server.admission.Refusals;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpillDirectoryTest {
  private static final int LIMIT_BYTES = 1 << 20;

  @Test
  void resultsExceedTheirSpace_callIsRejected_butNotForMemory(@TempDir Path directory) {
    MemoryLedger ledger = new MemoryLedger(64 << 20, 64 << 20, 1);
    CallAccount call = ledger.open("host", () -> {}).openCall();
    SpillDirectory spills = new SpillDirectory(directory, LIMIT_BYTES, () -> 0);
    SpillDirectory.Rows rows = sorter -> sorter.add(new byte[1], new byte[2 * LIMIT_BYTES]);

    assertThatThrownBy(() -> spills.sort(call, rows, false, Long.MAX_VALUE))
        .hasMessageContaining("too many requests");

    assertThat(ledger.refusals().count(Refusals.Reason.MEMORY)).isZero();
    assertThat(directory).isEmptyDirectory();
  }
}
