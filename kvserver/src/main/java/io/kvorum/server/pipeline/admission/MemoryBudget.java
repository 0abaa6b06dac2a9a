package io.kvorum.server.pipeline.admission;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.kvorum.common.Invariant;
import io.kvorum.server.pipeline.admission.ConnectionAccount.ClientId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Bounds the memory of large messages that are in transit (decision 13). Requests, range
/// responses, and watch responses each have a budget of their own.
///
/// A message holds its memory for as long as the client takes to send or read it, and a slow client
/// cannot be told from a malicious one. So the budget sets no minimum speed. It only keeps any
/// tenant from holding so much that the others cannot proceed:
///
/// * A message that can also be sent in a cheaper way takes only [spare][#spare] memory, and never
///   waits. At most three quarters of the budget are spare.
/// * Any other message [waits][#reserve] in a fair queue. A tenant that already holds half of the
///   budget waits until it has released some. A *huge* message, of more than a quarter, waits
///   beside the queue, which it would block.
/// * A connection that holds little does not wait for the other connections of its tenant, as long
///   as spare memory is left. They may be unrelated clients behind one address.
/// * A message that has waited for [#STARVATION_TIMEOUT] can overtake the queue, or take its memory
///   from a tenant that holds more than twice as much as its own would. Clients with equal demands
///   therefore do not preempt each other.
/// * As a last resort, it takes memory that has been held for [#MAX_HOLD_TIME]. The oldest holders
///   of half of the budget are exempt, so that some messages finish even on the slowest link.
///
/// For example, with 32 MiB, one tenant that stops reading holds 16 MiB, and the others do not
/// notice. If a second one takes the rest, a third waits five seconds for 1 MiB, and then one of
/// their streams is ended.
///
/// Thread-safe. Callbacks run outside the lock, on the thread that triggered them, and must not
/// block.
public final class MemoryBudget {
  /// Long enough for a burst to drain on an ordinary network, and short enough for a client to
  /// still be waiting for its response.
  static final Duration STARVATION_TIMEOUT = Duration.ofSeconds(5);

  /// Keeps the queue moving when many tenants hold one message each. A much shorter time would make
  /// honest clients on a narrow link preempt each other.
  static final Duration MAX_HOLD_TIME = Duration.ofMinutes(1);

  /// Each preemption scans all reservations, so this bounds the time for which a tick has the lock.
  private static final int MAX_PREEMPTIONS_PER_TICK = 8;

  private final Size limit;
  private final LongSupplier nanoClock;
  private final Object lock = new Object();

  // All of these are guarded by `lock`.
  private Size used = Size.ZERO;
  private final Map<Tenant, Size> usedByTenant = new HashMap<>();
  private final Map<Long, Size> usedByConnection = new HashMap<>();
  private final Set<Reservation> granted = new LinkedHashSet<>(); // oldest first
  private final FairQueue<Reservation> queue = new FairQueue<>();
  private final Set<Reservation> waiting = new LinkedHashSet<>(); // includes the huge ones
  private final SequencedSet<Reservation> waitingHuge = new LinkedHashSet<>();

  public MemoryBudget(Size limit, LongSupplier nanoClock) {
    this.limit = limit;
    this.nanoClock = nanoClock;
  }

  /// An amount of memory, in bytes.
  ///
  /// @param bytes network buffers
  /// @param heapBytes objects and arrays on the heap
  public record Size(long bytes, long heapBytes) {
    public static final Size ZERO = new Size(0, 0);

    public static Size ofBuffers(long bytes) {
      return new Size(bytes, 0);
    }

    public static Size ofHeap(long heapBytes) {
      return new Size(0, heapBytes);
    }

    public Size plus(Size other) {
      return new Size(bytes + other.bytes, heapBytes + other.heapBytes);
    }

    /// Returns the difference, with zero in place of a negative amount.
    Size minus(Size other) {
      return new Size(Math.max(0, bytes - other.bytes), Math.max(0, heapBytes - other.heapBytes));
    }

    Size half() {
      return new Size(bytes / 2, heapBytes / 2);
    }

    Size quarter() {
      return half().half();
    }

    public Size atMost(Size other) {
      return new Size(Math.min(bytes, other.bytes), Math.min(heapBytes, other.heapBytes));
    }

