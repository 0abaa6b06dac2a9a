package io.kvorum.server.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.kvorum.replica.limits.MemoryDefaults;
import io.kvorum.server.admission.ConnectionAccount.ClientId;
import io.kvorum.server.admission.VictimRule.Claim;
import io.kvorum.server.admission.VictimRule.Holding;
import io.kvorum.server.admission.VictimRule.Need;
import io.kvorum.server.admission.VictimRule.Verdict;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/// Records the memory that each client holds, and keeps the total within its limits (decision 13).
///
/// **The problem.** Limits per message, stream, and connection do not bound memory, because a
/// client can open more of each. A single limit for the process does, but it fails whoever
/// allocates next, which is rarely the client that has used up the memory.
///
/// **The idea.** Every byte is recorded for its connection, and thereby for its [Tenant]. Nobody is
/// restricted while memory is plentiful. When it runs short, the [VictimRule] takes it from the
/// *heaviest* tenant, which is the one that holds the most.
///
/// A response takes what is spare in a [SparePool] of its own, so it never waits. A large upload is
/// [reserved][CallAccount#reserve] before it is received, and waits in the [UploadQueue] if
/// necessary. Everything else is *charged* as *client memory*, such as a call that has arrived, or
/// the small piece that a response gets even if nothing is spare:
///
/// ```
/// client memory    effect
/// up to 3/4        none; this is the soft limit
/// above 3/4        the heaviest tenants' requests are rejected
/// above the limit  the heaviest tenant's largest connection is closed
/// above 5/4        only connections that use very little are served
/// ```
///
/// It can exceed the limit because some memory is charged unconditionally, and because a closed
/// connection takes a moment to free its memory. A large request reserves a part of client memory,
/// which it then fills as it arrives. [ConnectionSlots] limits the number of connections.
///
/// **An example.** The limit is 128 MiB. User A has 80 MiB on one connection, and user B has 20
/// MiB, which together exceed the soft limit. A's next request is rejected. B's is admitted,
/// because B uses less than half as much as A. If the total grows beyond 128 MiB anyway, A's
/// connection is closed, even if it was B that made the last allocation.
///
/// Thread-safe. Charging takes no shared lock while there is room. Lock order: the ledger's or a
/// queue's lock before an account's, never the reverse.
public final class MemoryLedger {
  /// Connections at or below this usage are never rejected, so that ordinary small requests get
  /// through even if they share a tenant with an attacker. With a much larger value, an attacker
  /// could avoid rejection by spreading its load over a few connections.
  private static final long MIN_SHARE_BYTES = 256 << 10;

  /// Tenants and connections above this usage are tracked in separate sets, so that [#canAllocate]
  /// can find the heaviest one without scanning all of them. Each set has at most a few hundred
  /// elements.
  ///
  /// Leaving out the lighter ones changes no decision. A connection is rejected only if it would
  /// use more than [#MIN_SHARE_BYTES], which is already at least half of what any of them uses.
  private static final long HEAVY_BYTES = 2 * MIN_SHARE_BYTES;

  /// 1/n of the limit can be reserved for large requests. The rest of the soft limit is needed for
  /// everything else, including the first 64 KiB of each large request that is waiting, which its
  /// client can send without permission.
  private static final int LARGE_REQUESTS_DIVISOR = 3;

  private final long limitBytes;
  private final LongSupplier nanoClock;
  private final VictimRule victimRule;
  private final UploadQueue uploads;
  private final SparePool responses;
  private final Refusals refusals;
  private final AtomicLong usedBytes = new AtomicLong();
  private final AtomicLong closingBytes = new AtomicLong(); // held by closed connections
  private final AtomicLong anonymousBytes = new AtomicLong();
  private final Set<Share> heavyShares = ConcurrentHashMap.newKeySet();
  private final Object lock = new Object();

  private final Map<Tenant, Share> shares = new ConcurrentHashMap<>(); // changed under the lock

  @GuardedBy("lock")
  private final ConnectionSlots slots;

  @GuardedBy("lock")
  private long lastConnectionId;

  /// One tenant's usage. `bytes` includes closed connections that still have queued work.
  static final class Share {
    private final boolean isAnonymous;
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong reservedBytes = new AtomicLong(); // for uploads
    private final Set<ConnectionAccount> connections = new HashSet<>(); // guarded by the lock
    private final Set<ConnectionAccount> heavyConnections = ConcurrentHashMap.newKeySet();

