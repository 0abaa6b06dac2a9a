package io.kvorum.replica.data;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.HardState;
import io.kvorum.raft.log.RecoveredLog;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.replica.command.ApiVersion;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/// Tests the preconditions of `--force-new-cluster` (decision 20).
class ForceNewClusterTest {
  @Test
  void joinedMemberWithoutData_forced_isRejected() {
    StoreIdentity identity =
        new StoreIdentity(1, new MemberId(0x5ead), UUID.randomUUID(), StoreIdentity.State.MEMBER);
    RecoveredLog empty =
        new RecoveredLog(
            HardState.NONE, Optional.empty(), EntryId.NONE, EntryId.NONE, List.of(), 1, false);

    assertThatThrownBy(() ->
            ForceNewCluster.buildWrite(
                empty,
                identity,
                new MemberStorage.ForcedRecovery(List.of(), 0, 0),
                ApiVersion.parse("3.7.0").orElseThrow(),
                7))
        .isInstanceOf(DataDirectoryException.class)
        .hasMessageContaining("received none of its data");
  }
}
