package io.kvorum.client;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.core.coordination.PermitHandle;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/// The implementation of [Permit].
final class DefaultPermit implements Permit {
  private final ClientRuntime runtime;
  private final PermitHandle handle;
  private final Duration timeout;
  private final Supplier<CompletableFuture<?>> release;

  /// @param release starts the release, and returns what [#close] waits for
  DefaultPermit(
      ClientRuntime runtime,
      PermitHandle handle,
      Duration timeout,
      Supplier<CompletableFuture<?>> release) {
    this.release = release;
    this.runtime = runtime;
    this.handle = handle;
    this.timeout = timeout;
  }

  @Override
  public long fencingToken() {
    return handle.queuedKey().createRevision();
  }

  @Override
  public Bytes key() {
    return Bytes.copyOf(handle.queuedKey().key().toByteArray());
  }

  @Override
  public boolean isHeld() {
    return handle.isHeld();
  }

  @Override
  public OptionalLong leaseId() {
    return handle.lease();
  }

  @Override
  public CompletionStage<ClientException> lost() {
    return handle
        .lost()
        .thenApply(reason ->
            runtime.isClosed() ? Failures.closed(Outcome.NOT_APPLIED) : Failures.translate(reason))
        .thenApplyAsync(reason -> reason, runtime.callbacks());
  }

  @Override
  public void close() {
    ClientRuntime.awaitRelease(release.get(), timeout);
  }

  @Override
  public String toString() {
    return "Permit[key=%s, fencingToken=%d]"
        .formatted(handle.queuedKey().key().toStringUtf8(), fencingToken());
  }
}
