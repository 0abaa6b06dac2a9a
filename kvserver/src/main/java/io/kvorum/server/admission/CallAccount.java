package io.kvorum.server.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Context;
import java.util.Optional;
import java.util.function.Supplier;

/// The heap that one gRPC call or HTTP request holds, charged to its connection.
///
/// The charge lasts until the call has ended and nothing [retains][#retain] it. A client therefore
/// gets nothing back by cancelling a call whose request still sits in a queue.
///
/// Thread-safe.
public final class CallAccount {
  /// The account of the call that the current thread works for.
  public static final Context.Key<CallAccount> KEY = Context.key("kvorum-call-account");

  private final ConnectionAccount connection;
  private volatile ClientId client;
  private volatile boolean hasEnded;

  @GuardedBy("this")
  private long chargedBytes;

  @GuardedBy("this")
  private int references = 1;

  CallAccount(ConnectionAccount connection) {
    this.connection = connection;
    this.client = connection.client();
  }

  /// Returns the account of the current call. Work that does not come from the network gets an
  /// account without limits.
  public static CallAccount current() {
    CallAccount ofCall = KEY.get();
    return ofCall == null ? ClientBudget.unlimitedConnection().openCall() : ofCall;
  }

  public ConnectionAccount connection() {
    return connection;
  }

  public ClientId client() {
    return client;
  }

  /// Attributes this call, and its connection from now on, to the user who owns a token.
  ///
  /// @param owner verifies the token and returns the user's name, or nothing if it is invalid
  public void authenticate(String token, Supplier<Optional<String>> owner) {
    connection.authenticate(token, owner);
    client = connection.client();
  }

  /// Charges memory that is about to be allocated. Returns false, and charges nothing, if the
  /// client is over its share.
  public boolean tryCharge(long bytes) {
    if (!connection.admits(bytes)) {
      return false;
    }
    charge(bytes);
    return true;
  }

  /// Charges memory that cannot be refused, or refunds it if `bytes` is negative. This may evict a
  /// connection, including this one.
  public void charge(long bytes) {
    if (bytes == 0) {
      return;
    }
    synchronized (this) {
      if (references == 0) {
        return;
      }
      chargedBytes += bytes;
    }
    connection.chargeHeap(bytes);
  }

  /// Keeps the charge in place until the matching [#release].
  public synchronized void retain() {
    references++;
  }

  public void release() {
    long refundBytes;
    synchronized (this) {
      if (--references > 0) {
        return;
      }
      refundBytes = chargedBytes;
      chargedBytes = 0;
    }
    connection.chargeHeap(-refundBytes);
  }

  /// Whether the client no longer waits for a response.
  public boolean hasEnded() {
    return hasEnded;
  }

  /// Ends the call. Called by the event loop of the connection; further calls do nothing.
  public void end() {
    if (!hasEnded) {
      hasEnded = true;
      connection.callEnded();
      release();
    }
  }
}
