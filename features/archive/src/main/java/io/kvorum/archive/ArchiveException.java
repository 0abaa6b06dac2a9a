package io.kvorum.archive;

import java.io.IOException;

/// An archive cannot provide what was asked of it.
public final class ArchiveException extends IOException {
  private static final long serialVersionUID = 1;

  public ArchiveException(String problem) {
    super(problem);
  }

  /// @param lastGoodRevision the latest revision before the problem that can be restored
  ArchiveException(String problem, long lastGoodRevision) {
    super(
        "%s; the last good point before that is --to-revision %d"
            .formatted(problem, lastGoodRevision));
  }
}