    private Share(Tenant tenant) {
      this.isAnonymous = tenant instanceof Tenant.Anonymous;
    }

    void addReservedBytes(long bytes) {
      reservedBytes.addAndGet(bytes);
    }

    private boolean isUnused() {
      return connections.isEmpty() && bytes.get() == 0 && reservedBytes.get() == 0;
    }
  }

  /// @param limitBytes the limit of client memory
  /// @param responseBytes the limit of [#responses]
  public MemoryLedger(long limitBytes, long responseBytes, int maxConnections) {
    this(limitBytes, responseBytes, maxConnections, System::nanoTime);
  }

  MemoryLedger(long limitBytes, long responseBytes, int maxConnections, LongSupplier nanoClock) {
    this.limitBytes = limitBytes;
    this.nanoClock = nanoClock;
    this.victimRule = new VictimRule(limitBytes);
    this.slots = new ConnectionSlots(maxConnections);
    this.refusals = new Refusals(nanoClock);
    this.uploads =
        new UploadQueue(limitBytes / LARGE_REQUESTS_DIVISOR, this::reservedBy, nanoClock);
    this.responses = new SparePool(responseBytes);
  }

  private long reservedBy(Object tenant) {
    Share share = shares.get(tenant);
    return share == null ? 0 : share.reservedBytes.get();
  }

  /// Returns a connection with a minimal ledger of its own.
  static ConnectionAccount internalConnection() {
    return new MemoryLedger(MemoryDefaults.MIN_BUDGET_BYTES, MemoryDefaults.MIN_BUDGET_BYTES, 1)
        .open("", () -> {});
  }

  /// Opens an account for a client that has no socket or event loop.
  public ConnectionAccount open(String host, Runnable disconnect) {
    return open(new ConnectionActivity(host, host, Runnable::run, () -> 0), disconnect);
  }

  /// Opens an account for a new connection. If all slots are taken, this can evict another one.
  ///
  /// @param disconnect closes the connection on eviction. It may be called from any thread in the
  ///   middle of an allocation, so it must only schedule the close
  public ConnectionAccount open(ConnectionActivity activity, Runnable disconnect) {
    Tenant tenant = new Tenant.Anonymous(activity.host());
    ConnectionAccount account;
    List<Eviction> evicted = new ArrayList<>(0);
    synchronized (lock) {
      if (shares.size() > 2 * slots.count()) {
        shares.values().removeIf(Share::isUnused);
      }
      Share share = shares.computeIfAbsent(tenant, Share::new);
      account =
          new ConnectionAccount(
              this, new ClientId(tenant, ++lastConnectionId), share, activity, disconnect);
      share.connections.add(account);
      admit(account, evicted);
    }
    evicted.forEach(Eviction::execute);
    return account;
  }

  /// Moves a connection and its usage to another tenant. An established connection keeps its slot.
  /// One that is in the reserve of [ConnectionSlots] competes for a slot again, as the new tenant.
  void move(ConnectionAccount account, Tenant tenant) {
    List<Eviction> evicted = new ArrayList<>(0);
    synchronized (lock) {
      if (account.isClosed()) {
        return;
      }
      detach(account);
      Share share = shares.computeIfAbsent(tenant, Share::new);
      account.moveTo(tenant, share);
      share.connections.add(account);
      if (account.isEstablished()) {
        slots.establish(account);
      } else {
        admit(account, evicted);
      }
    }
    evicted.forEach(Eviction::execute);
  }

  /// Tries to give a regular slot to a connection that is in the reserve of [ConnectionSlots]. If
  /// there is none for it, evicts the connection and returns false.
  boolean tryEstablish(ConnectionAccount account) {
    List<Eviction> evicted = new ArrayList<>(1);
    synchronized (lock) {
      if (!account.isClosed()) {
        admit(account, evicted);
      }
      if (!account.isClosed() && !account.isEstablished()) {
        evicted.add(evictAtConnectionLimit(account));
      }
    }
    evicted.forEach(Eviction::execute);
    return account.isEstablished();
  }

  boolean mustBackOff(ConnectionAccount account) {
    synchronized (lock) {
      return slots.mustBackOff(account, nanoClock.getAsLong());
    }
  }

