package io.kvorum.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.common.InvariantViolationException;
import io.kvorum.mvcc.rocks.StorageException;
import io.kvorum.raft.LogRolledBackException;
import io.kvorum.raft.log.UnusableLogException;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.replica.integrity.DivergedStateException;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class FailureKindTest {
  @Test
  void wrongState_classified_isDamage() {
    assertThat(
            List.of(
                StorageException.corruption("bad block"),
                new DataDirectoryException(StorageException.corruption("bad manifest")),
                new IOException(StorageException.corruption("bad checkpoint")),
                new DivergedStateException("outvoted")))
        .map(FailureKind::of)
        .allMatch(FailureKind::isDamage);
  }

  @Test
  void lostEntries_classified_areStale() {
    assertThat(
            List.of(
                new DataDirectoryException(
                    new UnusableLogException(UnusableLogException.Reason.CORRUPT, "bad frame")),
                new LogRolledBackException(17, 5),
                new DirectoryRejectedException()))
        .map(FailureKind::of)
        .allMatch(FailureKind::isStale);
  }

  /// A recovery replaces data, so nothing but evidence about that data may start one.
  @Test
  void failingDiskOrBug_classified_callsForNoRecovery() {
    assertThat(
            List.of(
                new IOException("Input/output error"),
                new IOException("No space left on device"),
                new DataDirectoryException("data directory is in use by another process"),
                new UnusableLogException(
                    UnusableLogException.Reason.IDENTITY_MISMATCH, "another member's"),
                new InvariantViolationException(
                    "term fell", StorageException.corruption("unrelated")),
                new IllegalStateException()))
        .map(FailureKind::of)
        .noneMatch(kind -> kind.isDamage() || kind.isStale());
  }
}
