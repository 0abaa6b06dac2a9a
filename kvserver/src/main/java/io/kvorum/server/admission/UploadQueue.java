package io.kvorum.server.admission;

import io.kvorum.server.admission.VictimRule.Claim;
import io.kvorum.server.admission.VictimRule.Holding;
import io.kvorum.server.admission.VictimRule.Need;
import io.kvorum.server.admission.VictimRule.Verdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/// Grants large uploads their memory, in fair order (decision 13). They are all that ever waits for
/// memory.
///
/// **The problem.** An upload holds its memory for as long as the client takes to send it, so a few
/// clients that stop sending could block all others. A minimum speed would prevent that, but it
/// would also cut off honest clients on a narrow link, which look just the same.
///
/// **The idea.** The queue limits how much a tenant holds, and never how slow it is. An upload
/// waits in a [FairQueue], and a tenant that holds more than half of the limit waits until it has
/// released some.
///
/// Two kinds bypass the fair queue. A *huge* one, of more than a quarter of the limit, could block
/// it for a long time, so it waits in a separate list until it fits. And an upload does not wait at
/// all if it fits into the first three quarters of the limit, even with everything that its
/// connection holds counted twice. A light connection is thus not held up by the other connections
/// of its tenant, which may be unrelated clients behind one address.
///
/// An upload that has waited for [#STARVATION_TIMEOUT] is *starved*. It is granted memory out of
/// order as soon as it fits, and it *preempts* what the [VictimRule] selects, which ends those
/// calls. If all hold about the same, they take turns of [#MAX_HOLD_TIME].
///
/// **An example.** The limit is 32 MiB, and every upload takes 1 MiB. Tenant A begins many on one
/// connection, and stops sending. It gets 17 MiB, and its other uploads wait, while other tenants
/// proceed as usual. Then B does the same, and gets the remaining 15 MiB. Now an upload of C has to
/// wait. After five seconds, it preempts A's oldest, because A holds the most, and more than twice
/// the 1 MiB that C would hold.
///
/// Thread-safe. Callbacks run outside the lock, on the thread that triggered them, and must not
/// block.
final class UploadQueue {
  /// How long an upload waits before it can preempt others. A much shorter time would end calls
  /// during a burst that an ordinary network is about to drain. After a much longer one, the
  /// waiting client would already have timed out.
  static final Duration STARVATION_TIMEOUT = Duration.ofSeconds(5);

  /// How long a reservation is safe from starved uploads if its tenant holds no more than others.
  /// This keeps the queue moving when many tenants hold one upload each. A much shorter time would
  /// make honest clients on a narrow link preempt each other.
  static final Duration MAX_HOLD_TIME = Duration.ofMinutes(1);

  /// Each preemption scans all reservations, so this bounds the time for which a tick has the lock.
  private static final int MAX_PREEMPTIONS_PER_TICK = 8;

  private final long limitBytes;
  private final VictimRule victimRule;
  private final ToLongFunction<Object> tenantBytes;
  private final LongSupplier nanoClock;
  private final Object lock = new Object();

  // All of these are guarded by `lock`.
  private long usedBytes;
  private final Set<Reservation> granted = new LinkedHashSet<>(); // oldest first
  private final FairQueue<Reservation> queue = new FairQueue<>();
  private final Set<Reservation> waiting = new LinkedHashSet<>(); // includes the huge ones
  private final SequencedSet<Reservation> waitingHuge = new LinkedHashSet<>();

  /// @param tenantBytes returns what the ledger has recorded for a [Tenant]
  UploadQueue(long limitBytes, ToLongFunction<Object> tenantBytes, LongSupplier nanoClock) {
    this.limitBytes = limitBytes;
    this.victimRule = new VictimRule(limitBytes);
    this.tenantBytes = tenantBytes;
    this.nanoClock = nanoClock;
  }

  long limitBytes() {
    return limitBytes;
  }

  long usedBytes() {
    synchronized (lock) {
      return usedBytes;
    }
  }

  int waitingCount() {
    synchronized (lock) {
      return waiting.size();
    }
  }

  /// See [CallAccount#reserve].
  Reservation reserve(CallAccount call, long bytes, Runnable onGranted, Runnable onPreempted) {
    Reservation next =
        new Reservation(this, call, bytes, nanoClock.getAsLong(), onGranted, onPreempted);
    update(callbacks -> {
      waiting.add(next);
      if (victimRule.isHuge(bytes)) {
        waitingHuge.add(next);
      } else if (projectedConnectionBytes(next) <= unusedSpareBytes()) {
        grant(next, callbacks);
      } else {
        next.entry = queue.add(next.client(), next);
      }
    });
    return next;
  }

  void release(Reservation reservation) {
    update(callbacks -> {
      revoke(reservation);
      waiting.remove(reservation);
      waitingHuge.remove(reservation);
      if (reservation.entry != null) {
        queue.remove(reservation.entry);
        reservation.entry = null;
      }
    });
  }

