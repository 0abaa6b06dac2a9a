package io.kvorum.client.core;

import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.kvorum.client.core.RpcException.Outcome;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// The lifecycle of a call across its attempts. It ends once: with a response, with a failure, or
/// because the caller has abandoned it. Thread-safe.
final class CallLifecycle<R> {
  private static final System.Logger log = System.getLogger(CallLifecycle.class.getName());

  private final ClientContext clientContext;
  private final MethodDescriptor<?, R> method;
  private final long startNanos = System.nanoTime();
  private final long timeoutNanos;
  private final RpcFuture<R> result = new RpcFuture<>(this::abandon);
  private final AtomicBoolean ended = new AtomicBoolean();
  private final AtomicReference<@Nullable Attempt> latestAttempt = new AtomicReference<>();
  private final CallObserver observer;
  private @Nullable Metadata metadata; // null if there is none; set only by the constructor
  private volatile boolean isAbandoned;

  private record Attempt(int number, ClientCall<?, ?> rpc) {}

  CallLifecycle(ClientContext clientContext, MethodDescriptor<?, R> method, Duration timeout) {
    this.clientContext = clientContext;
    this.method = method;
    this.timeoutNanos = TimeUnit.NANOSECONDS.convert(timeout);
    this.observer = startObserving();
  }

  private CallObserver startObserving() {
    try {
      return clientContext.callObserver().onStart(method.getFullMethodName(), this::addHeader);
    } catch (RuntimeException e) {
      log.log(Level.WARNING, "the call listener threw an exception", e);
      return clientContext.callObserver();
    }
  }

  private void addHeader(String name, String value) {
    if (metadata == null) {
      metadata = new Metadata();
    }
    metadata.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
  }

  /// Returns a channel that sends the headers that the observer has added.
  Channel withMetadata(Channel channel) {
    return metadata == null
        ? channel
        : ClientInterceptors.intercept(
            channel, MetadataUtils.newAttachHeadersInterceptor(metadata));
  }

  CompletableFuture<R> result() {
    return result;
  }

  /// Whether the call has ended, so that it must not be attempted again.
  boolean hasEnded() {
    return ended.get();
  }

  long remainingNanos() {
    return timeoutNanos - (System.nanoTime() - startNanos);
  }

  /// Makes abandoning the call cancel an attempt that has started. Canceling also discards a
  /// request that gRPC has buffered while it connects.
  ///
  /// @param number increases with each attempt. An attempt can fail, and its retry can start,
  ///   before it gets here
  void onAttemptStarted(int number, ClientCall<?, R> started) {
    latestAttempt.updateAndGet(latest ->
        latest != null && latest.number() > number ? latest : new Attempt(number, started));
    if (isAbandoned) {
      cancelAttempt();
    }
  }

  void succeed(@Nullable R response) {
    if (ended.compareAndSet(false, true)) {
      report(Optional.empty());
      clientContext.executor().execute(() -> result.succeed(response));
    }
  }

  void fail(RpcException failure) {
    if (ended.compareAndSet(false, true)) {
      report(Optional.of(failure));
      clientContext.executor().execute(() -> result.fail(failure));
    }
  }

  private void abandon() {
    if (ended.compareAndSet(false, true)) {
      isAbandoned = true;
      cancelAttempt();
      report(
          Optional.of(
              new RpcException(
                  Outcome.UNKNOWN, Status.CANCELLED.withDescription(RpcException.ABANDONED))));
    }
  }

  private void cancelAttempt() {
    Attempt current = latestAttempt.get();
    if (current != null) {
      current.rpc().cancel(RpcException.ABANDONED, null);
    }
  }

  private void report(Optional<RpcException> failure) {
    Duration latency = Duration.ofNanos(System.nanoTime() - startNanos);
    try {
      observer.onCall(method.getFullMethodName(), latency, failure);
    } catch (Throwable e) { // whatever it throws, the future must still complete
      log.log(Level.WARNING, "the call listener threw an exception", e);
    }
  }
}
