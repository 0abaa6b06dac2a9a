package io.kvorum.standby;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.Objects.requireNonNull;

import io.grpc.Status;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.common.DiskBudget;
import io.kvorum.common.FileOperations;
import io.kvorum.common.PrivateFiles;
import io.kvorum.mvcc.checkpoint.IncrementalSync;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmResponse;
import io.kvorum.proto.etcd.AlarmType;
import io.kvorum.proto.etcd.LeaseLeasesResponse;
import io.kvorum.proto.etcd.LeaseStatus;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.SnapshotResponse;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.replica.proto.storage.StandbyRecord;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Blocking calls to the standby's source. They throw [RpcException] if they fail.
record SourceCluster(RpcClient client, StepProposer steps) implements AutoCloseable {
  /// Exceeds the time that a cluster needs to elect a leader.
  static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(8);

  /// What each of five members can send over a link of 1 Mbit/s that they share.
  private static final int SLOW_BYTES_PER_SECOND = 20_000;

  private static final int MAX_CONCURRENT_CALLS = 256;

  /// A Kvorum source reads its whole store before it sends the first byte.
  private static final Duration SNAPSHOT_IDLE_TIMEOUT = Duration.ofMinutes(10);

  private static final Duration SNAPSHOT_TIMEOUT = Duration.ofDays(1);
  private static final Get PROBE = Get.of("\0").countOnly();

  <T> T call(Future<T> call) {
    try {
      return steps.await(call);
    } catch (ExecutionException e) {
      throw unwrap(e);
    }
  }

  /// Waits for a moment, and returns whether the call has completed.
  boolean awaitBriefly(Future<?> call) {
    try {
      return steps.poll(call).isPresent();
    } catch (ExecutionException e) {
      throw unwrap(e);
    }
  }

  private static RuntimeException unwrap(ExecutionException failure) {
    return failure.getCause() instanceof RuntimeException cause
        ? cause
        : new IllegalStateException(failure);
  }

  /// Returns the header of a linearizable read.
  ResponseHeader readHeader() {
    return call(client.kv().get(PROBE)).getHeader();
  }

  /// Returns the result of a read at a revision, or empty if the source has compacted that.
  Optional<RangeResponse> read(Get get, long revision) {
    return unlessCompacted(client.kv().get(get.revision(revision)));
  }

  /// Like [#read], for a page that should consist of `expected`.
  Optional<RangeResponse> readPage(Get page, long revision, List<KeyValue> expected) {
    return unlessCompacted(requestPage(client, page.revision(revision), expected));
  }

  /// Starts to read a page from any of the source's members, with enough time for a slow link.
  static CompletableFuture<RangeResponse> requestPage(
      RpcClient member, Get page, List<KeyValue> expected) {
    long bytes = expected.stream().mapToLong(KeyValue::getSerializedSize).sum();
    return member
        .kv()
        .withTimeout(REQUEST_TIMEOUT.plusSeconds(bytes / SLOW_BYTES_PER_SECOND))
        .get(page);
  }