  @GuardedBy("lock")
  private void admit(ConnectionAccount account, List<Eviction> evicted) {
    Optional<ConnectionAccount> victim = slots.admit(account);
    if (victim.isPresent()) {
      evicted.add(evictAtConnectionLimit(victim.get()));
    }
  }

  @GuardedBy("lock")
  private Eviction evictAtConnectionLimit(ConnectionAccount victim) {
    slots.onRefused(victim, nanoClock.getAsLong());
    return evict(victim, Refusals.Reason.CONNECTIONS);
  }

  void close(ConnectionAccount account) {
    synchronized (lock) {
      if (!account.isClosed()) {
        detach(account);
        account.markClosed();
      }
    }
  }

  @GuardedBy("lock")
  private void detach(ConnectionAccount account) {
    account.share().connections.remove(account);
    slots.remove(account);
  }

  /// Records that the charge of a connection has changed from `before` to `after` bytes. Called
  /// with the account's lock held.
  void onCharged(ConnectionAccount account, long before, long after) {
    Share share = account.share();
    long bytes = after - before;
    long shareBytes = share.bytes.addAndGet(bytes);
    usedBytes.addAndGet(bytes);
    if (share.isAnonymous) {
      anonymousBytes.addAndGet(bytes);
    }
    if (account.isClosed()) {
      closingBytes.addAndGet(bytes);
    } else if (isHeavy(before) != isHeavy(after)) {
      setPresent(share.heavyConnections, account, isHeavy(after));
    }
    if (isHeavy(shareBytes - bytes) != isHeavy(shareBytes)) {
      synchronized (share) { // another connection may be crossing the threshold the other way
        setPresent(heavyShares, share, isHeavy(share.bytes.get()));
      }
    }
  }

  private static boolean isHeavy(long bytes) {
    return bytes > HEAVY_BYTES;
  }

  private static <T> void setPresent(Set<T> set, T element, boolean isPresent) {
    if (isPresent) {
      set.add(element);
    } else {
      set.remove(element);
    }
  }

  /// Returns whether a connection may allocate another `bytes`.
  ///
  /// Above the soft limit, it may not if its tenant would use at least half as much as the heaviest
  /// tenant, and the connection at least half as much as the tenant's heaviest connection. If only
  /// the very heaviest were rejected, two heavy clients could avoid that by taking turns as the
  /// second heaviest. Anonymous and authenticated tenants are ranked separately, and the latter are
  /// exempt while the former exceed their reserve, because those are shed first.
  boolean canAllocate(ConnectionAccount account, long bytes) {
    if (usedBytes.get() + bytes <= softLimitBytes()) {
      return true;
    }
    long projectedBytes = account.chargedBytes() + bytes;
    if (projectedBytes <= MIN_SHARE_BYTES) {
      return true;
    }
    if (isOvercommitted()) {
      return false;
    }
    Share share = account.share();
    boolean isOverShare =
        (share.isAnonymous || !isAnonymousOverReserve())
            && share.bytes.get() + bytes >= heaviestShareBytes(share.isAnonymous) / 2
            && projectedBytes >= heaviestConnectionBytes(share) / 2;
    return !isOverShare;
  }

  /// Returns the usage of the heaviest tenant of one kind, or 0 if none is [heavy][#HEAVY_BYTES].
  private long heaviestShareBytes(boolean isAnonymous) {
    long heaviest = 0;
    for (Share share : heavyShares) {
      heaviest =
          share.isAnonymous == isAnonymous ? Math.max(heaviest, share.bytes.get()) : heaviest;
    }
    return heaviest;
  }

  /// Returns the usage of a tenant's heaviest open connection, or 0 if none is
  /// [heavy][#HEAVY_BYTES].
  private static long heaviestConnectionBytes(Share share) {
    return share.heavyConnections.stream()
        .mapToLong(ConnectionAccount::chargedBytes)
        .max()
        .orElse(0);
  }

