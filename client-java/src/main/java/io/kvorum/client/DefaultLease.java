package io.kvorum.client;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.ClientException.Reason;
import io.kvorum.client.core.KeepAlive;
import io.kvorum.client.core.LeaseClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.proto.etcd.LeaseGrantResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

/// The implementation of [Lease].
final class DefaultLease implements Lease, ClientRuntime.Resource {
  private final ClientRuntime runtime;
  private final KeepAlive keepAlive;
  private final Duration timeout;
  private final CompletableFuture<ClientException> lost = new CompletableFuture<>();
  private final AtomicBoolean closed = new AtomicBoolean();
  private final CompletableFuture<Boolean> revoked = new CompletableFuture<>();

  private DefaultLease(ClientRuntime runtime, KeepAlive keepAlive, Duration timeout) {
    this.runtime = runtime;
    this.keepAlive = keepAlive;
    this.timeout = timeout;
  }

  static Lease open(ClientRuntime runtime, Duration ttl, Duration timeout) {
    LeaseClient leases = runtime.rpc().lease().withTimeout(timeout);
    long sentNanos = System.nanoTime();
    LeaseGrantResponse granted = grant(runtime, leases, ttl);
    KeepAlive keepAlive =
        leases.keepAlive(granted.getID(), Duration.ofSeconds(granted.getTTL()), sentNanos);
    DefaultLease lease = new DefaultLease(runtime, keepAlive, timeout);
    try {
      runtime.register(lease);
    } catch (ClientException e) {
      keepAlive.close();
      throw e;
    }
    var unused = keepAlive.lost().thenAccept(lease::onKeepAliveLost);
    return lease;
  }

  /// Grants a lease. A failure always has the outcome `NOT_APPLIED`: a lease whose ID nobody has
  /// learned has no keys, and expires.
  private static LeaseGrantResponse grant(ClientRuntime runtime, LeaseClient leases, Duration ttl) {
    Duration validTtl = Durations.requirePositive(ttl, "ttl");
    try {
      return StoreCall.write(runtime, () -> leases.grant(validTtl), response -> response).execute();
    } catch (ClientException e) {
      throw Failures.withOutcome(e, Outcome.NOT_APPLIED);
    }
  }

  @Override
  public long id() {
    return keepAlive.id();
  }

  @Override
  public boolean isAlive() {
    return !closed.get() && keepAlive.remaining().compareTo(Duration.ZERO) > 0;
  }

  @Override
  public CompletionStage<ClientException> lost() {
    return lost.minimalCompletionStage();
  }

  @Override
  public void close() {
    revoke();
    ClientRuntime.awaitRelease(revoked, timeout);
  }

  @Override
  public CompletableFuture<?> onClientClose(ClientException reason) {
    end(reason);
    return revoked;
  }

  /// Revokes the lease in case it still exists, so that a reported loss is final.
  private void onKeepAliveLost(RpcException cause) {
    end(
        new ClientException(
            Reason.LEASE_LOST,
            Outcome.NOT_APPLIED,
            "the lease was lost: " + cause.getMessage(),
            cause.getCause()));
  }

  private void end(ClientException reason) {
    if (revoke()) {
      runtime.callbacks().execute(() -> lost.complete(reason));
    }
  }

  /// Starts to revoke the lease, and returns false if that has already happened. The lease stays
  /// registered meanwhile, so that closing the client waits for the response.
  private boolean revoke() {
    if (!closed.compareAndSet(false, true)) {
      return false;
    }
    keepAlive.close();
    var unused =
        runtime
            .revoke(id(), timeout)
            .thenRun(() -> {
              runtime.unregister(this);
              revoked.complete(true);
            });
    return true;
  }
}