  private Optional<RangeResponse> unlessCompacted(Future<RangeResponse> read) {
    try {
      return Optional.of(call(read));
    } catch (RpcException e) {
      if (isCompacted(e)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /// Returns whether a read has failed because the source has compacted its revision.
  static boolean isCompacted(@Nullable Throwable failure) {
    return failure != null
        && String.valueOf(failure.getMessage()).endsWith("required revision has been compacted");
  }

  boolean retains(long revision) {
    return read(PROBE, revision).isPresent();
  }

  /// Returns the oldest revision in `[from, last]` that the source retains, or else `last`.
  long oldestRevision(long from, long last) {
    if (retains(from)) {
      return from;
    }
    long low = from + 1;
    long high = last;
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (retains(middle)) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return high;
  }

  /// Returns the member IDs of the active CORRUPT alarms.
  List<Long> corruptAlarms() {
    AlarmResponse response = call(client.maintenance().alarms());
    StandbyRecord record = steps.record();
    if (record.hasSnapshot()
        && response.getHeader().getClusterId() != record.getSnapshot().getClusterId()) {
      throw new StallException("--standby-of leads to another cluster"); // as a cutover can make it
    }
    return response.getAlarmsList().stream()
        .filter(alarm -> alarm.getAlarm() == AlarmType.CORRUPT)
        .map(AlarmMember::getMemberID)
        .toList();
  }

  /// Returns whether a CORRUPT alarm is in effect, by revoking a lease that cannot exist. etcd 3.5
  /// still lists the alarm after a change to NOSPACE has overridden it.
  boolean rejectsWrites() {
    try {
      var unused = call(client.lease().revoke(0));
      return false;
    } catch (RpcException e) {
      if (String.valueOf(e.getMessage()).endsWith("corrupt cluster")) {
        return true;
      } else if (String.valueOf(e.getMessage()).endsWith("requested lease not found")) {
        return false;
      }
      throw e;
    }
  }

  /// Returns whether the source is itself a standby. It makes a call that only a standby rejects,
  /// because a proxy may not forward Kvorum's own services.
  boolean isStandby() {
    try {
      var unused = call(client.lease().timeToLive(0));
      return false;
    } catch (RpcException e) {
      if (e.code() == Status.Code.FAILED_PRECONDITION) {
        return true;
      }
      throw e;
    }
  }

  /// Returns the IDs of all leases that were granted before this call and still exist. A member
  /// lists those that it knows, so it must be the one that has just served a linearizable read.
  Set<Long> leaseIds() {
    long member = readHeader().getMemberId();
    LeaseLeasesResponse response = call(client.lease().list());
    if (response.getHeader().getMemberId() != member) {
      throw new StallException("consecutive calls have reached different members of the source");
    }
    return response.getLeasesList().stream()
        .map(LeaseStatus::getID)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /// Returns the granted TTL of each lease in seconds, which is 0 if it has been revoked.
  Map<Long, Long> leaseTtls(List<Long> ids) {
    Map<Long, Long> ttls = new TreeMap<>();
    for (int from = 0; from < ids.size(); from += MAX_CONCURRENT_CALLS) {
      List<Long> batch = ids.subList(from, Math.min(ids.size(), from + MAX_CONCURRENT_CALLS));
      var calls = batch.stream().map(client.lease()::timeToLive).toList();
      for (int i = 0; i < batch.size(); i++) {
        ttls.put(batch.get(i), call(calls.get(i)).getGrantedTTL());
      }
    }
    return ttls;
  }

  /// Saves a snapshot in `file`, which must not exist.
  void download(Path file) throws IOException {
    try (FileChannel channel = PrivateFiles.open(file, CREATE_NEW, WRITE)) {
      OutputStream out = IncrementalSync.newOutputStream(channel);
      Path directory = requireNonNull(file.getParent());
      AtomicLong idleNanos = new AtomicLong();
      Future<SnapshotResponse> done =
          client
              .maintenance()
              .withTimeout(SNAPSHOT_TIMEOUT)
              .snapshot(
                  message -> {
                    idleNanos.set(0);
                    append(message, out, directory);
                  });
      while (steps.poll(done).isEmpty()) {
        if (idleNanos.addAndGet(StepProposer.POLL_INTERVAL.toNanos())
            > SNAPSHOT_IDLE_TIMEOUT.toNanos()) {
          done.cancel(false);
          throw new StallException("the source has stopped sending its snapshot");
        }
      }
      out.flush();
    } catch (ExecutionException e) {
      throw unwrap(e);
    }
  }

  private static void append(SnapshotResponse message, OutputStream out, Path directory) {
    try {
      long requiredBytes = message.getRemainingBytes() + DiskBudget.BACKUP_RESERVE_BYTES;
      if (FileOperations.usableBytes(directory) < requiredBytes) {
        throw new IOException(
            "the source's snapshot needs %d more bytes of disk space".formatted(requiredBytes));
      }
      message.getBlob().writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
