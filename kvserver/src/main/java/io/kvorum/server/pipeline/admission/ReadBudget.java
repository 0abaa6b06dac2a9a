package io.kvorum.server.pipeline.admission;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toCollection;
import static java.util.stream.Collectors.toSet;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.common.Invariant;
import io.kvorum.server.pipeline.admission.ConnectionAccount.ClientId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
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

/// Caps the total memory held by large responses across all clients. Ranges and watches have
/// separate budgets.
///
/// A response reserves its full size before it is built, and releases the reservation once it is
/// sent or its call closes. When memory runs out, responses wait in a fair queue weighted by the
/// bytes granted to each client. While any are waiting, the budget preempts clients that have
/// stopped reading or are starving others.
///
/// Thread-safe. [Callback] methods run outside the lock, on the thread that triggered them.
public final class ReadBudget {
  /// The maximum number of over-budget responses that can be streamed concurrently.
  public static final int MAX_STREAMED = 2;

  /// A connection is stalled if it reads less than [#MIN_PROGRESS_BYTES] in this period.
  private static final long STALL_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final long MIN_PROGRESS_BYTES = 256 << 10;

  /// A client can pause for allocation or GC while it assembles a huge response. Unless another
  /// tenant is waiting, the stall timeout grows by one second per this many bytes.
  private static final long STALL_GRACE_BYTES_PER_SECOND = 16 << 20;

  /// A reservation held this long is assumed not to be released soon.
  private static final long SLOW_THRESHOLD_NANOS = TimeUnit.SECONDS.toNanos(1);

  /// How long a client can exceed its share while another is waiting for its first reservation.
  private static final long STARVATION_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(4);

  private final Limits limits;
  private final LongSupplier nanoClock;
  private final Object lock = new Object();

  @GuardedBy("lock")
  private long reservedBytes;

  @GuardedBy("lock")
  private long reservedHeapBytes;

  private final Map<Tenant, Long> tenantBytes = new HashMap<>(); // guarded by `lock`

  @GuardedBy("lock")
  private final FairQueue<Reservation> queue = new FairQueue<>();

  /// The entries of `queue`, oldest first.
  @GuardedBy("lock")
  private final Map<Reservation, FairQueue<Reservation>.Entry> waiting = new LinkedHashMap<>();

  @GuardedBy("lock")
  private final Set<Reservation> activeReservations = new LinkedHashSet<>();

  public ReadBudget(Limits limits, LongSupplier nanoClock) {
    this.limits = limits;
    this.nanoClock = nanoClock;
  }

  /// Budget limits.
  ///
  /// @param budgetBytes the total network buffer memory for large responses
  /// @param tenantBytes a tenant that holds this much waits, even if there is room
  /// @param heapBytes the total heap for responses that must be fully materialized, such as sorted
  ///   ranges
  /// @param maxWaiting the maximum number of queued responses. On overflow, the client with the
  ///   longest backlog has its most recent one rejected
  /// @param maxWait the maximum time in the queue. Only relevant to clients without a deadline,
  ///   because a canceled call is dequeued
  /// @param sendTimeout the base time allowed for sending a response of any size
  /// @param minBytesPerSecond the minimum client read rate, which determines how much time larger
  ///   responses get on top of `sendTimeout`
  public record Limits(
      long budgetBytes,
      long tenantBytes,
      long heapBytes,
      int maxWaiting,
      Duration maxWait,
      Duration sendTimeout,
      long minBytesPerSecond) {
    private static final int MAX_WAITING = 1_024;
    private static final Duration MAX_WAIT = Duration.ofMinutes(5);
    private static final Duration SEND_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration WATCH_SEND_TIMEOUT = Duration.ofSeconds(5);
    private static final long MIN_BYTES_PER_SECOND = 1 << 20;

    public Limits {
      Invariant.check(budgetBytes > 0, "read budget must be positive: %d", budgetBytes);
      Invariant.check(
          minBytesPerSecond > 0, "minimum read rate must be positive: %d", minBytesPerSecond);
    }

    /// Returns the default limits for a budget of this size, with a heap limit of a quarter of the
    /// maximum heap.
    public static Limits ofBytes(long budgetBytes) {
      long heapBytes = Runtime.getRuntime().maxMemory() / 4;
      return new Limits(
          budgetBytes,
          budgetBytes,
          heapBytes,
          MAX_WAITING,
          MAX_WAIT,
          SEND_TIMEOUT,
          MIN_BYTES_PER_SECOND);
    }

    /// Returns the limits for watches, which are never rejected: each call has at most one queue
    /// entry, and its events stay in the store while it waits. Larger responses get no extra time.
    public static Limits forWatches(long budgetBytes) {
      Duration noTimeout = Duration.ofNanos(Long.MAX_VALUE);
      return new Limits(
          budgetBytes,
          Math.ceilDiv(budgetBytes, 2),
          0,
          Integer.MAX_VALUE,
          noTimeout,
          WATCH_SEND_TIMEOUT,
          Long.MAX_VALUE);
    }

    long maxHoldNanos(long bytes) {
      return sendTimeout.plusSeconds(bytes / minBytesPerSecond).toNanos();
    }
  }

