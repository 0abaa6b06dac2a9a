package io.kvorum.raft.node;

import io.kvorum.raft.Entry;
import io.kvorum.raft.Envelope;
import io.kvorum.raft.ProposalRejection;
import io.kvorum.raft.Ready.SnapshotRequest;
import io.kvorum.raft.SnapshotMetadata;
import java.util.List;
import java.util.concurrent.CountDownLatch;

/// Blocks the `peer` thread on the first committed batch until the test releases it.
final class StallingListener implements RaftListener {
  private final CountDownLatch stalled = new CountDownLatch(1);
  private final CountDownLatch resumed = new CountDownLatch(1);

  void awaitStall() throws InterruptedException {
    stalled.await();
  }

  void resume() {
    resumed.countDown();
  }

  @Override
  public void onCommitted(List<Entry> entries) {
    stalled.countDown();
    try {
      resumed.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void onInstallSnapshot(SnapshotMetadata marker) {}

  @Override
  public void onSnapshotRequested(SnapshotRequest request) {}

  @Override
  public void onSnapshotOffered(Envelope offer) {}

  @Override
  public void onReadIndexReady(long token, long index) {}

  @Override
  public void onReadIndexAborted(long token) {}

  @Override
  public void onProposalRejected(long token, ProposalRejection rejection) {}

  @Override
  public void onStatusChanged(RaftStatus status) {}

  @Override
  public void onFailure(Throwable cause) {}
}
