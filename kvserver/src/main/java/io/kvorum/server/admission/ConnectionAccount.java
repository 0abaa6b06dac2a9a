package io.kvorum.server.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/// One connection's entry in the [MemoryLedger]: the network buffers and the heap that are charged
/// to it, and the memory that its calls have reserved. Thread-safe.
public final class ConnectionAccount {
  private final MemoryLedger ledger;
  private final ConnectionActivity activity;
  private final Runnable disconnect;
  private final AtomicInteger openCalls = new AtomicInteger();
  private final AtomicInteger tasks = new AtomicInteger();
  private volatile ClientId client;
  private volatile String lastToken = "";
  private volatile boolean hasMadeCall;
  private volatile boolean isEstablished;
  private volatile boolean isClosed;
  private volatile boolean isDisconnected;

  @GuardedBy("this")
  private final Usage usage = new Usage();

  @GuardedBy("this")
  private MemoryLedger.Share share;

  private static final class Usage {
    long heapBytes;
    long bufferBytes;
    long transferredBytes;
    long reservedBytes;

    long chargedBytes() {
      return heapBytes + bufferBytes;
    }
  }

  ConnectionAccount(
      MemoryLedger ledger,
      ClientId client,
      MemoryLedger.Share share,
      ConnectionActivity activity,
      Runnable disconnect) {
    this.ledger = ledger;
    this.activity = activity;
    this.client = client;
    this.share = share;
    this.disconnect = disconnect;
  }

  public ClientId client() {
    return client;
  }

  public ConnectionActivity activity() {
    return activity;
  }

  /// Opens an account for a call. The caller must [finish][CallAccount#finish] it.
  public CallAccount openCall() {
    hasMadeCall = true;
    openCalls.incrementAndGet();
    return new CallAccount(this);
  }

  /// Records that the member has refused something to this connection. See also
  /// [CallAccount#recordRefusal]. Nothing is recorded once the connection has closed: its calls
  /// that are still pending then fail to allocate, however much memory there is.
  public void recordRefusal(Refusals.Reason reason) {
    if (!isClosed) {
      ledger.refusals().record(reason, client.tenant());
    }
  }

  /// Returns whether the connection is [established][ConnectionSlots], or can be now, which it must
  /// be to make an application's calls. If not, the member is at its connection limit, and this
  /// method has evicted the connection.
  public boolean tryEstablish() {
    return isEstablished || ledger.tryEstablish(this);
  }

  /// Returns whether a new gRPC connection should be left without a response, because its address
  /// has recently been turned away at the connection limit. That makes the client back off and try
  /// other members.
  public boolean mustBackOff() {
    return !isEstablished && ledger.mustBackOff(this);
  }

  boolean isEstablished() {
    return isEstablished;
  }

  void setEstablished() {
    isEstablished = true;
  }

  MemoryLedger ledger() {
    return ledger;
  }

  void onCallFinished() {
    openCalls.decrementAndGet();
  }

  /// Moves this connection and its usage to the share of the given user or certificate common name.
  public void authenticate(String name) {
    if (!(client.tenant() instanceof Tenant.Authenticated(String current)
        && current.equals(name))) {
      ledger.move(this, new Tenant.Authenticated(name));
    }
  }

  /// Like [#authenticate(String)], but for a token. Verification can be expensive, so `verifier` is
  /// skipped for the connection's most recent token.
  void authenticate(String token, Supplier<Optional<String>> verifier) {
    if (!token.equals(lastToken)) {
      verifier
          .get()
          .ifPresent(name -> {
            authenticate(name);
            lastToken = token;
          });
    }
  }

  /// Returns whether the client can allocate another `bytes`. If not, the request should be
  /// rejected or delayed.
  public boolean canAllocate(long bytes) {
    return !isClosed && ledger.canAllocate(this, bytes);
  }

  /// Returns whether a request of this size could be admitted on an otherwise idle member.
  public boolean fitsWithinSoftLimit(long bytes) {
    return bytes <= ledger.softLimitBytes();
  }

  /// Returns whether usage exceeds the soft limit, in which case deferrable allocations should
  /// wait.
  public boolean isUnderPressure() {
    return ledger.usedBytes() > ledger.softLimitBytes();
  }