  /// The memory that a response requires.
  ///
  /// @param bytes its encoded size
  /// @param heapBytes the heap needed to build it, or zero if it is encoded in chunks directly from
  ///   the store
  public record Size(long bytes, long heapBytes) {
    public static final Size ZERO = new Size(0, 0);

    public Size plus(Size other) {
      return new Size(bytes + other.bytes, heapBytes + other.heapBytes);
    }
  }

  /// The reason a reservation was rejected.
  public sealed interface RejectionCause {
    /// The response exceeds the total limit.
    record TooLarge(long bytes, long limitBytes) implements RejectionCause {}

    /// The queue is full, or the response timed out in it.
    record Overloaded() implements RejectionCause {}
  }

  /// Notified when a reservation is granted, rejected or preempted. Callbacks must not block.
  public interface Callback {
    void onGranted(Reservation reservation);

    void onRejected(RejectionCause rejectionCause);

    /// Called when the memory has been held too long, and repeatedly until it is released.
    void onPreempted();
  }

  /// Returns whether a response exceeds the budget but can be streamed as it is built.
  public boolean isStreamed(Size size) {
    return size.heapBytes() == 0 && size.bytes() > limits.budgetBytes();
  }

  /// Requests memory for a response to `call`. The callback may run before this method returns. The
  /// reservation must always be released, even if it is rejected.
  ///
  /// A [streamed][#isStreamed] response needs little memory but occupies a thread while the client
  /// reads. Its reservation is sized so that at most [#MAX_STREAMED] run concurrently.
  public Reservation reserve(CallAccount call, Size size, Callback callback) {
    Invariant.check(size.bytes() > 0, "reservation size must be positive: %d", size.bytes());
    long bytes = isStreamed(size) ? limits.budgetBytes() / MAX_STREAMED : size.bytes();
    Reservation reservation = new Reservation(call, size, bytes, callback);
    if (bytes > limits.budgetBytes()) {
      callback.onRejected(new RejectionCause.TooLarge(bytes, limits.budgetBytes()));
    } else if (size.heapBytes() > limits.heapBytes()) {
      callback.onRejected(new RejectionCause.TooLarge(size.heapBytes(), limits.heapBytes()));
    } else {
      enqueue(reservation);
    }
    return reservation;
  }

  private void enqueue(Reservation reservation) {
    List<Reservation> granted;
    List<Reservation> overflow = List.of();
    synchronized (lock) {
      waiting.put(reservation, queue.add(reservation.client, reservation));
      granted = grantWaiting();
      if (waiting.size() > limits.maxWaiting()) {
        overflow = List.of(queue.peekTailOfLongestQueue().item());
        overflow.forEach(this::dequeue);
      }
    }
    notifyCallbacks(granted, overflow);
  }

