package io.kvorum.raft.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import org.junit.jupiter.api.Test;

/// Checks that a fork is told from a lag (raft-M18).
class TermHistoryTest {
  private static final TermHistory COMMON = append(TermHistory.EMPTY, 3, "", "a", "b");

  private static TermHistory append(TermHistory history, long term, String... payloads) {
    for (String payload : payloads) {
      history =
          history.append(
              new Entry(
                  new EntryId(term, history.lastIndex() + 1),
                  EntryKind.NORMAL,
                  ByteString.copyFromUtf8(payload)));
    }
    return history;
  }

  @Test
  void peerLags_compared_doesNotConflict() {
    TermHistory ahead = append(append(COMMON, 3, "c"), 5, "", "d");

    assertThat(ahead.conflictsWith(COMMON.last())).isFalse();
    assertThat(COMMON.conflictsWith(ahead.last())).isFalse();
  }

  @Test
  void laterTermReplacedAppliedEntries_compared_conflictsOnTheSideThatIsAhead() {
    TermHistory original = append(COMMON, 3, "c", "d");

    assertThat(original.conflictsWith(append(COMMON, 4, "").last())).isTrue();
    assertThat(append(COMMON, 4, "", "x", "y").conflictsWith(original.last())).isTrue();
  }

  @Test
  void termWasReused_compared_conflicts() {
    assertThat(append(COMMON, 4, "", "c", "d").conflictsWith(append(COMMON, 4, "", "x").last()))
        .isTrue();
  }

  @Test
  void manyTerms_stored_keepsOnlyTheLatest() {
    TermHistory history = COMMON;
    for (int term = 4; term < 1_000; term++) {
      history = append(history, term, "", "c");
    }

    assertThat(history.starts()).hasSize(TermHistory.MAX_STARTS);
    assertThat(history.conflictsWith(COMMON.last())).isFalse();
    assertThat(TermHistory.decode(history.encodeStarts(), history.lastIndex())).isEqualTo(history);
  }
}
