package io.kvorum.client;

import com.google.protobuf.ByteString;
import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.core.Delete;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.Guard;
import io.kvorum.client.core.Put;
import io.kvorum.client.core.RequestRange;
import io.kvorum.proto.etcd.Compare.CompareResult;
import io.kvorum.proto.etcd.RangeResponse;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// One attempt of a transaction. It reads from the revision of its first read, buffers its writes,
/// and commits them in one request if no key that it read has been modified since.
final class OptimisticTransaction<K, V> implements Transaction<K, V> {
  private static final long INITIAL_BACKOFF_MILLIS = 2;
  private static final long MAX_BACKOFF_MILLIS = 100;

  private final StoreReader<K, V> reader;
  private final Keyspace<K, V> keyspace;
  private final Map<ByteString, RangeResponse> reads = new LinkedHashMap<>();

  /// The last [Put] or [Delete] of each key, because a request must not write a key twice.
  private final Map<ByteString, Operation> writes = new LinkedHashMap<>();

  private long revision; // 0, which reads the current revision, until the first read
  private boolean compacted;
  private boolean ended;

  private OptimisticTransaction(StoreReader<K, V> reader) {
    this.reader = reader;
    this.keyspace = reader.keyspace();
  }

  /// Runs attempts of `function` until one commits. Only a conflict or a compaction leads to
  /// another attempt, because only then is the previous one known to have had no effect.
  ///
  /// @param timeout when to stop starting attempts. It does not cut the last commit short, which
  ///   would turn a conflict into an unknown outcome
  static <K, V, R extends @Nullable Object> R run(
      StoreReader<K, V> reader,
      StoreWriter<K, V> writer,
      Duration timeout,
      Function<Transaction<K, V>, R> function) {
    reader.runtime().checkOpen();
    Deadline deadline = Deadline.after(timeout);
    long backoffMillis = INITIAL_BACKOFF_MILLIS;
    while (true) {
      OptimisticTransaction<K, V> attempt = new OptimisticTransaction<>(reader);
      try {
        R result = function.apply(attempt);
        if (attempt.commit(writer)) {
          return result;
        }
      } catch (RuntimeException e) {
        if (!attempt.compacted) { // otherwise, e is the failed read or a consequence of it
          throw e;
        }
      } finally {
        attempt.ended = true;
      }
      backOff(backoffMillis, deadline);
      backoffMillis = Math.min(2 * backoffMillis, MAX_BACKOFF_MILLIS);
    }
  }

  /// Sleeps for a random time, so that contenders stop colliding.
  private static void backOff(long maxMillis, Deadline deadline) {
    long millis = ThreadLocalRandom.current().nextLong(maxMillis + 1);
    if (millis >= deadline.remaining().toMillis()) {
      throw new ClientException(
          Reason.CONFLICT,
          Outcome.NOT_APPLIED,
          "the transaction conflicted with other writes until the timeout",
          null);
    }
    try {
      Thread.sleep(millis);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Failures.interrupted(Outcome.NOT_APPLIED);
    }
  }

  /// Returns false if the attempt must be repeated.
  private boolean commit(StoreWriter<K, V> writer) {
    if (compacted) {
      return false;
    }
    if (writes.isEmpty()) {
      return true; // it is serialized at its first read
    }
    List<Guard> guards =
        reads.entrySet().stream().map(read -> unchanged(read.getKey(), read.getValue())).toList();
    return writer.commit(guards, List.copyOf(writes.values())).execute();
  }

  private static Guard unchanged(ByteString key, RangeResponse read) {
    long modRevision = read.getKvsCount() == 0 ? 0 : read.getKvs(0).getModRevision();
    return Guard.modRevision(RequestRange.key(key), CompareResult.EQUAL, modRevision);
  }

  @Override
  public @Nullable V update(K key, UnaryOperator<@Nullable V> function) {
    Optional<V> current = get(key);
    V updated = function.apply(current.orElse(null));
    if (updated == null) {
      current.ifPresent(value -> delete(key));
    } else if (current.isEmpty()) {
      put(key, updated);
    } else {
      ByteString storedKey = encodeKey(key);
      ByteString value = keyspace.encodeValue(updated);
      Operation earlier = writes.get(storedKey);
      if (earlier != null && earlier.op() instanceof Put put) {
        Put changed = new Put(put.request().toBuilder().setValue(value).build());
        writes.put(storedKey, new Operation(changed, earlier.ttl()));
      } else if (!value.equals(reads.computeIfAbsent(storedKey, this::read).getKvs(0).getValue())) {
        writes.put(storedKey, Operation.of(Put.of(storedKey, value).keepLease()));
      }
    }
    return updated;
  }

  @Override
  public Optional<V> get(K key) {
    ByteString storedKey = encodeKey(key);
    Operation write = writes.get(storedKey);
    if (write != null) {
      return write.op() instanceof Put put
          ? Optional.of(keyspace.decodeValue(storedKey, put.request().getValue()))
          : Optional.empty();
    }
    return reads.computeIfAbsent(storedKey, this::read).getKvsList().stream()
        .findFirst()
        .map(stored -> keyspace.decodeValue(storedKey, stored.getValue()));
  }

  private RangeResponse read(ByteString key) {
    try {
      RangeResponse response = reader.read(Get.of(RequestRange.key(key)).revision(revision));
      if (revision == 0) {
        revision = response.getHeader().getRevision();
      }
      return response;
    } catch (ClientException e) {
      compacted |= e.reason() == Reason.COMPACTED;
      throw e;
    }
  }

  @Override
  public void put(K key, V value) {
    write(key, value, Operation::of);
  }

  @Override
  public void put(K key, V value, Lease lease) {
    write(key, value, put -> Operation.of(put.lease(lease.id())));
  }

  @Override
  public void put(K key, V value, Duration ttl) {
    write(key, value, put -> Operation.expiring(put, ttl));
  }

  private void write(K key, V value, Function<Put, Operation> options) {
    ByteString storedKey = encodeKey(key);
    writes.put(storedKey, options.apply(Put.of(storedKey, keyspace.encodeValue(value))));
  }

  @Override
  public void delete(K key) {
    ByteString storedKey = encodeKey(key);
    writes.put(storedKey, Operation.of(Delete.of(RequestRange.key(storedKey))));
  }

  private ByteString encodeKey(K key) {
    if (ended) {
      throw new IllegalStateException("the transaction has ended");
    }
    return keyspace.encodeKey(key);
  }
}
