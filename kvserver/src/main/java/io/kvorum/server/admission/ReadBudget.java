package io.kvorum.server.admission;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toCollection;
import static java.util.stream.Collectors.toSet;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.invariant.Invariant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

/// Limits the memory that the large responses to all clients hold at the same time. Ranges have one
/// budget, and watches another.
///
/// A response reserves memory for its whole size before its first byte is built, and releases it
/// when it has been sent or its call has ended. If there is not enough memory, it waits, and
/// clients take turns by the number of bytes that they were granted. While responses are waiting,
/// the budget preempts holders that have stopped reading, and those that crowd out other clients.
///
/// Thread-safe. The methods of a [Holder] are called without the lock, on the thread that caused
/// the change.
public final class ReadBudget {
  /// How many responses that exceed the whole budget can be streamed at the same time.
  public static final int MAX_STREAMED = 2;

  /// A connection has stalled if it reads less than [#MIN_PROGRESS_BYTES] in this time.
  private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final long MIN_PROGRESS_BYTES = 256 << 10;

  /// A client may pause to allocate or collect while it assembles a huge response. Unless another
  /// tenant waits, it gets one more second for each of this many bytes.
  private static final long BYTES_PER_STALL_SECOND = 16 << 20;

  /// A response that has been held this long is not about to finish.
  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// How long a client may hold more than its share while another client waits for its first.
  private static final long CROWDING_NANOS = TimeUnit.SECONDS.toNanos(4);

  private final Limits limits;
  private final LongSupplier nanoClock;
  private final Object lock = new Object();

  @GuardedBy("lock")
  private long reservedBytes;

  @GuardedBy("lock")
  private long reservedHeapBytes;

  @GuardedBy("lock")
  private final FairQueue<Reservation> queue = new FairQueue<>();

  /// The entries of `queue`, the oldest first.
  @GuardedBy("lock")
  private final Map<Reservation, FairQueue<Reservation>.Entry> waiting = new LinkedHashMap<>();

  @GuardedBy("lock")
  private final Set<Reservation> held = new LinkedHashSet<>();

  public ReadBudget(Limits limits, LongSupplier nanoClock) {
    this.limits = limits;
    this.nanoClock = nanoClock;
  }

  /// The limits of the budget.
  ///
  /// @param budgetBytes the network buffers of all large responses together
  /// @param heapBytes the heap of those that must be built in one piece, such as sorted ranges
  /// @param maxWaiting how many responses may wait for memory. Beyond that, the client with the
  ///   most of them loses its newest
  /// @param maxWait how long a response may wait for memory. This matters only for clients without
  ///   a deadline of their own, because a cancelled call leaves the queue
  /// @param holdGrace the time that every response has to be sent, whatever its size
  /// @param minBytesPerSecond the lowest rate at which a client may read. It gives larger responses
  ///   more time in addition to `holdGrace`
  public record Limits(
      long budgetBytes,
      long heapBytes,
      int maxWaiting,
      Duration maxWait,
      Duration holdGrace,
      long minBytesPerSecond) {
    private static final int MAX_WAITING = 1_024;
    private static final Duration MAX_WAIT = Duration.ofMinutes(5);
    private static final Duration HOLD_GRACE = Duration.ofSeconds(30);
    private static final Duration WATCH_HOLD_GRACE = Duration.ofSeconds(5);
    private static final long MIN_BYTES_PER_SECOND = 1 << 20;

    public Limits {
      Invariant.check(budgetBytes > 0, "a read budget of %d bytes", budgetBytes);
      Invariant.check(minBytesPerSecond > 0, "%d bytes per second", minBytesPerSecond);
    }

    /// Returns the usual limits for a budget of this size, with a quarter of the JVM's heap.
    public static Limits ofBytes(long budgetBytes) {
      long heapBytes = Runtime.getRuntime().maxMemory() / 4;
      return new Limits(
          budgetBytes, heapBytes, MAX_WAITING, MAX_WAIT, HOLD_GRACE, MIN_BYTES_PER_SECOND);
    }

    /// Returns the limits for watches, which are never refused. Each call has at most one place in
    /// the queue, and its events stay in the store meanwhile. Larger responses get no extra time.
    public static Limits ofWatches(long budgetBytes) {
      Duration forever = Duration.ofNanos(Long.MAX_VALUE);
      return new Limits(
          budgetBytes, 0, Integer.MAX_VALUE, forever, WATCH_HOLD_GRACE, Long.MAX_VALUE);
    }

    long maxHoldNanos(long bytes) {
      return holdGrace.plusSeconds(bytes / minBytesPerSecond).toNanos();
    }
  }

  /// What a response needs.
  ///
  /// @param bytes its encoded size
  /// @param heapBytes the heap that building it takes. Zero if it is encoded in chunks, straight
  ///   from the store
  public record Size(long bytes, long heapBytes) {
    public static final Size ZERO = new Size(0, 0);