  /// Rejects responses that have timed out in the queue and preempts reservations that must be
  /// released. Called a few times per second.
  public void tick() {
    long now = nanoClock.getAsLong();
    List<Reservation> timedOut;
    List<Reservation> granted;
    Set<Reservation> toPreempt = new LinkedHashSet<>();
    synchronized (lock) {
      timedOut =
          waiting.keySet().stream()
              .takeWhile(oldest -> now - oldest.startNanos >= limits.maxWait().toNanos())
              .toList();
      timedOut.forEach(this::dequeue);
      granted = grantWaiting();
      granted.addAll(backfill(now));
      Set<Tenant> waitingTenants =
          waiting.keySet().stream().map(each -> each.client.tenant()).collect(toSet());
      for (Reservation reservation : activeReservations) {
        if (reservation.isStalledAndBlocking(waitingTenants, now)
            || now - reservation.startNanos >= limits.maxHoldNanos(reservation.size.bytes())) {
          toPreempt.add(reservation);
        }
      }
      selectVictim(now).ifPresent(toPreempt::add);
      if (!waiting.isEmpty() && head().isEmpty()) { // each tenant waits only for itself
        toPreempt.removeIf(each -> !waitingTenants.contains(each.client.tenant()));
      }
    }
    notifyCallbacks(granted, timedOut);
    toPreempt.forEach(reservation -> reservation.callback.onPreempted());
  }

  /// Lets responses that fit bypass a queue head that is blocked by slow consumers. This does not
  /// delay the head, which has to wait for those consumers anyway.
  @GuardedBy("lock")
  private List<Reservation> backfill(long now) {
    long slowBytes =
        activeReservations.stream()
            .filter(each -> now - each.startNanos >= SLOW_THRESHOLD_NANOS)
            .mapToLong(each -> each.bytes)
            .sum();
    if (head().filter(entry -> entry.item().bytes > limits.budgetBytes() - slowBytes).isEmpty()) {
      return List.of();
    }
    Set<Long> holders = connectionsWithReservations();
    List<Reservation> granted = new ArrayList<>();
    for (Reservation next : List.copyOf(waiting.keySet())) {
      if (fits(next)
          && isBelowLimit(next.client.tenant())
          && holders.add(next.client.connectionId())) {
        dequeue(next);
        grant(next);
        granted.add(next);
      }
    }
    return List.copyOf(granted);
  }

  /// Selects a reservation to preempt if a client with no reservation is being starved: the oldest
  /// one of a client that holds several, or more than half of the budget. Reservations are grouped
  /// by tenant, except within the starved client's tenant, where they are grouped by connection.
  @GuardedBy("lock")
  private Optional<Reservation> selectVictim(long now) {
    Set<Long> holders = connectionsWithReservations();
    Optional<Tenant> starvedTenant =
        waiting.keySet().stream()
            .takeWhile(oldest -> now - oldest.startNanos >= STARVATION_TIMEOUT_NANOS)
            .filter(each -> !holders.contains(each.client.connectionId()))
            .findFirst()
            .map(each -> each.client.tenant());
    if (starvedTenant.isEmpty()) {
      return Optional.empty();
    }
    Function<Reservation, String> owner =
        each ->
            each.client.tenant().equals(starvedTenant.get())
                ? "connection " + each.client.connectionId()
                : each.client.tenantName();
    return activeReservations.stream().collect(groupingBy(owner)).values().stream()
        .filter(group -> group.size() > 1 || group.getFirst().bytes > limits.budgetBytes() / 2)
        .max(Comparator.comparingLong(group -> group.stream().mapToLong(each -> each.bytes).sum()))
        .map(List::getFirst)
        .filter(oldest -> now - oldest.startNanos >= STARVATION_TIMEOUT_NANOS);
  }

  @GuardedBy("lock")
  private Set<Long> connectionsWithReservations() {
    return activeReservations.stream()
        .map(each -> each.client.connectionId())
        .collect(toCollection(HashSet::new));
  }

  /// Returns the bytes reserved for responses that are being built or sent.
  public long reservedBytes() {
    synchronized (lock) {
      return reservedBytes;
    }
  }

  /// Returns the number of responses waiting for memory.
  public int waitingCount() {
    synchronized (lock) {
      return waiting.size();
    }
  }

  public long budgetBytes() {
    return limits.budgetBytes();
  }

  public long heapLimitBytes() {
    return limits.heapBytes();
  }

