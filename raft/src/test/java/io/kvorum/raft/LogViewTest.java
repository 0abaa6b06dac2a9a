package io.kvorum.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.List;
import org.junit.jupiter.api.Test;

class LogViewTest {
  @Test
  void appliedEntries_evictedFromMemory_areStillRetainedOnDisk() {
    LogView log = new LogView(new EntryId(0, 0), List.of(), 1);

    for (int index = 1; index <= 100; index++) {
      log.append(
          new Entry(new EntryId(3, index), EntryKind.NORMAL, ByteString.copyFrom(new byte[10])));
      log.onApplied(index, new RaftOptions.Retention(1_000, 160));
    }

    assertThat(log.lastEvictedIndex()).isEqualTo(98);
    assertThat(log.lastCompactableIndex()).isEqualTo(84);
  }
}
