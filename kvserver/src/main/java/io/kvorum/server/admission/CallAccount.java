package io.kvorum.server.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Context;
import io.kvorum.server.admission.ConnectionAccount.ClientId;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Tracks the heap used by one gRPC call or HTTP request and charges it to the connection.
///
/// The charge is held until the call has finished and is no longer [retained][#retain], so a client
/// cannot reclaim budget by canceling a call whose request is still queued.
///
/// Thread-safe.
public final class CallAccount {
  /// The context key for the current call's account.
  public static final Context.Key<CallAccount> KEY = Context.key("kvorum-call-account");

  private final ConnectionAccount connection;
  private volatile ClientId client;
  private volatile boolean isFinished;
  private final AtomicInteger pins = new AtomicInteger();
  private volatile boolean isRefused;
  private volatile @Nullable Object request;

  @GuardedBy("this")
  private long chargedBytes;

  @GuardedBy("this")
  private int refCount = 1;

  CallAccount(ConnectionAccount connection) {
    this.connection = connection;
    this.client = connection.client();
  }

  /// Returns the current call's account, or a new one with a minimal budget for work that did not
  /// originate from a client.
  public static CallAccount current() {
    CallAccount account = KEY.get();
    return account == null ? MemoryLedger.internalConnection().openCall() : account;
  }

  public ConnectionAccount connection() {
    return connection;
  }

  public ClientId client() {
    return client;
  }

  /// Attributes this call, and its connection from now on, to the owner of a token.
  ///
  /// @param verifier verifies the token and returns the user name, or empty if the token is invalid
  public void authenticate(String token, Supplier<Optional<String>> verifier) {
    connection.authenticate(token, verifier);
    client = connection.client();
  }

  /// Charges memory that is about to be allocated. Returns false without charging if the client is
  /// over its share, in which case the caller must reject the call.
  public boolean tryCharge(long bytes) {
    if (!connection.canAllocate(bytes)) {
      recordRefusal(Refusals.Reason.MEMORY);
      return false;
    }
    charge(bytes);
    return true;
  }

  /// Charges memory unconditionally, or refunds it if `bytes` is negative. This can evict a
  /// connection, including this one.
  public void charge(long bytes) {
    if (bytes == 0) {
      return;
    }
    synchronized (this) {
      if (refCount == 0) {
        return;
      }
      chargedBytes += bytes;
    }
    connection.chargeHeap(bytes);
  }

  /// Asks for the memory for an upload, and waits fairly if there is none. The caller must release
  /// the reservation, even if it was never granted.
  ///
  /// @param bytes is reduced to the limit of the queue
  /// @param onGranted runs on any thread, possibly before this method returns, and must not block
  /// @param onPreempted runs likewise if the memory has been given to another client. It must end
  ///   the call
  public Reservation reserve(long bytes, Runnable onGranted, Runnable onPreempted) {
    UploadQueue queue = connection.ledger().uploads();
    return queue.reserve(this, Math.min(bytes, queue.limitBytes()), onGranted, onPreempted);
  }

  /// Returns an empty grant of the memory for responses. The caller must release what it takes.
  public SparePool.Grant takeResponseMemory() {
    return connection.ledger().responses().open(this);
  }

  /// Like [#takeResponseMemory], for bytes that other calls can send too.
  public SparePool.Grant takeSharedResponseMemory() {
    return connection.ledger().responses().openShared();
  }

  /// Holds the charge until the matching [#release].
  public synchronized void retain() {
    refCount++;
  }

  public void release() {
    long refundBytes;
    synchronized (this) {
      if (--refCount > 0) {
        return;
      }
      refundBytes = chargedBytes;
      chargedBytes = 0;
    }
    connection.chargeHeap(-refundBytes);
  }

  /// Records that the call holds spare memory or a snapshot of the store, until the matching
  /// [#unpin]. Only such a call is ended if its client stops reading.
  public void pin() {
    pins.incrementAndGet();
  }

  public void unpin() {
    pins.decrementAndGet();
  }

  public boolean isPinning() {
    return pins.get() > 0;
  }

  /// Records that the member rejects or ends this call. Only the first reason counts.
  public void recordRefusal(Refusals.Reason reason) {
    if (!isRefused) {
      isRefused = true;
      connection.recordRefusal(reason);
    }
  }

  /// Keeps a unary call's request for the log of slow calls, or drops it if it is `null`. It must
  /// stay charged until the call ends.
  public void setRequest(@Nullable Object decoded) {
    request = decoded;
  }

  public @Nullable Object request() {
    return request;
  }

  /// Returns whether the client has stopped waiting for a response.
  public boolean isFinished() {
    return isFinished;
  }

  /// Marks the call as finished. Called on the connection's event loop; idempotent.
  public void finish() {
    if (!isFinished) {
      isFinished = true;
      connection.onCallFinished();
      release();
    }
  }
}
