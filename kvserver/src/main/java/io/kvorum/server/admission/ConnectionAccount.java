package io.kvorum.server.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/// The memory that one connection holds: its network buffers, and the heap of its calls.
///
/// ```
/// charge = heap + max(0, buffers - prepaid)
/// ```
///
/// Large responses reserve their buffers from a budget of their own, where they can wait instead of
/// being rejected. That reservation is *prepaid* here, so that the bytes are not counted twice.
///
/// Thread-safe.
public final class ConnectionAccount {
  private final ClientBudget budget;
  private final Runnable disconnect;
  private final AtomicInteger openCalls = new AtomicInteger();
  private final AtomicInteger tasks = new AtomicInteger();
  private volatile ClientId client;
  private volatile String lastToken = "";
  private volatile boolean hasCalled;
  private volatile boolean isClosed;

  @GuardedBy("this")
  private final Usage usage = new Usage();

  @GuardedBy("this")
  private ClientBudget.Share share;

  private static final class Usage {
    long heapBytes;
    long bufferBytes;
    long prepaidBytes;
    long freedBufferBytes;

    long chargedBytes() {
      return heapBytes + Math.max(0, bufferBytes - prepaidBytes);
    }
  }

  ConnectionAccount(
      ClientBudget budget, ClientId client, ClientBudget.Share share, Runnable disconnect) {
    this.budget = budget;
    this.client = client;
    this.share = share;
    this.disconnect = disconnect;
  }

  public ClientId client() {
    return client;
  }

  /// Opens the account of a call. The caller must [end][CallAccount#end] it.
  public CallAccount openCall() {
    hasCalled = true;
    openCalls.incrementAndGet();
    return new CallAccount(this);
  }

  void callEnded() {
    openCalls.decrementAndGet();
  }

  /// Moves this connection, with all that it holds, to the share of a user or a certificate.
  public void authenticate(String name) {
    if (!(client.tenant() instanceof Tenant.Authenticated(String known) && known.equals(name))) {
      budget.move(this, new Tenant.Authenticated(name));
    }
  }

  /// Like [#authenticate(String)], for a token. Verifying a token can be expensive, so `owner` is
  /// not called again for the one that the connection used last.
  void authenticate(String token, Supplier<Optional<String>> owner) {
    if (!token.equals(lastToken)) {
      owner
          .get()
          .ifPresent(
              name -> {
                authenticate(name);
                lastToken = token;
              });
    }
  }

  /// Whether the client may have `bytes` more. If not, its request should be rejected or wait.
  public boolean admits(long bytes) {
    return !isClosed && budget.admits(this, bytes);
  }

  /// Whether a request of this size can be admitted at all, when the member is otherwise idle.
  public boolean couldAdmit(long bytes) {
    return bytes <= budget.softLimitBytes();
  }

  /// Whether the budget is so full that memory should only be taken if it cannot wait.
  public boolean isUnderPressure() {
    return budget.usedBytes() > budget.softLimitBytes();
  }

  /// Charges heap that cannot be refused, or refunds it. This may evict a connection.
  public void chargeHeap(long bytes) {
    synchronized (this) {
      long before = usage.chargedBytes();
      usage.heapBytes += bytes;
      post(before);
    }
    reclaimAfter(bytes);
  }

  /// Charges a network buffer, or refunds it. This may evict a connection.
  public void chargeBuffer(long bytes) {
    synchronized (this) {
      long before = usage.chargedBytes();
      usage.bufferBytes += bytes;
      usage.freedBufferBytes += Math.max(0, -bytes);
      post(before);
    }
    reclaimAfter(bytes);
  }

  /// Records buffers that another budget pays for, or the end of that if `bytes` is negative.
  public synchronized void prepay(long bytes) {
    long before = usage.chargedBytes();
    usage.prepaidBytes += bytes;
    post(before);
  }

  @GuardedBy("this")
  private void post(long chargedBefore) {
    long change = usage.chargedBytes() - chargedBefore;
    if (change != 0) {
      budget.post(share, change, isClosed);
    }
  }

  private void reclaimAfter(long bytes) {
    if (bytes > 0) {
      budget.reclaim(this);
    }
  }

  public synchronized long chargedBytes() {
    return usage.chargedBytes();
  }

  /// The size of the network buffers that are in use, prepaid or not.
  public synchronized long bufferBytes() {
    return usage.bufferBytes;
  }

  /// The total size of the buffers that have been freed. It grows while the client reads.
  public synchronized long freedBufferBytes() {
    return usage.freedBufferBytes;
  }

  public synchronized boolean hasPrepaidBuffers() {
    return usage.prepaidBytes > 0;
  }

  /// The number of this connection's tasks that wait or run in any [FairExecutor].
  public int pendingTasks() {
    return tasks.get();
  }

  void taskQueued() {
    tasks.incrementAndGet();
  }

  void taskFinished() {
    tasks.decrementAndGet();
  }

  /// Whether the connection has been closed or evicted. Nothing should be allocated for it then.
  public boolean isClosed() {
    return isClosed;
  }

  /// Gives up the connection's slot. Its memory stays charged until it is freed.
  public void close() {
    budget.close(this);
  }

  synchronized void markClosed() {
    budget.post(share, -usage.chargedBytes(), false);
    isClosed = true;
    budget.post(share, usage.chargedBytes(), true);
  }

  synchronized void moveTo(Tenant tenant, ClientBudget.Share target) {
    budget.post(share, -usage.chargedBytes(), false);
    share = target;
    client = new ClientId(tenant, client.connectionId());
    budget.post(share, usage.chargedBytes(), false);
  }

  synchronized ClientBudget.Share share() {
    return share;
  }

  void disconnect() {
    disconnect.run();
  }

  /// Orders connections by what their client would lose, least first: those that never made a call,
  /// then idle ones, the oldest first, and then busy ones, the newest first.
  long value() {
    long id = client.connectionId();
    if (openCalls.get() > 0) {
      return Long.MAX_VALUE - id;
    }
    return hasCalled ? id : Long.MIN_VALUE + id;
  }
}