    public boolean fitsIn(Size other) {
      return bytes <= other.bytes && heapBytes <= other.heapBytes;
    }

    long total() {
      return bytes + heapBytes;
    }
  }

  public Size limit() {
    return limit;
  }

  /// Returns the memory that is reserved.
  public Size used() {
    synchronized (lock) {
      return used;
    }
  }

  /// Returns the number of messages that are waiting for memory.
  public int waitingCount() {
    synchronized (lock) {
      return waiting.size();
    }
  }

  /// Returns how much a call can take without affecting anyone: half of what is left of the spare
  /// part. Its tenant's own usage counts twice, so one tenant always leaves some for the others.
  public Size spare(CallAccount call) {
    synchronized (lock) {
      return unusedSpare().minus(usedBy(call.client().tenant())).half();
    }
  }

  private Size unusedSpare() {
    return limit.minus(limit.quarter()).minus(used);
  }

  /// Reserves memory at once if it is [#spare].
  ///
  /// @param onPreempted see [#reserve]
  public Optional<Reservation> tryReserveSpare(CallAccount call, Size size, Runnable onPreempted) {
    synchronized (lock) {
      if (!size.fitsIn(spare(call))) {
        return Optional.empty();
      }
      Reservation reservation = new Reservation(call, size, () -> {}, onPreempted);
      reservation.grantedNanos = reservation.startNanos;
      grant(reservation);
      return Optional.of(reservation);
    }
  }

  /// Queues a request for memory, which must not exceed the [#limit]. The caller must release the
  /// reservation, even if it was never granted.
  ///
  /// @param onGranted can run before this method returns
  /// @param onPreempted runs if the memory has been given to another client. It must end the call
  public Reservation reserve(
      CallAccount call, Size size, Runnable onGranted, Runnable onPreempted) {
    Invariant.check(size.fitsIn(limit), "a reservation of %s can never be granted", size);
    Reservation reservation = new Reservation(call, size, onGranted, onPreempted);
    update(
        callbacks -> {
          waiting.add(reservation);
          if (reservation.isHuge()) {
            waitingHuge.add(reservation);
          } else if (projectedConnectionUsage(reservation).fitsIn(unusedSpare())) {
            dequeue(reservation, callbacks);
          } else {
            reservation.entry = queue.add(reservation.client, reservation);
          }
        });
    return reservation;
  }

  /// Serves the messages that are huge or starved, and reports the starved ones that it cannot.
  /// Called a few times per second.
  public void tick() {
    long nowNanos = nanoClock.getAsLong();
    update(
        callbacks -> {
          for (Reservation next : List.copyOf(waiting)) {
            if ((next.isHuge() || next.isStarved(nowNanos)) && canGrant(next)) {
              dequeue(next, callbacks);
            } else if (next.isStarved(nowNanos) && !next.isReported) {
              next.isReported = true;
              ConnectionAccount connection = next.call.connection();
              callbacks.add(() -> connection.recordRefusal(Refusals.Reason.STARVED));
            }
          }
          int preemptions = 0;
          while (preemptions < MAX_PREEMPTIONS_PER_TICK && preempt(nowNanos, callbacks)) {
            preemptions++;
          }
        });
  }

  private interface Change {
    /// Runs with the lock held, and adds the callbacks that are due afterward.
    void apply(List<Runnable> callbacks);
  }

  /// Makes a change, and then grants memory in fair order until a message does not fit. Smaller
  /// ones do not pass that message, because they could starve it.
  private void update(Change change) {
    List<Runnable> callbacks = new ArrayList<>(1);
    synchronized (lock) {
      change.apply(callbacks);
      while (!waitingHuge.isEmpty() && canGrant(waitingHuge.getFirst())) {
        dequeue(waitingHuge.getFirst(), callbacks);
      }
      for (var head = queue.peek(this::holdsAtMostHalf);
          head.isPresent() && canGrant(head.get().item());
          head = queue.peek(this::holdsAtMostHalf)) {
        dequeue(head.get().item(), callbacks);
      }
    }
    callbacks.forEach(Runnable::run);
  }

  private boolean canGrant(Reservation next) {
    return isWithinShare(next) && used.plus(next.size).fitsIn(limit);
  }

