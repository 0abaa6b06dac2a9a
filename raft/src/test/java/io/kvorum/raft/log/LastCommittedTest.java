package io.kvorum.raft.log;

import static io.kvorum.raft.log.LogFixture.IDENTITY;
import static io.kvorum.raft.log.LogFixture.entry;
import static io.kvorum.raft.log.LogFixture.hardState;
import static io.kvorum.raft.log.LogFixture.mark;
import static io.kvorum.raft.log.LogFixture.write;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.Persist;
import io.kvorum.raft.recovery.TermHistory;
import io.kvorum.raft.recovery.TermHistory.Position;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class LastCommittedTest {
  private static final List<Entry> ENTRIES =
      List.of(entry(2, 2, "a"), entry(3, 3, ""), entry(3, 4, "b"), entry(3, 5, "c"));

  @Test
  void termReusedByPeers_compared_isExcluded() throws IOException {
    Position committed = lastCommitted(write(hardState(3, 5), ENTRIES));

    assertThat(committed).isEqualTo(historyOf(ENTRIES).last());
    List<Entry> forked =
        List.of(entry(2, 2, "a"), entry(3, 3, ""), entry(3, 4, "x"), entry(3, 5, "c"));
    assertThat(historyOf(forked).excludes(committed)).isTrue();
  }

  @Test
  void firstCommandOfTermNotCommitted_read_hasNoChecksum() throws IOException {
    assertThat(lastCommitted(write(hardState(3, 3), ENTRIES)))
        .isEqualTo(Position.of(new EntryId(3, 3)));
  }

  @Test
  void logStartsWithinTerm_read_hasNoChecksum() throws IOException {
    Position committed =
        lastCommitted(
            write(hardState(3, 1)), mark(3, 4), write(hardState(3, 5), ENTRIES.subList(3, 4)));

    assertThat(committed).isEqualTo(Position.of(new EntryId(3, 5)));
  }

  private static TermHistory historyOf(List<Entry> entries) {
    TermHistory history = TermHistory.EMPTY;
    for (Entry entry : entries) {
      history = history.append(entry);
    }
    return history;
  }

  private static Position lastCommitted(Persist... writes) throws IOException {
    FaultyFiles files = LogFixture.bootstrapped();
    try (SegmentedLog log = LogFixture.open(files).log()) {
      LogFixture.append(log, writes);
    }
    return SegmentedLog.readLastCommitted(files, IDENTITY);
  }
}
