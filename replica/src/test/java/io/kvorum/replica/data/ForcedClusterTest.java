package io.kvorum.replica.data;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.HardState;
import io.kvorum.raft.log.RecoveredLog;
import io.kvorum.raft.membership.MemberId;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/// Tests the preconditions of `--force-new-cluster` (decision 12).
class ForcedClusterTest {
  @Test
  void memberThatJoinedAndHasNothingYet_forced_isRefused() {
    StoreIdentity identity =
        new StoreIdentity(1, new MemberId(0x5ead), UUID.randomUUID(), StoreIdentity.State.MEMBER);
    RecoveredLog empty =
        new RecoveredLog(
            HardState.NONE, Optional.empty(), EntryId.NONE, EntryId.NONE, List.of(), 0, 1);

    assertThatThrownBy(() -> ForcedCluster.entryAfter(empty, identity, List.of()))
        .isInstanceOf(DataFailure.class)
        .hasMessageContaining("received none of its data");
  }
}