  /// A message can take its tenant beyond half of the budget, but a huge one only if it is alone.
  private boolean isWithinShare(Reservation next) {
    Size held = usedBy(next.client.tenant());
    return (next.isHuge() && !held.equals(Size.ZERO))
        ? held.plus(next.size).fitsIn(limit.half())
        : holdsAtMostHalf(next.client.tenant());
  }

  private boolean holdsAtMostHalf(Object tenant) {
    return usedBy(tenant).fitsIn(limit.half());
  }

  private Size usedBy(Object tenant) {
    return usedByTenant.getOrDefault(tenant, Size.ZERO);
  }

  /// Returns what the connection of a waiting message would hold with it.
  private Size projectedConnectionUsage(Reservation next) {
    return usedByConnection.getOrDefault(next.connectionId(), Size.ZERO).plus(next.size);
  }

  private void dequeue(Reservation next, List<Runnable> callbacks) {
    waiting.remove(next);
    waitingHuge.remove(next);
    if (next.entry != null) {
      queue.complete(queue.take(next.entry), next.size.total());
    }
    next.grantedNanos = nanoClock.getAsLong();
    grant(next);
    callbacks.add(next.onGranted);
  }

  /// Preempts reservations for the waiting message with the best claim, and grants it their memory.
  /// Returns false if it has no claim. Authenticated clients need not wait to displace anonymous
  /// ones.
  private boolean preempt(long nowNanos, List<Runnable> callbacks) {
    if (waiting.isEmpty()) {
      return false;
    }
    Optional<Reservation> preemptor =
        waiting.stream()
            .filter(it -> it.isStarved(nowNanos) || !it.isAnonymous())
            .min(
                Comparator.comparing(Reservation::isAnonymous)
                    .thenComparing(it -> !it.isStarved(nowNanos))
                    .thenComparingLong(it -> usedBy(it.client.tenant()).total())
                    .thenComparingLong(it -> projectedConnectionUsage(it).total()));
    if (preemptor.isEmpty() || canGrant(preemptor.get())) {
      return false;
    }
    Reservation next = preemptor.get();
    List<Reservation> victims = findVictims(next, nowNanos);
    for (int i = 0; i < victims.size() && !canGrant(next); i++) {
      revoke(victims.get(i));
      callbacks.add(victims.get(i).onPreempted);
    }
    if (canGrant(next)) {
      dequeue(next, callbacks);
    }
    return !victims.isEmpty();
  }

  /// Returns the reservations that `next` may displace, in order. If its own tenant is what holds
  /// it back, the tenant's connections are compared instead of the tenants.
  private List<Reservation> findVictims(Reservation next, long nowNanos) {
    Tenant tenant = next.client.tenant();
    if (!isWithinShare(next)) {
      var siblings =
          group(held(it -> it.client.tenant().equals(tenant)), Reservation::connectionId);
      return next.isStarved(nowNanos)
          ? findExcess(siblings.values(), projectedConnectionUsage(next).total())
          : List.of();
    }
    List<Reservation> anonymous = held(Reservation::isAnonymous);
    if (!next.isAnonymous() && !anonymous.isEmpty()) {
      return anonymous;
    }
    if (!next.isStarved(nowNanos)) {
      return List.of();
    }
    List<Reservation> sameKind = held(it -> it.isAnonymous() == next.isAnonymous());
    long projectedBytes = usedBy(tenant).plus(next.size).total();
    List<Reservation> excess =
        findExcess(group(sameKind, Reservation::tenantName).values(), projectedBytes);
    return excess.isEmpty() ? findOverdue(sameKind, nowNanos) : excess;
  }

  /// Returns the reservations that have exceeded [#MAX_HOLD_TIME] and are not exempt, newest first.
  private List<Reservation> findOverdue(List<Reservation> holders, long nowNanos) {
    List<Reservation> overdue = new ArrayList<>();
    Size older = Size.ZERO;
    for (Reservation holder :
        holders.stream()
            .sorted(Comparator.comparingLong(it -> it.grantedNanos - nowNanos))
            .toList()) {
      older = older.plus(holder.size);
      if (nowNanos - holder.grantedNanos >= MAX_HOLD_TIME.toNanos()
          && !older.fitsIn(limit.half())) {
        overdue.add(holder);
      }
    }
    return overdue.reversed();
  }

