package io.kvorum.client;

import io.kvorum.client.ClientException.Outcome;
import io.kvorum.client.core.coordination.PermitHandle;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/// The implementation of [Permit].
final class DefaultPermit implements Permit {
  private final ClientRuntime runtime;
  private final PermitHandle handle;
  private final Duration timeout;
  private volatile boolean wasReleased;

  DefaultPermit(ClientRuntime runtime, PermitHandle handle, Duration timeout) {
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

  /// Whether the permit was closed before it was lost.
  boolean wasReleased() {
    return wasReleased;
  }

  @Override
  public CompletionStage<ClientException> lost() {
    return handle
        .lost()
        .thenApply(
            reason ->
                runtime.isClosed()
                    ? Failures.closed(Outcome.NOT_APPLIED)
                    : Failures.translate(reason))
        .thenApplyAsync(reason -> reason, runtime.callbacks());
  }

  @Override
  public void close() {
    if (handle.isHeld()) {
      wasReleased = true;
    }
    ClientRuntime.awaitRelease(handle.release(), timeout);
  }

  @Override
  public String toString() {
    return "Permit[key=%s, fencingToken=%d]"
        .formatted(handle.queuedKey().key().toStringUtf8(), fencingToken());
  }
}