  /// Evicts connections until usage is within the limit, not counting memory that closed
  /// connections are about to free. Called after `trigger` has been charged.
  void reclaim(ConnectionAccount trigger) {
    if (usedBytes.get() <= limitBytes || trigger.isClosed()) {
      return;
    }
    List<Eviction> evicted = new ArrayList<>();
    synchronized (lock) {
      if (mustEvict(trigger)) {
        for (ConnectionAccount victim : victimsOf(trigger)) {
          if (mustEvict(trigger)) {
            evicted.add(evict(victim, Refusals.Reason.MEMORY));
          }
        }
      }
      // Memory that is about to be freed can pile up, if a tenant allocates faster than its evicted
      // connections are cleaned up. The tenant that is responsible, counting its closed
      // connections, then loses each connection that allocates more than a trivial amount.
      if (isOvercommitted()
          && !trigger.isClosed()
          && !isWithinAnonymousReserve(trigger.share())
          && trigger.chargedBytes() > MIN_SHARE_BYTES / 8
          && (trigger.share().bytes.get() > limitBytes / 2 || isOfHeaviestTenant(trigger))) {
        evicted.add(evict(trigger, Refusals.Reason.MEMORY));
      }
    }
    evicted.forEach(Eviction::execute);
  }

  private boolean mustEvict(ConnectionAccount trigger) {
    return usedBytes.get() - closingBytes.get() > limitBytes
        && !trigger.isClosed()
        && !isWithinAnonymousReserve(trigger.share());
  }

  private List<ConnectionAccount> victimsOf(ConnectionAccount trigger) {
    List<Holding<ConnectionAccount>> open =
        connections().stream()
            .map(it -> new Holding<>(it, it.client(), it.chargedBytes(), false))
            .filter(it -> it.bytes() > 0)
            .toList();
    var claim = new Claim<>(trigger, trigger.client(), 0, Need.ALLOCATED, true);
    return victimRule.select(open, List.of(claim)).map(Verdict::victims).orElse(List.of());
  }

  private boolean isOfHeaviestTenant(ConnectionAccount account) {
    Share share = account.share();
    return (share.isAnonymous || !isAnonymousOverReserve())
        && share.bytes.get() >= heaviestShareBytes(share.isAnonymous);
  }

  /// An evicted connection frees its memory asynchronously. To keep allocations from outpacing
  /// reclamation, large allocations are rejected above this threshold, and heavy tenants are
  /// evicted as they allocate.
  private boolean isOvercommitted() {
    return usedBytes.get() > limitBytes + limitBytes / 4;
  }

  /// If authenticated users have exhausted the limit, anonymous clients still get their reserve.
  /// The excess is reclaimed from the authenticated users on their next allocation.
  private boolean isWithinAnonymousReserve(Share requester) {
    return requester.isAnonymous && !isAnonymousOverReserve();
  }

  private boolean isAnonymousOverReserve() {
    return anonymousBytes.get() > victimRule.anonymousReserveBytes();
  }

  @GuardedBy("lock")
  private Eviction evict(ConnectionAccount victim, Refusals.Reason reason) {
    close(victim);
    return new Eviction(victim, reason);
  }

  /// An eviction whose side effects must run outside the lock.
  private record Eviction(ConnectionAccount victim, Refusals.Reason reason) {
    void execute() {
      victim.disconnect();
      victim.ledger().refusals.record(reason, victim.client().tenant());
    }
  }

  /// Returns the open connections, in no particular order.
  public List<ConnectionAccount> connections() {
    synchronized (lock) {
      List<ConnectionAccount> open = new ArrayList<>(slots.count());
      shares.values().forEach(share -> open.addAll(share.connections));
      return open;
    }
  }

  long softLimitBytes() {
    return limitBytes - limitBytes / 4;
  }

  /// Returns the limit of client memory.
  public long limitBytes() {
    return limitBytes;
  }

  /// Returns the client memory that is charged.
  public long usedBytes() {
    return usedBytes.get();
  }

  /// Returns the memory from which responses take their pieces.
  public SparePool responses() {
    return responses;
  }

  UploadQueue uploads() {
    return uploads;
  }

  /// Returns the memory that uploads have reserved.
  public long reservedBytes() {
    return uploads.usedBytes();
  }

  /// Returns the number of uploads that are waiting for memory.
  public int waitingCount() {
    return uploads.waitingCount();
  }

  /// Serves the uploads that are starved of memory. Called a few times per second.
  public void tick() {
    uploads.tick();
  }

  public Refusals refusals() {
    return refusals;
  }
}
