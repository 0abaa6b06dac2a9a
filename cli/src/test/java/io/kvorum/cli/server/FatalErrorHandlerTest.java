package io.kvorum.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.common.InvariantViolationException;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.raft.LogRolledBackException;
import io.kvorum.replica.command.IncompatibleVersionException;
import io.kvorum.server.lifecycle.FailureKind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FatalErrorHandlerTest {
  private final List<Integer> exitCodes = new ArrayList<>();
  private final FatalErrorHandler handler = new FatalErrorHandler(exitCodes::add);

  @Test
  void failedFsync_exitsWithStorageStatus() {
    handler.stop(new IllegalStateException("log is poisoned", new IOException("EIO")));

    assertThat(exitCodes).containsExactly(FatalErrorHandler.EXIT_STORAGE_ERROR);
  }

  @Test
  void failedStore_exitsWithStorageStatus() {
    handler.stop(StorageException.corruption("revision %d has no history", 17));

    assertThat(exitCodes).containsExactly(FatalErrorHandler.EXIT_STORAGE_ERROR);
  }

  @Test
  void invariantViolation_causedByIoError_exitsWithInternalErrorStatus() {
    handler.stop(new InvariantViolationException("term fell", new IOException("unrelated")));

    assertThat(exitCodes).containsExactly(FatalErrorHandler.EXIT_INTERNAL_ERROR);
  }

  @Test
  void rolledBackLog_exitsWithStorageStatusAndAdvice() {
    LogRolledBackException cause = new LogRolledBackException(17, 5);

    handler.stop(cause);

    assertThat(exitCodes).containsExactly(FatalErrorHandler.EXIT_STORAGE_ERROR);
    assertThat(FailureKind.of(cause).remedy().orElseThrow()).contains("remove this member");
  }

  @Test
  void dataFromNewerVersion_exitsWithDedicatedStatus() {
    handler.stop(new IncompatibleVersionException("feature level 3"));

    assertThat(exitCodes).containsExactly(FatalErrorHandler.EXIT_UPGRADE_REQUIRED);
  }

  @Test
  void secondFailure_afterTheFirst_changesNothing() {
    handler.stop(new IllegalStateException("first"));
    handler.stop(new IOException("second"));

    assertThat(exitCodes).containsExactly(FatalErrorHandler.EXIT_INTERNAL_ERROR);
  }
}