  /// Grants memory to the huge and starved uploads that fit, records a refusal for each starved one
  /// that does not, and preempts reservations on behalf of waiting uploads.
  void tick() {
    long nowNanos = nanoClock.getAsLong();
    update(callbacks -> {
      for (Reservation next : List.copyOf(waiting)) {
        if ((victimRule.isHuge(next.bytes) || isStarved(next, nowNanos)) && canGrant(next)) {
          grant(next, callbacks);
        } else if (isStarved(next, nowNanos) && !next.isReported) {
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

  private void update(Change change) {
    List<Runnable> callbacks = new ArrayList<>(1);
    synchronized (lock) {
      change.apply(callbacks);
      grantInOrder(callbacks);
    }
    callbacks.forEach(Runnable::run);
  }

  /// Grants memory in fair order until an upload does not fit. Smaller ones do not pass that
  /// upload, because they could starve it.
  private void grantInOrder(List<Runnable> callbacks) {
    while (!waitingHuge.isEmpty() && canGrant(waitingHuge.getFirst())) {
      grant(waitingHuge.getFirst(), callbacks);
    }
    while (!queue.isEmpty()) {
      var head = queue.peek(tenant -> tenantBytes.applyAsLong(tenant) <= limitBytes / 2);
      if (head.isEmpty() || usedBytes + head.get().item().bytes > limitBytes) {
        return;
      }
      Reservation next = head.get().item();
      if (isWithinShare(next)) {
        grant(next, callbacks);
      } else { // its connection has moved to another tenant since
        queue.remove(head.get());
        next.entry = queue.add(next.client(), next);
      }
    }
  }

  private boolean canGrant(Reservation next) {
    return isWithinShare(next) && usedBytes + next.bytes <= limitBytes;
  }

  /// Returns whether the tenant's usage allows `next`. An ordinary upload is allowed while its
  /// tenant holds at most half of the limit, even if it takes the tenant beyond that. A huge one
  /// may do so only if the tenant holds nothing else, or once it has starved. One slow sender of
  /// the tenant could otherwise hold it up indefinitely.
  private boolean isWithinShare(Reservation next) {
    long held = tenantBytes(next);
    boolean countsItself = victimRule.isHuge(next.bytes) && !isStarved(next, nanoClock.getAsLong());
    return held == 0 || held + (countsItself ? next.bytes : 0) <= limitBytes / 2;
  }

  private long unusedSpareBytes() {
    return limitBytes - limitBytes / 4 - usedBytes;
  }

  private long tenantBytes(Reservation reservation) {
    return tenantBytes.applyAsLong(reservation.client().tenant());
  }

  /// Returns what the connection of a waiting upload would hold if the message were granted.
  private long projectedConnectionBytes(Reservation next) {
    return next.call.connection().reservedBytes() + next.bytes;
  }

  private static boolean isStarved(Reservation next, long nowNanos) {
    return nowNanos - next.startNanos >= STARVATION_TIMEOUT.toNanos();
  }

  /// Preempts reservations for the waiting upload that the [VictimRule] selects, and grants it
  /// their memory. Returns false if no upload has a victim.
  private boolean preempt(long nowNanos, List<Runnable> callbacks) {
    List<Claim<Reservation>> claims =
        waiting.stream().filter(it -> !canGrant(it)).map(it -> toClaim(it, nowNanos)).toList();
    if (claims.isEmpty()) {
      return false;
    }
    Verdict<Reservation> verdict =
        victimRule
            .select(granted.stream().map(it -> toHolding(it, nowNanos)).toList(), claims)
            .orElse(null);
    if (verdict == null) {
      return false;
    }
    for (Reservation victim : verdict.victims()) {
      revoke(victim);
      callbacks.add(victim.onPreempted);
      if (canGrant(verdict.claimant())) {
        grant(verdict.claimant(), callbacks);
        break;
      }
    }
    return true;
  }

  private Claim<Reservation> toClaim(Reservation next, long nowNanos) {
    Need need = isStarved(next, nowNanos) ? Need.STARVED : Need.WAITING;
    return new Claim<>(next, next.client(), next.bytes, need, isWithinShare(next));
  }

  private static Holding<Reservation> toHolding(Reservation held, long nowNanos) {
    boolean isOverdue = nowNanos - held.grantedNanos >= MAX_HOLD_TIME.toNanos();
    return new Holding<>(held, held.client(), held.bytes, isOverdue);
  }

  /// Grants a waiting upload its memory, and charges that to its place in the fair queue.
  private void grant(Reservation next, List<Runnable> callbacks) {
    waiting.remove(next);
    waitingHuge.remove(next);
    if (next.entry != null) {
      queue.complete(queue.take(next.entry), next.bytes);
      next.entry = null;
    }
    next.grantedNanos = nanoClock.getAsLong();
    granted.add(next);
    record(next, next.bytes);
    callbacks.add(next.onGranted);
  }

  /// Takes a reservation's memory back, if it has any.
  private void revoke(Reservation reservation) {
    if (granted.remove(reservation)) {
      record(reservation, -reservation.bytes);
    }
  }

  private void record(Reservation reservation, long bytes) {
    usedBytes += bytes;
    reservation.call.connection().addReservedBytes(bytes);
  }
}
