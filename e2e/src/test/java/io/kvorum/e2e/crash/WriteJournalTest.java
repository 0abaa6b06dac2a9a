package io.kvorum.e2e.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.crash.WriteJournal.Change;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Checks with handwritten histories that [WriteJournal] detects every kind of server error.
class WriteJournalTest {
  private static final Change FIRST = new Change("a/3", "a-1", false);
  private static final Change SECOND = new Change("b/5", "b-7", false);
  private static final Change INDETERMINATE = new Change("c/9", "c-2", false);

  private final WriteJournal writeJournal = new WriteJournal();
  private final Map<Long, List<Change>> history = new TreeMap<>();

  @BeforeEach
  void recordTwoAcknowledgedAndOneUnknown() {
    writeJournal.recordAcknowledged(4, List.of(FIRST));
    writeJournal.recordAcknowledged(5, List.of(SECOND));
    writeJournal.recordUnknown(List.of(INDETERMINATE));
    history.put(4L, List.of(FIRST));
    history.put(5L, List.of(SECOND));
  }

  @Test
  void matchingHistory_unknownWriteAbsentOrPresentOnce_isValid() {
    assertThat(writeJournal.compare(history)).isEmpty();

    history.put(6L, List.of(INDETERMINATE));

    assertThat(writeJournal.compare(history)).isEmpty();
  }

  @Test
  void acknowledgedWrite_missing_isDetected() {
    history.remove(4L);

    assertThat(writeJournal.compare(history)).singleElement().asString().contains("revision 4");
  }

  @Test
  void acknowledgedWrite_compacted_isExpectedOnlyInTheState() {
    writeJournal.recordCompacted(5);
    history.remove(4L);

    assertThat(writeJournal.compare(history)).isEmpty();
    assertThat(writeJournal.stateAt(4)).isEqualTo(Map.of(FIRST.key(), FIRST.value()));
  }

  @Test
  void acknowledgedWrites_swapped_areDetected() {
    history.put(4L, List.of(SECOND));
    history.put(5L, List.of(FIRST));

    assertThat(writeJournal.compare(history)).hasSize(2);
  }

  @Test
  void transaction_partiallyApplied_isDetected() {
    writeJournal.recordAcknowledged(7, List.of(INDETERMINATE, new Change("c/9/second", "", true)));
    history.put(7L, List.of(INDETERMINATE));

    assertThat(writeJournal.compare(history)).singleElement().asString().contains("revision 7");
  }

  @Test
  void unknownWrite_appliedTwice_isDetected() {
    history.put(6L, List.of(INDETERMINATE));
    history.put(8L, List.of(INDETERMINATE));

    assertThat(writeJournal.compare(history)).singleElement().asString().contains("done twice");
  }

  @Test
  void write_neverRequested_isDetected() {
    history.put(9L, List.of(new Change("x", "y", false)));

    assertThat(writeJournal.compare(history)).singleElement().asString().contains("nobody asked");
  }
}
