package io.kvorum.e2e.crash;

import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DefragmentRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.random.RandomGenerator;

/// Compacts and defragments back to back until the server is killed, so that the kill is likely to
/// interrupt a flush, the purging of values, or their relocation.
record Compactor(
    Channel channel, WriteJournal writeJournal, RandomGenerator random, AtomicBoolean stop)
    implements Runnable {
  private static final int MAX_RETAINED_REVISIONS = 50;

  @Override
  public void run() {
    try {
      while (!stop.get()) {
        // Writes with an unknown outcome must stay in the history until they have been checked.
        long revision = writeJournal.completeRevision() - random.nextInt(MAX_RETAINED_REVISIONS);
        if (revision > Math.max(1, writeJournal.compactedRevision())) {
          compact(revision);
        } else {
          LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
        }
      }
    } catch (StatusRuntimeException _) {
      // The server has been killed.
    }
  }

  private void compact(long revision) {
    var _ =
        KVGrpc.newBlockingStub(channel)
            .compact(
                CompactionRequest.newBuilder().setRevision(revision).setPhysical(true).build());
    writeJournal.recordCompacted(revision);
    if (random.nextInt(3) == 0) {
      var _ =
          MaintenanceGrpc.newBlockingStub(channel)
              .defragment(DefragmentRequest.getDefaultInstance());
    }
  }
}