    public Size plus(Size other) {
      return new Size(bytes + other.bytes, heapBytes + other.heapBytes);
    }
  }

  /// Why a response got no memory.
  public sealed interface Refusal {
    /// It needs more than there is in all.
    record NeverFits(long bytes, long limitBytes) implements Refusal {}

    /// Too many responses are waiting, or this one has waited too long.
    record Overloaded() implements Refusal {}
  }

  /// The owner of a reservation. It is told whether the reservation is granted or refused, and
  /// later if it has held the memory for too long. The methods must not block.
  public interface Holder {
    void granted(Reservation reservation);

    void refused(Refusal refusal);

    /// The memory has been held for too long. This is repeated until the holder releases it.
    void overdue();
  }

  /// Whether a response is larger than the budget, and can instead be streamed while it is built.
  public boolean isStreamed(Size size) {
    return size.heapBytes() == 0 && size.bytes() > limits.budgetBytes();
  }

  /// Requests the memory for a response to `call`. The holder may be called before this method
  /// returns. It must release the reservation in any case, even if it is refused.
  ///
  /// A [streamed][#isStreamed] response needs little memory, but it occupies a thread while its
  /// client reads. It reserves so much that no more than [#MAX_STREAMED] run at once.
  public Reservation reserve(CallAccount call, Size size, Holder holder) {
    Invariant.check(size.bytes() > 0, "a reservation of %d bytes", size.bytes());
    long bytes = isStreamed(size) ? limits.budgetBytes() / MAX_STREAMED : size.bytes();
    Reservation reservation = new Reservation(call, size, bytes, holder);
    if (bytes > limits.budgetBytes()) {
      holder.refused(new Refusal.NeverFits(bytes, limits.budgetBytes()));
    } else if (size.heapBytes() > limits.heapBytes()) {
      holder.refused(new Refusal.NeverFits(size.heapBytes(), limits.heapBytes()));
    } else {
      enqueue(reservation);
    }
    return reservation;
  }

  private void enqueue(Reservation reservation) {
    List<Reservation> granted;
    List<Reservation> surplus = List.of();
    synchronized (lock) {
      waiting.put(reservation, queue.add(reservation.client, reservation));
      granted = grantWaiting();
      if (waiting.size() > limits.maxWaiting()) {
        surplus = List.of(queue.lastOfLongestBacklog().item());
        surplus.forEach(this::dequeue);
      }
    }
    notifyHolders(granted, surplus);
  }

  /// Refuses responses that have waited for too long, and notifies the holders that must give their
  /// memory back. Called a few times per second.
  public void tick() {
    long now = nanoClock.getAsLong();
    List<Reservation> late;
    List<Reservation> granted;
    Set<Reservation> overdue = new LinkedHashSet<>();
    synchronized (lock) {
      late =
          waiting.keySet().stream()
              .takeWhile(oldest -> now - oldest.sinceNanos >= limits.maxWait().toNanos())
              .toList();
      late.forEach(this::dequeue);
      granted = grantWaiting();
      granted.addAll(backfill(now));
      Set<Tenant> waiters =
          waiting.keySet().stream().map(each -> each.client.tenant()).collect(toSet());
      for (Reservation reservation : held) {
        if (reservation.blocksByStalling(waiters, now)
            || now - reservation.sinceNanos >= limits.maxHoldNanos(reservation.size.bytes())) {
          overdue.add(reservation);
        }
      }
      crowding(now).ifPresent(overdue::add);
    }
    notifyHolders(granted, late);
    overdue.forEach(reservation -> reservation.holder.overdue());
  }

  /// Lets responses that fit overtake one that is stuck behind slow readers. That does not delay
  /// it, because it has to wait for those in any case.
  @GuardedBy("lock")
  private List<Reservation> backfill(long now) {
    long slowBytes =
        held.stream()
            .filter(each -> now - each.sinceNanos >= SLOW_NANOS)
            .mapToLong(each -> each.bytes)
            .sum();
    if (queue.isEmpty() || queue.peek().item().bytes <= limits.budgetBytes() - slowBytes) {
      return List.of();
    }
    Set<ClientId> holders =
        held.stream().map(each -> each.client).collect(toCollection(HashSet::new));
    List<Reservation> granted = new ArrayList<>();
    for (Reservation next : List.copyOf(waiting.keySet())) {
      if (fits(next) && holders.add(next.client)) {
        dequeue(next);
        grant(next);
        granted.add(next);
      }
    }
    return granted;
  }