  /// Returns the oldest reservations of the heaviest holder, for as long as it has more than twice
  /// `claim`. A single message is left alone unless it is huge, because its client would only ask
  /// for it again.
  private List<Reservation> findExcess(Collection<List<Reservation>> holders, long projectedBytes) {
    List<Reservation> heaviest =
        holders.stream()
            .filter(held -> held.size() > 1 || held.getFirst().isHuge())
            .max(Comparator.comparingLong(MemoryBudget::total))
            .orElse(List.of());
    int count = 0;
    for (long remaining = total(heaviest); remaining > 2 * projectedBytes; count++) {
      remaining -= heaviest.get(count).size.total();
    }
    return heaviest.subList(0, count);
  }

  private List<Reservation> held(Predicate<Reservation> filter) {
    return granted.stream().filter(filter).toList();
  }

  private static <K extends Comparable<K>> Map<K, List<Reservation>> group(
      Collection<Reservation> reservations, Function<Reservation, K> owner) {
    return reservations.stream().collect(groupingBy(owner, TreeMap::new, toList()));
  }

  private static long total(List<Reservation> reservations) {
    return reservations.stream().mapToLong(it -> it.size.total()).sum();
  }

  private void grant(Reservation reservation) {
    granted.add(reservation);
    used = used.plus(reservation.size);
    usedByTenant.merge(reservation.client.tenant(), reservation.size, Size::plus);
    usedByConnection.merge(reservation.connectionId(), reservation.size, Size::plus);
    reservation.call.connection().addReservedBytes(reservation.size.bytes());
    reservation.call.pin();
  }

  /// Returns false if the reservation had no memory.
  private boolean revoke(Reservation reservation) {
    if (!granted.remove(reservation)) {
      return false;
    }
    used = used.minus(reservation.size);
    subtract(usedByTenant, reservation.client.tenant(), reservation.size);
    subtract(usedByConnection, reservation.connectionId(), reservation.size);
    reservation.call.connection().addReservedBytes(-reservation.size.bytes());
    reservation.call.unpin();
    return true;
  }

  private static <K> void subtract(Map<K, Size> usage, K holder, Size size) {
    usage.computeIfPresent(holder, (key, held) -> held.minus(size));
    usage.remove(holder, Size.ZERO);
  }

  /// The memory for one message, or its place in the queue. Its state is guarded by the lock.
  public final class Reservation {
    private final Runnable onGranted;
    private final long startNanos = nanoClock.getAsLong();
    private CallAccount call;
    private ClientId client;
    private Size size;
    private Runnable onPreempted;
    private FairQueue<Reservation>.@Nullable Entry entry; // null if it was never in the queue
    private long grantedNanos;
    private boolean isReported; // as starved

    private Reservation(CallAccount call, Size size, Runnable onGranted, Runnable onPreempted) {
      this.call = call;
      this.client = call.client();
      this.size = size;
      this.onGranted = onGranted;
      this.onPreempted = onPreempted;
    }

    private boolean isStarved(long nowNanos) {
      return nowNanos - startNanos >= STARVATION_TIMEOUT.toNanos();
    }

    private boolean isHuge() {
      return !size.fitsIn(limit.quarter());
    }

    private boolean isAnonymous() {
      return client.tenant() instanceof Tenant.Anonymous;
    }

    private String tenantName() {
      return client.tenantName();
    }

    private long connectionId() {
      return client.connectionId();
    }

    /// Releases the granted memory that exceeds `needed`.
    public void shrinkTo(Size needed) {
      update(
          callbacks -> {
            if (revoke(this)) {
              size = size.atMost(needed);
              grant(this);
            }
          });
    }

    /// Makes another call hold the granted memory. Returns false if it has been preempted. Runs no
    /// callbacks, so the caller may hold a lock.
    public boolean transferTo(CallAccount holder, Runnable onHolderPreempted) {
      synchronized (lock) {
        if (!revoke(this)) {
          return false;
        }
        call = holder;
        client = holder.client();
        onPreempted = onHolderPreempted;
        grant(this);
        return true;
      }
    }

    /// Releases the memory, or leaves the queue. Idempotent.
    public void release() {
      update(
          callbacks -> {
            waitingHuge.remove(this);
            if (!revoke(this) && waiting.remove(this) && entry != null) {
              queue.remove(entry);
            }
          });
    }
  }
}
