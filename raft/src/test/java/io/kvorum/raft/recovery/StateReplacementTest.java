package io.kvorum.raft.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.EntryId;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Checks what a repair does to the log (raft-S11).
class StateReplacementTest {
  /// The base of the log, and its entries.
  private static final List<EntryId> LOG =
      List.of(new EntryId(3, 17), new EntryId(3, 18), new EntryId(5, 19));

  @ParameterizedTest
  @CsvSource({
    "before the base, 3, 16, REJECT_SNAPSHOT",
    "at the base, 3, 17, KEEP_LOG",
    "within the log, 3, 18, KEEP_LOG",
    "at the last entry, 5, 19, KEEP_LOG",
    "in conflict with an entry, 4, 19, RESET_LOG",
    "after the last entry, 5, 20, RESET_LOG"
  })
  void snapshotPosition_decidesWhetherTheLogIsKept(
      String position, long term, long index, StateReplacement expected) {
    assertThat(StateReplacement.decide(new EntryId(term, index), 17, LOG::contains))
        .as(position)
        .isEqualTo(expected);
  }
}
