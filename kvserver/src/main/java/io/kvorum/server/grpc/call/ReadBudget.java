package io.kvorum.server.grpc.call;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.invariant.Invariant;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;

/// Limits the memory that the large answers to all clients hold at the same time. Ranges have one
/// budget, and watches another.
///
/// An answer reserves memory for its whole size before its first byte is made. It releases the
/// memory when it has been sent or its call has ended. If there is not enough memory, the answer
/// waits. Waiting answers are served in the order of their arrival, so small answers cannot starve
/// a large one. [Limits] bounds how many answers wait, how long they wait, and how long they hold
/// memory.
///
/// Safe for any thread. The methods of a [Holder] are called without the lock, on the thread that
/// caused the change.
public final class ReadBudget {
  private final Limits limits;
  private final LongSupplier nanoClock;
  private final Object lock = new Object();

  @GuardedBy("lock")
  private long reservedBytes;

  @GuardedBy("lock")
  private final Deque<Reservation> waiting = new ArrayDeque<>();

  @GuardedBy("lock")
  private final Set<Reservation> held = new LinkedHashSet<>();

  public ReadBudget(Limits limits, LongSupplier nanoClock) {
    this.limits = limits;
    this.nanoClock = nanoClock;
  }

  /// The limits of the budget.
  ///
  /// @param budgetBytes the memory for all large answers together
  /// @param maxWaiting how many answers may wait for memory; further ones are refused
  /// @param maxWait how long an answer may wait for memory. This matters only for clients without a
  ///   deadline of their own, because a cancelled call leaves the queue
  /// @param holdGrace the time that every answer has to be sent, whatever its size
  /// @param minBytesPerSecond the lowest rate at which a client may read. It gives larger answers
  ///   more time in addition to `holdGrace`
  public record Limits(
      long budgetBytes,
      int maxWaiting,
      Duration maxWait,
      Duration holdGrace,
      long minBytesPerSecond) {
    private static final int MAX_WAITING = 256;
    private static final Duration MAX_WAIT = Duration.ofMinutes(5);
    private static final Duration HOLD_GRACE = Duration.ofSeconds(30);
    private static final Duration WATCH_HOLD_GRACE = Duration.ofSeconds(5);
    private static final long MIN_BYTES_PER_SECOND = 1 << 20;

    public Limits {
      Invariant.check(budgetBytes > 0, "a read budget of %d bytes", budgetBytes);
      Invariant.check(minBytesPerSecond > 0, "%d bytes per second", minBytesPerSecond);
    }

    /// Returns the usual limits for a budget of this size.
    public static Limits ofBytes(long budgetBytes) {
      return new Limits(budgetBytes, MAX_WAITING, MAX_WAIT, HOLD_GRACE, MIN_BYTES_PER_SECOND);
    }

    /// Returns the limits for watches, which are never refused. Each call has at most one place in
    /// the queue, and its events stay in the store meanwhile. Larger responses get no extra time.
    public static Limits ofWatches(long budgetBytes) {
      Duration forEver = Duration.ofNanos(Long.MAX_VALUE);
      return new Limits(budgetBytes, Integer.MAX_VALUE, forEver, WATCH_HOLD_GRACE, Long.MAX_VALUE);
    }

    long maxWaitNanos() {
      return maxWait.toNanos();
    }

    long maxHoldNanos(long bytes) {
      return holdGrace.plusSeconds(bytes / minBytesPerSecond).toNanos();
    }
  }

  /// Why an answer got no memory.
  public enum Refusal {
    /// It is larger than the whole budget.
    NEVER_FITS,
    /// Too many answers wait already.
    QUEUE_FULL,
    /// It has waited for as long as an answer may.
    WAITED_TOO_LONG
  }

  /// The owner of a reservation. It is told whether the reservation is granted or refused, and
  /// later if it has held the memory for too long. The methods must not block.
  public interface Holder {
    void granted(Reservation reservation);

    void refused(Refusal refusal);

    /// The memory has been held for too long. This is repeated until the holder releases it.
    void overdue();
  }