  /// If a client that holds nothing has been kept waiting, returns the oldest reservation of one
  /// that holds several, or more than half of the budget. Other tenants count as a whole, and its
  /// own tenant by connection.
  @GuardedBy("lock")
  private Optional<Reservation> crowding(long now) {
    if (waiting.isEmpty()) {
      return Optional.empty();
    }
    Set<ClientId> holders = held.stream().map(each -> each.client).collect(toSet());
    Optional<Tenant> starved =
        waiting.keySet().stream()
            .takeWhile(oldest -> now - oldest.sinceNanos >= CROWDING_NANOS)
            .filter(each -> !holders.contains(each.client))
            .findFirst()
            .map(each -> each.client.tenant());
    if (starved.isEmpty()) {
      return Optional.empty();
    }
    Function<Reservation, Object> owner =
        each -> each.client.tenant().equals(starved.get()) ? each.client : each.client.tenant();
    return held.stream().collect(groupingBy(owner)).values().stream()
        .filter(all -> all.size() > 1 || all.getFirst().bytes > limits.budgetBytes() / 2)
        .max(Comparator.comparingLong(all -> all.stream().mapToLong(each -> each.bytes).sum()))
        .map(List::getFirst)
        .filter(oldest -> now - oldest.sinceNanos >= CROWDING_NANOS);
  }

  /// The memory that is reserved for responses that are being built or sent.
  public long reservedBytes() {
    synchronized (lock) {
      return reservedBytes;
    }
  }

  /// How many responses wait for memory.
  public int waitingCount() {
    synchronized (lock) {
      return waiting.size();
    }
  }

  public long budgetBytes() {
    return limits.budgetBytes();
  }

  private void dequeue(Reservation reservation) {
    synchronized (lock) {
      FairQueue<Reservation>.Entry entry = waiting.remove(reservation);
      if (entry != null) {
        queue.remove(entry);
      }
    }
  }

  /// Grants in fair order until a response does not fit. Smaller ones do not overtake it, because
  /// they could starve it.
  @GuardedBy("lock")
  private List<Reservation> grantWaiting() {
    List<Reservation> granted = new ArrayList<>();
    while (!queue.isEmpty() && fits(queue.peek().item())) {
      FairQueue<Reservation>.Entry entry = queue.take();
      Reservation next = entry.item();
      queue.complete(entry, next.size.bytes());
      waiting.remove(next);
      grant(next);
      granted.add(next);
    }
    return granted;
  }

  @GuardedBy("lock")
  private void grant(Reservation next) {
    held.add(next);
    account(next, 1);
    next.sinceNanos = nanoClock.getAsLong();
    next.recordProgress(next.sinceNanos);
  }

  @GuardedBy("lock")
  private boolean fits(Reservation next) {
    return next.bytes <= limits.budgetBytes() - reservedBytes
        && next.size.heapBytes() <= limits.heapBytes() - reservedHeapBytes;
  }

  @GuardedBy("lock")
  private void account(Reservation reservation, int sign) {
    reservedBytes += sign * reservation.bytes;
    reservedHeapBytes += sign * reservation.size.heapBytes();
    reservation.connection.prepay(sign * reservation.bytes);
  }

  private static void notifyHolders(List<Reservation> granted, List<Reservation> refused) {
    refused.forEach(reservation -> reservation.holder.refused(new Refusal.Overloaded()));
    granted.forEach(reservation -> reservation.holder.granted(reservation));
  }

  /// The memory that one response has reserved or waits for. Its state is guarded by `lock`.
  public final class Reservation {
    private final ClientId client;
    private final ConnectionAccount connection;
    private final Size size;
    private final long bytes;
    private final Holder holder;
    private long sinceNanos = nanoClock.getAsLong(); // when it began to wait, or was granted
    private long progressNanos;
    private long freedBytesAtProgress;

    private Reservation(CallAccount call, Size size, long bytes, Holder holder) {
      this.client = call.client();
      this.connection = call.connection();
      this.size = size;
      this.bytes = bytes;
      this.holder = holder;
    }

    /// A connection with next to nothing to read has not stalled: it is waiting for the server.
    private boolean blocksByStalling(Set<Tenant> waiters, long now) {
      if (connection.bufferBytes() < MIN_PROGRESS_BYTES
          || connection.freedBufferBytes() - freedBytesAtProgress >= MIN_PROGRESS_BYTES) {
        recordProgress(now);
      }
      long extraSeconds =
          waiters.equals(Set.of(client.tenant())) ? bytes / BYTES_PER_STALL_SECOND : 0;
      return !waiters.isEmpty()
          && now - progressNanos >= STALL_NANOS + TimeUnit.SECONDS.toNanos(extraSeconds);
    }

    private void recordProgress(long now) {
      progressNanos = now;
      freedBytesAtProgress = connection.freedBufferBytes();
    }

    /// Releases the memory, or leaves the queue. Further calls do nothing.
    public void release() {
      List<Reservation> granted;
      synchronized (lock) {
        if (held.remove(this)) {
          account(this, -1);
        } else {
          dequeue(this);
        }
        granted = grantWaiting();
      }
      notifyHolders(granted, List.of());
    }
  }
}
