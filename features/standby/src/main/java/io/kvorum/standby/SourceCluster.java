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

/// Makes blocking calls to the standby's source, using only etcd's API. A call throws
/// [RpcException] if it fails. It waits through the [StepProposer], so it is also canceled when the
/// session is over.
record SourceCluster(RpcClient client, StepProposer steps) implements AutoCloseable {
  /// The timeout of an ordinary call. It exceeds the time that the source needs to elect a leader,
  /// because a failed call ends the session, and the next one has to compare all keys again. A much
  /// longer timeout would delay switching away from a member that hangs.
  static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(8);

  /// The lowest transfer rate that the timeout for a page of keys allows for. It is about what each
  /// of five members gets when they send a page at once over a shared link of 1 Mbit/s.
  private static final int SLOW_BYTES_PER_SECOND = 20_000;

  /// The number of leases whose TTLs are requested at once. Each lease takes its own call, so with
  /// far fewer, a promotion would wait for many round trips. Far more would flood the source.
  private static final int MAX_CONCURRENT_CALLS = 256;

  /// How long a download may go without receiving data. This is generous, because a Kvorum source
  /// reads its whole store before it sends the first byte.
  private static final Duration SNAPSHOT_IDLE_TIMEOUT = Duration.ofMinutes(10);

  private static final Duration SNAPSHOT_TIMEOUT = Duration.ofDays(1);

  /// A cheap read whose result does not matter, only its header or its error.
  private static final Get PROBE = Get.of("\0").countOnly();

  <T> T call(Future<T> call) {
    try {
      return steps.await(call);
    } catch (ExecutionException e) {
      throw unwrap(e);
    }
  }

  /// Waits for at most [StepProposer#POLL_INTERVAL], and returns whether the call has completed.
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

  /// Returns the header of a linearizable read, which has the source's ID and current revision.
  ResponseHeader readHeader() {
    return call(client.kv().get(PROBE)).getHeader();
  }

  /// Returns the result of a read at a revision, or empty if the source has compacted that.
  Optional<RangeResponse> read(Get get, long revision) {
    return unlessCompacted(client.kv().get(get.revision(revision)));
  }

  /// Like [#read], but with a timeout that grows with the size of the `expected` keys.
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

  /// Returns the oldest revision in `[from, last]` that the source retains, or else `last`. The API
  /// has no call for the compacted revision, so this finds it by binary search.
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
      // A cutover can point the source's address at another cluster, with alarms of its own.
      throw new StallException("--standby-of leads to another cluster");
    }
    return response.getAlarmsList().stream()
        .filter(alarm -> alarm.getAlarm() == AlarmType.CORRUPT)
        .map(AlarmMember::getMemberID)
        .toList();
  }

  /// Returns whether a CORRUPT alarm is really blocking writes. It tries a harmless write, the
  /// revocation of a lease that cannot exist, and looks at the error. The list of alarms is not
  /// enough: in etcd 3.5, raising or clearing a NOSPACE alarm cancels the effect of a CORRUPT
  /// alarm, which is still listed.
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

  /// Returns the IDs of the source's leases, including all that were granted before this call and
  /// still exist. A member lists leases from its local state, which can be stale. A linearizable
  /// read first brings the member up to date, so both calls must reach the same one.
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
              .snapshot(message -> {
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