  /// Charges heap memory unconditionally, or refunds it if `bytes` is negative. This can evict a
  /// connection.
  public void chargeHeap(long bytes) {
    synchronized (this) {
      long before = usage.chargedBytes();
      usage.heapBytes += bytes;
      reportUsage(before);
    }
    maybeReclaim(bytes);
  }

  /// Charges or refunds a network buffer. This can evict a connection.
  public void chargeBuffer(long bytes) {
    synchronized (this) {
      long before = usage.chargedBytes();
      usage.bufferBytes += bytes;
      usage.transferredBytes += Math.max(0, -bytes);
      reportUsage(before);
    }
    maybeReclaim(bytes);
  }

  /// Records reserved memory, or its release if `bytes` is negative.
  synchronized void addReservedBytes(long bytes) {
    usage.reservedBytes += bytes;
    share.addReservedBytes(bytes);
  }

  synchronized long reservedBytes() {
    return usage.reservedBytes;
  }

  @GuardedBy("this")
  private void reportUsage(long chargedBefore) {
    if (usage.chargedBytes() != chargedBefore) {
      ledger.onCharged(this, chargedBefore, usage.chargedBytes());
    }
  }

  private void maybeReclaim(long bytes) {
    if (bytes > 0) {
      ledger.reclaim(this);
    }
  }

  public synchronized long chargedBytes() {
    return usage.chargedBytes();
  }

  /// Returns the size of the network buffers that are charged.
  public synchronized long bufferBytes() {
    return usage.bufferBytes;
  }

  /// Records that the socket has taken bytes of a response.
  public synchronized void recordSent(long bytes) {
    usage.transferredBytes += bytes;
  }

  /// Returns a number that increases as long as the client is reading: the size of all buffers that
  /// have been sent or freed.
  public synchronized long transferredBytes() {
    return usage.transferredBytes;
  }

  /// Returns the number of this connection's tasks queued or running in any [FairExecutor].
  public int pendingTasks() {
    return tasks.get();
  }

  void onTaskQueued() {
    tasks.incrementAndGet();
  }

  void onTaskFinished() {
    tasks.decrementAndGet();
  }

  /// Returns whether the connection has been closed or evicted, in which case nothing more should
  /// be allocated for it.
  public boolean isClosed() {
    return isClosed;
  }

  /// Returns whether nothing can reach the client anymore. After an eviction, that takes a moment.
  public boolean isDisconnected() {
    return isDisconnected;
  }

  /// Releases the slot of a connection that has ended. Its memory stays charged until it is freed.
  public void close() {
    isDisconnected = true;
    ledger.close(this);
  }

  /// Marks the connection as closed. Its usage is refunded and charged again, so that the ledger
  /// counts it as about to be freed.
  synchronized void markClosed() {
    ledger.onCharged(this, usage.chargedBytes(), 0);
    isClosed = true;
    ledger.onCharged(this, 0, usage.chargedBytes());
  }

  synchronized void moveTo(Tenant tenant, MemoryLedger.Share target) {
    ledger.onCharged(this, usage.chargedBytes(), 0);
    share.addReservedBytes(-usage.reservedBytes);
    target.addReservedBytes(usage.reservedBytes);
    share = target;
    client = new ClientId(tenant, client.connectionId());
    ledger.onCharged(this, 0, usage.chargedBytes());
  }

  synchronized MemoryLedger.Share share() {
    return share;
  }

  /// Schedules the closing of the socket.
  public void disconnect() {
    disconnect.run();
  }

  /// The eviction order, lowest first: connections that never made a call, then idle ones (oldest
  /// first), then busy ones (newest first).
  long retentionPriority() {
    long id = client.connectionId();
    if (openCalls.get() > 0) {
      return Long.MAX_VALUE - id;
    }
    return hasMadeCall ? id : Long.MIN_VALUE + id;
  }

  /// Identifies the client that work is attributed to. Resources are shared equally among tenants,
  /// and then among the connections of each tenant.
  public record ClientId(Tenant tenant, long connectionId) {
    /// Returns a name that is equal for the connections of one tenant, and for no others.
    public String tenantName() {
      return tenant.toString();
    }

    boolean isAnonymous() {
      return tenant instanceof Tenant.Anonymous;
    }

    /// Returns the user name or certificate common name, or an empty string if there is none.
    public String principal() {
      return tenant instanceof Tenant.Authenticated(String name) ? name : "";
    }
  }
}
