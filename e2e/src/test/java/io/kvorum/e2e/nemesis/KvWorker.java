package io.kvorum.e2e.nemesis;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.Guard;
import io.kvorum.client.core.Op;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.Txn;
import io.kvorum.e2e.Values;
import io.kvorum.e2e.history.Change;
import io.kvorum.e2e.history.ObservedKeyValue;
import io.kvorum.e2e.history.Outcome.Completed;
import io.kvorum.e2e.history.Request;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// A client that makes sequential calls: puts, transactions, deletes, and linearizable and
/// serializable reads. All workers share the same few keys.
final class KvWorker {
  private static final String PREFIX = "k/";
  private static final String PREFIX_END = "k0";
  private static final int KEYS = 8;
  private static final int MAX_REVISIONS_BACK = 100;

  private final String name;
  private final RpcClient client;
  private final Recorder recorder;
  private final SplittableRandom random;

  /// The latest mod revision this worker has seen for each key.
  private final Map<String, Long> lastSeen = new HashMap<>();

  private int writes;

  /// Creates a worker.
  ///
  /// @param name the prefix of every value it writes
  KvWorker(String name, RpcClient client, Recorder recorder, SplittableRandom random) {
    this.name = name;
    this.client = client;
    this.recorder = recorder;
    this.random = random;
  }

  /// Makes calls until `isStopped` returns true.
  void run(int maxPauseMillis, BooleanSupplier isStopped) throws InterruptedException {
    while (!isStopped.getAsBoolean()) {
      callOnce();
      TimeUnit.MILLISECONDS.sleep(random.nextInt(maxPauseMillis));
    }
  }

  private void callOnce() {
    String key = key();
    int roll = random.nextInt(100);
    if (roll < 25) {
      put(key);
    } else if (roll < 40) {
      compareAndPut(key);
    } else if (roll < 47) {
      putAll();
    } else if (roll < 57) {
      delete(key);
    } else if (roll < 62) {
      readHistorical(key);
    } else if (roll < 87) {
      read(random.nextInt(3) == 0 ? allKeys(false) : Request.Range.singleKey(key));
    } else {
      read(allKeys(true));
    }
  }

  private String key() {
    return PREFIX + random.nextInt(KEYS);
  }

  /// Returns the label of a unique value. The history records labels in place of values.
  private String value() {
    return Values.label(name + "-" + ++writes, random);
  }

  static Put putOf(String key, String label) {
    return Put.of(bytes(key), Values.of(label));
  }

  private static Request.Range allKeys(boolean isSerializable) {
    return new Request.Range(PREFIX, PREFIX_END, isSerializable);
  }

  private void put(String key) {
    String value = value();
    recorder
        .call(
            name,
            new Request.Put(key, value),
            () -> client.kv().put(putOf(key, value)),
            response -> Completed.write(response.getHeader().getRevision()))
        .ifPresent(response -> lastSeen.put(key, response.getHeader().getRevision()));
  }

  /// Writes a key if it is unchanged since this worker last saw it. Often reads the key first, so
  /// that the compare usually succeeds.
  private void compareAndPut(String key) {
    if (random.nextInt(3) > 0) {
      read(Request.Range.singleKey(key));
    }
    var _ = compareAndPut(key, value());
  }

  /// Writes a key if it is unchanged since this worker last saw it, and returns whether it has.
  boolean compareAndPut(String key, String value) {
    long expected = lastSeen.getOrDefault(key, 0L);
    Guard guard = Guard.modRevision(RequestRange.key(key), CompareResult.EQUAL, expected);
    Optional<TxnResponse> written =
        recorder
            .call(
                name,
                new Request.CompareAndPut(key, expected, value),
                () -> client.kv().txn(Txn.when(guard).then(putOf(key, value))),
                KvWorker::txnOutcome)
            .filter(TxnResponse::getSucceeded);
    written.ifPresent(response -> lastSeen.put(key, response.getHeader().getRevision()));
    return written.isPresent();
  }

  /// Reads a key, and notices if it has been deleted.
  void refresh(String key) {
    lastSeen.remove(key);
    read(Request.Range.singleKey(key));
  }

  private void putAll() {
    int first = random.nextInt(KEYS - 1);
    List<Change> changes =
        List.of(
            Change.put(PREFIX + first, value()),
            Change.put(PREFIX + random.nextInt(first + 1, KEYS), value()));
    Op[] puts =
        changes.stream()
            .map(change -> putOf(change.key(), change.value().orElseThrow()))
            .toArray(Op[]::new);
    var _ =
        recorder.call(
            name,
            new Request.PutAll(changes),
            () -> client.kv().txn(Txn.when().then(puts)),
            KvWorker::txnOutcome);
  }

  private static Completed txnOutcome(TxnResponse response) {
    long revision = response.getHeader().getRevision();
    return response.getSucceeded() ? Completed.write(revision) : Completed.unchanged(revision);
  }

  void delete(String key) {
    var _ =
        recorder.call(
            name,
            new Request.Delete(key),
            () -> client.kv().delete(Delete.of(key)),
            KvWorker::deleteOutcome);
  }

  static Completed deleteOutcome(DeleteRangeResponse response) {
    long revision = response.getHeader().getRevision();
    return response.getDeleted() > 0 ? Completed.write(revision) : Completed.unchanged(revision);
  }

  void read(Request.Range range) {
    read(recorder, name, client, range)
        .getKvsList()
        .forEach(kv -> lastSeen.put(ChangeArchive.text(kv.getKey()), kv.getModRevision()));
  }

  /// Reads a key at an earlier revision, which may have been compacted.
  private void readHistorical(String key) {
    long latest = lastSeen.values().stream().mapToLong(Long::longValue).max().orElse(0);
    long revision = latest - random.nextInt(MAX_REVISIONS_BACK);
    if (revision < 1) {
      return;
    }
    Get get = Get.of(key).revision(revision);
    var _ =
        recorder.call(
            name,
            new Request.HistoricalRange(key, key + "\0", revision),
            () -> client.kv().get(get),
            KvWorker::readOutcome);
  }

  /// Reads all workers' keys and records the response in the history.
  static RangeResponse readAll(
      Recorder recorder, String name, RpcClient client, boolean isSerializable) {
    return read(recorder, name, client, allKeys(isSerializable));
  }

  private static RangeResponse read(
      Recorder recorder, String name, RpcClient client, Request.Range range) {
    Get linearizable = Get.of(RequestRange.between(bytes(range.from()), bytes(range.to())));
    Get get = range.isSerializable() ? linearizable.serializable() : linearizable;
    return recorder
        .call(name, range, () -> client.kv().get(get), KvWorker::readOutcome)
        .orElse(RangeResponse.getDefaultInstance());
  }

  private static Completed readOutcome(RangeResponse response) {
    return new Completed(
        response.getHeader().getRevision(),
        false,
        response.getKvsList().stream().map(KvWorker::toObserved).toList());
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static ObservedKeyValue toObserved(KeyValue kv) {
    return new ObservedKeyValue(
        ChangeArchive.text(kv.getKey()),
        Values.labelOf(kv.getValue()),
        kv.getCreateRevision(),
        kv.getModRevision(),
        kv.getVersion());
  }
}