  private void dequeue(Reservation reservation) {
    synchronized (lock) {
      Optional.ofNullable(waiting.remove(reservation)).ifPresent(queue::remove);
    }
  }

  /// Grants in fair order until a response does not fit. Smaller responses cannot bypass it,
  /// because they could starve it.
  @GuardedBy("lock")
  private List<Reservation> grantWaiting() {
    List<Reservation> granted = new ArrayList<>();
    for (var head = head(); head.isPresent() && fits(head.get().item()); head = head()) {
      FairQueue<Reservation>.Entry entry = queue.take(head.get());
      Reservation next = entry.item();
      queue.complete(entry, next.size.bytes());
      waiting.remove(next);
      grant(next);
      granted.add(next);
    }
    return granted;
  }

  @GuardedBy("lock")
  private Optional<FairQueue<Reservation>.Entry> head() {
    return queue.peek(this::isBelowLimit);
  }

  private boolean isBelowLimit(Object tenant) {
    return tenantBytes.getOrDefault(tenant, 0L) < limits.tenantBytes();
  }

  @GuardedBy("lock")
  private void grant(Reservation next) {
    activeReservations.add(next);
    updateUsage(next, 1);
    next.startNanos = nanoClock.getAsLong();
    next.recordProgress(next.startNanos);
  }

  @GuardedBy("lock")
  private boolean fits(Reservation next) {
    return next.bytes <= limits.budgetBytes() - reservedBytes
        && next.size.heapBytes() <= limits.heapBytes() - reservedHeapBytes;
  }

  @GuardedBy("lock")
  private void updateUsage(Reservation reservation, int sign) {
    reservedBytes += sign * reservation.bytes;
    tenantBytes.merge(reservation.client.tenant(), sign * reservation.bytes, Long::sum);
    tenantBytes.remove(reservation.client.tenant(), 0L);
    reservedHeapBytes += sign * reservation.size.heapBytes();
    reservation.connection.addReservedBytes(sign * reservation.bytes);
  }

  private static void notifyCallbacks(List<Reservation> granted, List<Reservation> rejected) {
    rejected.forEach(
        reservation -> reservation.callback.onRejected(new RejectionCause.Overloaded()));
    granted.forEach(reservation -> reservation.callback.onGranted(reservation));
  }

  /// A pending or granted reservation for one response. Its state is guarded by `lock`.
  public final class Reservation {
    private final ClientId client;
    private final ConnectionAccount connection;
    private final Size size;
    private final long bytes;
    private final Callback callback;
    private long startNanos = nanoClock.getAsLong(); // when it was queued or granted
    private long lastProgressNanos;
    private long freedBytesAtLastProgress;

    private Reservation(CallAccount call, Size size, long bytes, Callback callback) {
      this.client = call.client();
      this.connection = call.connection();
      this.size = size;
      this.bytes = bytes;
      this.callback = callback;
    }

    /// A connection with almost nothing buffered is waiting for the server, not stalled.
    private boolean isStalledAndBlocking(Set<Tenant> waitingTenants, long now) {
      if (connection.bufferBytes() < MIN_PROGRESS_BYTES
          || connection.freedBufferBytes() - freedBytesAtLastProgress >= MIN_PROGRESS_BYTES) {
        recordProgress(now);
      }
      long extraSeconds =
          waitingTenants.equals(Set.of(client.tenant())) ? bytes / STALL_GRACE_BYTES_PER_SECOND : 0;
      return !waitingTenants.isEmpty()
          && now - lastProgressNanos
              >= STALL_TIMEOUT_NANOS + TimeUnit.SECONDS.toNanos(extraSeconds);
    }

    private void recordProgress(long now) {
      lastProgressNanos = now;
      freedBytesAtLastProgress = connection.freedBufferBytes();
    }

    /// Releases the memory, or cancels the request if it is still queued. Idempotent.
    public void release() {
      List<Reservation> granted;
      synchronized (lock) {
        if (activeReservations.remove(this)) {
          updateUsage(this, -1);
        } else {
          dequeue(this);
        }
        granted = grantWaiting();
      }
      notifyCallbacks(granted, List.of());
    }
  }
}
