package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.proto.admin.LockQueue;
import io.kvorum.proto.admin.LockQueue.Kind;
import io.kvorum.proto.admin.LocksRequest;
import io.kvorum.proto.admin.LocksResponse;
import io.kvorum.proto.admin.QueueEntry;
import io.kvorum.proto.admin.QueueEntry.State;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Tells who holds one lock, election, or semaphore, and who waits for it (spec/admin.md §3.6).
///
/// Which keys are contenders depends on the kind of the queue, and that depends on all of its keys.
/// The scan therefore reads them twice: first for a [QueueProfile], and then to count the
/// contenders and keep the oldest. A queue that fits in one [chunk][QueueKey.Chunk] takes one step,
/// and so is read at one revision.
final class QueueScan implements StoreScan<LocksResponse> {
  private static final int ENTRY_OVERHEAD_BYTES = 128;
  private static final Comparator<Entry> OLDEST_FIRST =
      Comparator.comparingLong(Entry::createRevision)
          .thenComparing(Entry::key, ByteString.unsignedLexicographicalComparator());

  private enum Role {
    CONTENDER,
    ORPHAN,
    OTHER
  }

  private record Entry(ByteString key, long createRevision, long lease, Role role) {}

  private final LocksRequest request;
  private @Nullable Pass pass; // null until the first step has found the queue

  /// @throws io.grpc.StatusRuntimeException if the request is invalid
  QueueScan(LocksRequest request) {
    StoreScan.checkLimit(request.getKeyLimit());
    this.request = request;
  }

  /// The queue can turn out to have a shorter prefix than the one in the request.
  @Override
  public KeyRange range() {
    return KeyRange.all();
  }

  @Override
  public long retainedBytes() {
    return pass == null ? 0 : pass.retainedBytes();
  }

  @Override
  public Step<LocksResponse> next(View view) {
    if (pass == null) {
      pass = new Pass(resolve(view, request.getQueue()), request.getKeyLimit());
    }
    checkReadable(view, pass.prefix);
    if (!pass.advance(view)) {
      return new Step<>(Optional.empty(), false);
    }
    LocksResponse.Builder response = LocksResponse.newBuilder().setHeader(view.header());
    return new Step<>(Optional.of(response.setQueue(pass.describe(view)).build()), true);
  }

  /// Returns the enclosing semaphore if `prefix` is the name of one of its holders.
  private static ByteString resolve(View view, ByteString prefix) {
    checkReadable(view, prefix);
    return QueueKey.read(view.txn(), KeyRange.prefix(prefix), 1).keys().stream()
        .filter(key -> key.parent().equals(prefix))
        .map(key -> new QueueResolver().queueOf(view, key))
        .findFirst()
        .orElse(prefix);
  }

  /// Any key that the caller cannot see could be the holder.
  private static void checkReadable(View view, ByteString prefix) {
    if (!view.isReadable(KeyRange.prefix(prefix))) {
      throw StoreScan.denied();
    }
  }

  /// The state of reading one queue.
  private static final class Pass {
    private final ByteString prefix;
    private final QueueProfile profile;
    private final Front front;
    private KeyRange remaining;
    private boolean isProfiled;

    private long contenders;
    private long orphans;
    private boolean hasNamedHolders;
    private long firstContenderRevision = Long.MAX_VALUE;
    private @Nullable Entry oldestOther; // null if all keys are contenders or orphans

    Pass(ByteString prefix, int keyLimit) {
      this.prefix = prefix;
      this.profile = new QueueProfile(prefix);
      this.front = new Front(keyLimit);
      this.remaining = KeyRange.prefix(prefix);
    }

    long retainedBytes() {
      return prefix.size()
          + remaining.start().size()
          + front.retainedBytes()
          + (oldestOther == null ? 0 : oldestOther.key().size());
    }

    /// Returns whether all keys have been read twice.
    boolean advance(View view) {
      isProfiled = isProfiled || readChunk(view, profile::add);
      return isProfiled && readChunk(view, this::add);
    }

    /// Returns whether the chunk was the last one, in which case the next is the first again.
    private boolean readChunk(View view, Consumer<QueueKey> visitor) {
      QueueKey.Chunk chunk = QueueKey.read(view.txn(), remaining);
      chunk.keys().forEach(visitor);
      remaining =
          chunk.isLast() ? KeyRange.prefix(prefix) : remaining.after(chunk.keys().getLast().key());
      return chunk.isLast();
    }

    private void add(QueueKey key) {
      boolean isChild = key.parent().equals(prefix);
      boolean hasHolder = key.hasHolderIn(prefix, profile.permits());
      if (hasHolder || (isChild && key.belongsToSession())) {
        contenders++;
        hasNamedHolders |= hasHolder;
        firstContenderRevision = Math.min(firstContenderRevision, key.kv().createRevision());
        front.add(entry(key, Role.CONTENDER));
      } else if (isChild && key.isOrphan()) {
        orphans++;
        front.add(entry(key, Role.ORPHAN));
      } else if (oldestOther == null || key.kv().createRevision() < oldestOther.createRevision()) {
        oldestOther = entry(key, Role.OTHER);
      }
    }

