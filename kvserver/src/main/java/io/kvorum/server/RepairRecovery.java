package io.kvorum.server;

import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.server.repair.StoreRepair;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;

/// Runs a [StoreRepair] for the [Supervisor].
///
/// @param removalListener called if the member is removed from its cluster during the repair
record RepairRecovery(StoreRepair repair, LogOptions logOptions, Runnable removalListener)
    implements Recovery {
  @Override
  public boolean appliesTo(Throwable failure) {
    return repair.appliesTo(failure);
  }

  @Override
  public void prepare(Throwable failure) throws StartupException {
    try {
      repair.markDamaged(failure);
    } catch (IOException e) {
      throw new StartupException("cannot mark the store as damaged", e);
    }
  }

  @Override
  public void run(Throwable failure) throws StartupException {
    try {
      if (repair.run(logOptions) == StoreRepair.Outcome.REMOVED) {
        removalListener.run();
        new CountDownLatch(1).await(); // like any removed member, until it is closed
      }
    } catch (IOException | DataDirectoryException | ExecutionException e) {
      throw new StartupException("cannot repair the store", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartupException("interrupted while repairing the store", e);
    }
  }
}
