package io.kvorum.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.invariant.InvariantViolationException;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.raft.LogRolledBackException;
import io.kvorum.replica.command.IncompatibleVersionException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FatalErrorHandlerTest {
  private final List<Integer> halted = new ArrayList<>();
  private final FatalErrorHandler failures = new FatalErrorHandler(halted::add);

  @Test
  void failedFsync_exitsWithStorageStatus() {
    failures.stop(new IllegalStateException("log is poisoned", new IOException("EIO")));

    assertThat(halted).containsExactly(FatalErrorHandler.EXIT_STORAGE_ERROR);
  }

  @Test
  void failedStore_exitsWithStorageStatus() {
    failures.stop(StorageException.corruption("revision %d has no history", 17));

    assertThat(halted).containsExactly(FatalErrorHandler.EXIT_STORAGE_ERROR);
  }

  @Test
  void invariantViolation_causedByIoError_exitsWithInternalErrorStatus() {
    failures.stop(new InvariantViolationException("term fell", new IOException("unrelated")));

    assertThat(halted).containsExactly(FatalErrorHandler.EXIT_INTERNAL_ERROR);
  }

  @Test
  void rolledBackLog_exitsWithStorageStatusAndAdvice() {
    LogRolledBackException cause = new LogRolledBackException(17, 5);

    failures.stop(cause);

    assertThat(halted).containsExactly(FatalErrorHandler.EXIT_STORAGE_ERROR);
    assertThat(FatalErrorHandler.remedyFor(cause)).startsWith("remove this member");
  }

  @Test
  void dataFromNewerVersion_exitsWithDedicatedStatus() {
    failures.stop(new IncompatibleVersionException("feature level 3"));

    assertThat(halted).containsExactly(FatalErrorHandler.EXIT_UPGRADE_REQUIRED);
  }

  @Test
  void secondFailure_afterTheFirst_changesNothing() {
    failures.stop(new IllegalStateException("first"));
    failures.stop(new IOException("second"));

    assertThat(halted).containsExactly(FatalErrorHandler.EXIT_INTERNAL_ERROR);
  }
}
