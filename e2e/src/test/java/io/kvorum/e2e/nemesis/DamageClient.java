package io.kvorum.e2e.nemesis;

import static io.kvorum.e2e.nemesis.ClusterProbe.eventually;

import io.kvorum.client.core.Delete;
import io.kvorum.client.core.RpcClient;
import io.kvorum.e2e.Polling;
import io.kvorum.e2e.Values;
import io.kvorum.e2e.history.Outcome.Completed;
import io.kvorum.e2e.history.Request;
import io.kvorum.proto.etcd.AlarmType;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.locks.Lock;

/// An ordinary client that makes the writes that a [Damage] needs. They are recorded and checked
/// like those of the workers.
final class DamageClient {
  private static final String NAME = "d";
  private static final int FILLER_BYTES = 256 << 10;

  private final RpcClient client;
  private final Recorder recorder;
  private final ChangeArchive archive;
  private final Lock suspension;
  private final Deque<String> fillerKeys = new ArrayDeque<>();
  private int writes;

  /// @param suspension suspends the other clients while it is held
  DamageClient(RpcClient client, Recorder recorder, ChangeArchive archive, Lock suspension) {
    this.client = client;
    this.recorder = recorder;
    this.archive = archive;
    this.suspension = suspension;
  }

  /// Runs a step while the other clients make no new requests.
  void withoutLoad(Damage.Step step) throws IOException, InterruptedException {
    suspension.lock();
    try {
      step.run();
    } finally {
      suspension.unlock();
    }
  }

  /// Writes a new canary, and waits until the archive has it. No watcher asks for it after that.
  Canary writeCanary(int bytes) {
    return eventually("a write to be acknowledged")
        .until(() -> tryWriteCanary(bytes), Optional::isPresent)
        .orElseThrow();
  }

  private Optional<Canary> tryWriteCanary(int bytes) {
    String label = nextLabel(bytes);
    Optional<Long> revision = put(Canary.KEY, label);
    revision.ifPresent(this::awaitArchive);
    return revision.map(_ -> new Canary(label));
  }

  /// Writes until a member raises the NOSPACE alarm.
  void fillQuota() {
    eventually("the NOSPACE alarm")
        .until(() -> {
          do {
            fillerKeys.add("filler/" + writes);
          } while (put(fillerKeys.getLast(), nextLabel(FILLER_BYTES)).isPresent());
          return client.maintenance().alarms().join().getAlarmsList().stream()
              .anyMatch(alarm -> alarm.getAlarm() == AlarmType.NOSPACE);
        });
  }

  /// Deletes what [#fillQuota] wrote, and compacts the history.
  void freeQuota() {
    while (!fillerKeys.isEmpty()) {
      String key = fillerKeys.removeFirst();
      awaitArchive(
          eventually("the deletion of " + key)
              .until(() -> delete(key), Optional::isPresent)
              .orElseThrow());
    }
    long revision = archive.seenRevision();
    // If this fails, one of the workload's compactions frees the space.
    var _ = recorder.callUnrecorded("compact", () -> client.kv().compact(revision));
  }

  private String nextLabel(int bytes) {
    return Values.label(NAME + "-" + ++writes, bytes);
  }

  private Optional<Long> put(String key, String label) {
    return recorder
        .call(
            NAME,
            new Request.Put(key, label),
            () -> client.kv().put(KvWorker.putOf(key, label)),
            response -> Completed.write(response.getHeader().getRevision()))
        .map(response -> response.getHeader().getRevision());
  }

  private Optional<Long> delete(String key) {
    return recorder
        .call(
            NAME,
            new Request.Delete(key),
            () -> client.kv().delete(Delete.of(key)),
            KvWorker::deleteOutcome)
        .map(response -> response.getHeader().getRevision());
  }

  private void awaitArchive(long revision) {
    Polling.await("the archive to reach revision " + revision)
        .until(() -> archive.seenRevision() >= revision);
  }
}