  /// Requests `bytes` of memory. The holder may be called before this method returns. It must
  /// release the reservation in any case, even if it is refused.
  public Reservation reserve(long bytes, Holder holder) {
    Invariant.check(bytes > 0, "a reservation of %d bytes", bytes);
    Reservation reservation = new Reservation(bytes, bytes, holder, nanoClock.getAsLong());
    if (bytes > limits.budgetBytes()) {
      holder.refused(Refusal.NEVER_FITS);
      return reservation;
    }
    return queued(reservation);
  }

  /// Requests memory for an answer of `bytes` that is larger than the budget and is therefore sent
  /// in slices. It reserves half of the budget, which is more than such an answer needs. But each
  /// of these answers occupies a thread while its client reads, and this way there are at most two
  /// of them.
  public Reservation reserveForSlices(long bytes, Holder holder) {
    return queued(new Reservation(limits.budgetBytes() / 2, bytes, holder, nanoClock.getAsLong()));
  }

  private Reservation queued(Reservation reservation) {
    Holder holder = reservation.holder;
    boolean full;
    boolean granted;
    synchronized (lock) {
      granted = waiting.isEmpty() && take(reservation);
      full = !granted && waiting.size() >= limits.maxWaiting();
      if (!granted && !full) {
        waiting.add(reservation);
      }
    }
    if (granted) {
      holder.granted(reservation);
    } else if (full) {
      holder.refused(Refusal.QUEUE_FULL);
    }
    return reservation;
  }

  /// Refuses answers that have waited for too long, and notifies holders that have held memory for
  /// too long. One timer calls this method about once per second.
  public void tick() {
    long now = nanoClock.getAsLong();
    List<Reservation> late = new ArrayList<>();
    List<Reservation> overdue = new ArrayList<>();
    List<Reservation> granted;
    synchronized (lock) {
      while (!waiting.isEmpty() && now - waiting.peek().sinceNanos >= limits.maxWaitNanos()) {
        late.add(waiting.remove());
      }
      for (Reservation reservation : held) {
        if (now - reservation.sinceNanos >= limits.maxHoldNanos(reservation.answerBytes)) {
          overdue.add(reservation);
        }
      }
      granted = grantWaiting();
    }
    late.forEach(reservation -> reservation.holder.refused(Refusal.WAITED_TOO_LONG));
    overdue.forEach(reservation -> reservation.holder.overdue());
    granted.forEach(reservation -> reservation.holder.granted(reservation));
  }

  /// The memory that is reserved for answers that are being made or sent.
  public long reservedBytes() {
    synchronized (lock) {
      return reservedBytes;
    }
  }

  /// How many answers wait for memory.
  public int waitingCount() {
    synchronized (lock) {
      return waiting.size();
    }
  }

  public long budgetBytes() {
    return limits.budgetBytes();
  }

  @GuardedBy("lock")
  private boolean take(Reservation reservation) {
    if (reservation.bytes > limits.budgetBytes() - reservedBytes) {
      return false;
    }
    reservedBytes += reservation.bytes;
    reservation.sinceNanos = nanoClock.getAsLong();
    held.add(reservation);
    return true;
  }

  @GuardedBy("lock")
  private List<Reservation> grantWaiting() {
    List<Reservation> granted = new ArrayList<>();
    while (!waiting.isEmpty() && take(waiting.peek())) {
      granted.add(waiting.remove());
    }
    return granted;
  }

  /// The memory that one answer has reserved or waits for.
  public final class Reservation {
    private final long bytes;
    private final long answerBytes;
    private final Holder holder;

    /// The time when it began to wait, and after the grant the time of the grant. Guarded by
    /// `lock`.
    private long sinceNanos;

    private Reservation(long bytes, long answerBytes, Holder holder, long sinceNanos) {
      this.bytes = bytes;
      this.answerBytes = answerBytes;
      this.holder = holder;
      this.sinceNanos = sinceNanos;
    }

    /// Releases the memory, or leaves the queue. Further calls do nothing.
    public void release() {
      List<Reservation> granted;
      synchronized (lock) {
        if (held.remove(this)) {
          reservedBytes -= bytes;
        } else {
          waiting.remove(this);
        }
        granted = grantWaiting();
      }
      granted.forEach(reservation -> reservation.holder.granted(reservation));
    }
  }
}