    private static Entry entry(QueueKey key, Role role) {
      return new Entry(key.key(), key.kv().createRevision(), key.kv().lease(), role);
    }

    private Kind kind() {
      if (profile.permits().isPresent()) {
        return hasNamedHolders ? Kind.SEMAPHORE : Kind.SEMAPHORE_OR_ELECTION;
      }
      return profile.hasValues() ? Kind.ELECTION : Kind.LOCK;
    }

    LockQueue describe(View view) {
      long permits = profile.permits().orElse(1);
      LockQueue.Builder queue =
          LockQueue.newBuilder()
              .setPrefix(prefix)
              .setKind(kind())
              .setPermits(permits)
              .setHolders(Math.min(permits, contenders))
              .setWaiters(Math.max(0, contenders - permits))
              .setOmitted(contenders + orphans - front.entries.size());
      NavigableSet<Entry> entries = new TreeSet<>(front.entries);
      if (oldestOther != null && blocksFirstContender(oldestOther)) {
        entries.add(oldestOther);
      }
      long rank = 0;
      for (Entry entry : entries) {
        rank += entry.role() == Role.CONTENDER ? 1 : 0;
        State state =
            switch (entry.role()) {
              case ORPHAN -> State.ORPHAN;
              case OTHER -> State.OTHER;
              case CONTENDER -> contenderState(view, rank, entries.first());
            };
        QueueEntry.Builder info =
            queue
                .addEntriesBuilder()
                .setKey(entry.key())
                .setState(state)
                .setPosition(state == State.WAITING ? rank - permits : 0)
                .setCreateRevision(entry.createRevision())
                .setLease(entry.lease());
        view.txn()
            .versions()
            .chain(entry.key())
            .current()
            .map(RevisionResolver::info)
            .ifPresent(info::setModified);
      }
      return queue.build();
    }

    /// @param rank 1 for the oldest contender
    private State contenderState(View view, long rank, Entry oldest) {
      if (rank > profile.permits().orElse(1)) {
        return State.WAITING;
      } else if (kind() == Kind.SEMAPHORE) {
        return State.HOLDER;
      } else if (rank > 1) {
        return State.HOLDER_IF_SEMAPHORE;
      } else if (blocksFirstContender(oldest)) {
        return State.HOLDER_OR_BLOCKED;
      }
      return contenders == 1 && mayWaitForDurablePermit(view, oldest)
          ? State.HOLDER_OR_WAITER
          : State.HOLDER;
    }

    /// etcd's clients wait for every older key under the name, whereas the Java client waits only
    /// for contenders. Only the Java client has semaphores.
    private boolean blocksFirstContender(Entry entry) {
      return kind() != Kind.SEMAPHORE
          && contenders > 0
          && entry.createRevision() < firstContenderRevision;
    }

    /// Between the release of a durable permit and the moment when the next client detaches its
    /// key, all keys of the semaphore have the form `name/holder/ID` and a lease. That lasts for a
    /// session's TTL if the client has crashed. They then look exactly like the holders of several
    /// semaphores in one directory.
    private boolean mayWaitForDurablePermit(View view, Entry contender) {
      OptionalInt permits = profile.permits();
      ByteString outer = QueueKey.parentOf(prefix);
      if (permits.isEmpty() || outer.isEmpty()) {
        return false;
      } else if (!view.isReadable(KeyRange.prefix(outer))) {
        return true;
      }
      List<QueueKey> keys = QueueKey.read(view.txn(), KeyRange.prefix(outer)).keys();
      return keys.stream().allMatch(key -> key.hasHolderIn(outer, permits))
          && keys.stream()
                  .filter(key -> key.kv().createRevision() < contender.createRevision())
                  .count()
              >= permits.getAsInt();
    }
  }

  /// The oldest entries that fit in a response. They never have a gap, which would shift positions.
  private static final class Front {
    private final int limit;
    private final NavigableSet<Entry> entries = new TreeSet<>(OLDEST_FIRST);
    private long bytes;
    private @Nullable Entry firstOmitted; // null while all entries fit

    /// @param limit 0 for as many as fit
    Front(int limit) {
      this.limit = limit == 0 ? Integer.MAX_VALUE : limit;
    }

    long retainedBytes() {
      return bytes + (firstOmitted == null ? 0 : firstOmitted.key().size());
    }

    void add(Entry entry) {
      if (firstOmitted != null && OLDEST_FIRST.compare(entry, firstOmitted) > 0) {
        return;
      }
      entries.add(entry);
      bytes += entry.key().size() + ENTRY_OVERHEAD_BYTES;
      while (entries.size() > limit || (entries.size() > 1 && bytes > TARGET_RESPONSE_BYTES)) {
        firstOmitted = entries.removeLast();
        bytes -= firstOmitted.key().size() + ENTRY_OVERHEAD_BYTES;
      }
    }
  }
}
