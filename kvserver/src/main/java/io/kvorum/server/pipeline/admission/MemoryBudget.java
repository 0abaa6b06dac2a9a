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
/// **The problem.** A message holds its memory for as long as the client takes to send or read it,
/// so a few clients that stop reading could block all others. A minimum speed would prevent that,
/// but it would also cut off honest clients on a narrow link, which look just the same.
///
/// **The idea.** The budget limits how much a tenant holds, and never how slow it is. There are two
/// ways to get memory:
///
/// * [#tryReserveSpare] succeeds only while memory is plentiful, and never waits. It is for a
///   message that can also be sent with less memory, such as a range that can be streamed from a
///   snapshot. The first three quarters of the budget count as *spare*.
/// * [#reserve] waits in a [FairQueue]. A tenant that holds more than half of the budget waits
///   until it has released some.
///
/// Two kinds of messages bypass that queue. A *huge* one, of more than a quarter of the budget,
/// could block the queue for a long time, so it waits in a separate list until it fits. And a
/// message does not wait at all if it fits into the unused spare memory together with everything
/// that its connection holds. A light connection is thus not held up by the other connections of
/// its tenant, which may be unrelated clients behind one address.
///
/// A message that has waited for [#STARVATION_TIMEOUT] is *starved*. It is granted memory out of
/// order as soon as it fits, and it can *preempt* other reservations, which ends their calls:
///
/// 1. It preempts a tenant that holds more than twice as much as its own tenant would. Clients with
///    equal demands therefore do not preempt each other. If its own tenant's usage is what holds it
///    back, the same rule applies among that tenant's connections.
/// 2. Failing that, it preempts reservations that have been held for [#MAX_HOLD_TIME]. The oldest
///    ones, up to half of the budget, are exempt, so that some messages finish even on the slowest
///    link.
///
/// An authenticated client preempts anonymous ones without waiting to be starved, and is never
/// preempted by them.
///
/// **An example.** The budget is 32 MiB, and every message takes 1 MiB. Tenant A opens many streams
/// on one connection, and stops reading. It gets 17 MiB, and its other streams wait, while other
/// tenants proceed as usual. Then B does the same, and gets the remaining 15 MiB. Now a message of
/// C has to wait. After five seconds, it preempts A's oldest reservation, because A holds the most,
/// and more than twice the 1 MiB that C would hold.
///
/// Thread-safe. Callbacks run outside the lock, on the thread that triggered them, and must not
/// block.
public final class MemoryBudget {
  /// How long a message waits before it can preempt others. A much shorter time would end calls
  /// during a burst that an ordinary network is about to drain. After a much longer one, the
  /// waiting client would already have timed out.
  static final Duration STARVATION_TIMEOUT = Duration.ofSeconds(5);

  /// How long a reservation is safe from starved messages if its tenant holds no more than others.
  /// This keeps the queue moving when many tenants hold one message each. A much shorter time would
  /// make honest clients on a narrow link preempt each other.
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

  /// Returns the most that a call can get from [#tryReserveSpare]: half of the unused spare memory,
  /// after subtracting its tenant's usage a second time. Each reservation thus leaves some for the
  /// next, and a tenant that holds a lot gets less than the others.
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

  /// Grants memory to the huge and starved messages that fit, records a refusal for each starved
  /// one that does not, and preempts reservations on behalf of waiting messages. Called a few times
  /// per second.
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

  /// Returns whether the tenant's usage allows `next`. An ordinary message is allowed while its
  /// tenant holds at most half of the budget, even if it takes the tenant beyond that. A huge one
  /// may do so only if the tenant holds nothing else.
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

  /// Returns what the connection of a waiting message would hold if the message were granted.
  private Size projectedConnectionUsage(Reservation next) {
    return usedByConnection.getOrDefault(next.connectionId(), Size.ZERO).plus(next.size);
  }

  /// Grants a waiting message its memory, and charges that to its place in the fair queue.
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

  /// Preempts reservations for the waiting message with the highest priority, and grants it their
  /// memory. Authenticated clients come first, then starved messages, then the tenant and the
  /// connection that hold the least. Returns false if nothing was preempted.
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

  /// Returns the reservations that `next` may preempt, in order. If the usage of its own tenant is
  /// what holds it back, the tenant's connections are compared instead of the tenants.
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

  /// Returns the oldest reservations of the heaviest holder, as many as it must lose to hold at
  /// most twice `projectedBytes`. A holder with a single message is left alone unless that is huge,
  /// because its client would only ask for it again.
  ///
  /// @param holders the reservations of each tenant, or of each connection
  /// @param projectedBytes what the waiting message's tenant or connection would hold with it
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

  /// Takes a reservation's memory back. Returns false if it had none, because it is still waiting,
  /// or has been released or preempted.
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
