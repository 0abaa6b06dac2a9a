package io.kvorum.server;

import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.server.replacement.AutoReplace;

/// Recovers from a stale data directory by having the member replaced (decision 58).
record ReplacementRecovery(AutoReplace autoReplace) implements Recovery {
  @Override
  public boolean appliesTo(Throwable failure) {
    return AutoReplace.isStale(failure);
  }

  @Override
  public void run(Throwable failure) throws StartupException {
    try {
      autoReplace.recover(failure);
    } catch (DataDirectoryException e) {
      throw new StartupException(e);
    }
  }
}
