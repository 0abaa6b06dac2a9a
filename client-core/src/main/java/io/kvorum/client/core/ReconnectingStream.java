package io.kvorum.client.core;

import io.grpc.CallOptions;
import io.grpc.ConnectivityState;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.grpc.SynchronizationContext.ScheduledHandle;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;
import io.kvorum.client.core.RpcException.Outcome;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A bidirectional stream that reconnects to the next endpoint after a failure, for as long as its
/// listener needs it.
///
/// All methods of this class and its listener run serially in `syncContext`. The next response is
/// requested only after the previous one is handled, so a slow listener applies backpressure to the
/// server.
final class ReconnectingStream<ReqT, R> {
  /// How long a stream waits for its connection. gRPC limits only the TCP handshake, which succeeds
  /// even if the server is frozen.
  private static final long CONNECT_TIMEOUT_SECONDS = 5;

  /// Receives the stream's events.
  interface Listener<R> {
    boolean needsStream();

    /// Called when a stream opens. Requests sent on the previous stream must be resent.
    void onOpen();

    void onMessage(R response);

    /// Called when the stream fails. It is reopened after a backoff.
    void onDisconnect(RpcException cause);

    /// Called when the server rejects the stream with a non-retryable error.
    void onFatalError(RpcException reason);
  }

  private final ClientContext clientContext;
  private final MethodDescriptor<ReqT, R> method;
  private final Listener<R> listener;
  private final SynchronizationContext syncContext;

  private @Nullable StreamAttempt activeAttempt;
  private @Nullable ScheduledHandle connectTimer;
  private boolean reconnectScheduled;
  private boolean closed;
  private int failures;
  private int tlsFailures; // consecutive

  ReconnectingStream(
      ClientContext clientContext,
      MethodDescriptor<ReqT, R> method,
      Listener<R> listener,
      SynchronizationContext syncContext) {
    this.clientContext = clientContext;
    this.method = method;
    this.listener = listener;
    this.syncContext = syncContext;
  }

  boolean isOpen() {
    return activeAttempt != null;
  }

  void open() {
    if (activeAttempt != null || reconnectScheduled || closed || !listener.needsStream()) {
      return;
    }
    MemberConnection connection = clientContext.endpointPool().current();
    StreamAttempt attempt = new StreamAttempt(connection, clientContext.callOptions(connection));
    activeAttempt = attempt;
    ClientCalls.asyncBidiStreamingCall(
        connection.leaderChannel().newCall(method, attempt.options), attempt);
    connectTimer =
        syncContext.schedule(
            () -> abandonIfConnecting(connection),
            CONNECT_TIMEOUT_SECONDS,
            TimeUnit.SECONDS,
            clientContext.scheduler());
    listener.onOpen();
  }

  private void abandonIfConnecting(MemberConnection connection) {
    if (connection.state() == ConnectivityState.CONNECTING) {
      abandon(connection.describe(Status.UNAVAILABLE, "timed out connecting"));
    }
  }

  private void clearAttempt() {
    activeAttempt = null;
    if (connectTimer != null) {
      connectTimer.cancel();
    }
  }

  /// Sends a request, or drops it if no stream is open.
  void send(ReqT request) {
    StreamAttempt current = activeAttempt;
    if (current != null) {
      current.requests().onNext(request);
    }
  }

  /// Cancels the stream to an unresponsive member and handles it as a failure.
  void abandon() {
    abandon(Status.UNAVAILABLE.withDescription("timed out waiting for a response"));
  }

  /// Cancels the stream if a request was rejected only because the token is stale. The next stream
  /// re-authenticates.
  ///
  /// @return whether the stream was canceled
  boolean abandonIfStaleToken(Status rejection) {
    StreamAttempt current = activeAttempt;
    if (current == null || !clientContext.invalidateIfStaleToken(current.options, rejection)) {
      return false;
    }
    abandon(rejection);
    return true;
  }

  private void abandon(Status status) {
    StreamAttempt current = activeAttempt;
    if (current != null) {
      current.requests().cancel("stream abandoned", null);
      handleClose(current, status);
    }
  }

  void closeIfUnused() {
    StreamAttempt current = activeAttempt;
    if (current != null && !listener.needsStream()) {
      clearAttempt();
      current.requests().cancel("no longer needed", null);
    }
  }

  void close() {
    closed = true;
    StreamAttempt current = activeAttempt;
    clearAttempt();
    if (current != null) {
      current.requests().cancel("client closed", null);
    }
  }

  private void handleResponse(StreamAttempt attempt, R response) {
    if (activeAttempt != attempt) {
      return;
    }
    failures = 0;
    clientContext.endpointPool().recordSuccess(attempt.connection);
    listener.onMessage(response);
    if (activeAttempt == attempt) {
      attempt.requests().request(1);
    }
  }

  private void handleClose(StreamAttempt attempt, Status status) {
    if (activeAttempt != attempt || clientContext.endpointPool().isClosed()) {
      return;
    }
    clearAttempt();
    tlsFailures = StatusClassifier.isTlsFailure(status) ? tlsFailures + 1 : 0;
    if (!clientContext.invalidateIfStaleToken(attempt.options, status)) {
      if (StatusClassifier.isFatalForStream(status)
          || clientContext.endpointPool().shouldFailFast(tlsFailures)) {
        listener.onFatalError(new RpcException(Outcome.NOT_APPLIED, status));
        return;
      }
      clientContext.endpointPool().failOver(attempt.connection);
    }
    failures++;
    reconnectScheduled = true;
    syncContext.schedule(
        () -> {
          reconnectScheduled = false;
          open();
        },
        clientContext.backoffNanos(failures),
        TimeUnit.NANOSECONDS,
        clientContext.scheduler());
    listener.onDisconnect(new RpcException(Outcome.NOT_APPLIED, status));
  }

  private final class StreamAttempt implements ClientResponseObserver<ReqT, R> {
    private final MemberConnection connection;
    private final CallOptions options;
    private @Nullable ClientCallStreamObserver<ReqT> requests;

    StreamAttempt(MemberConnection connection, CallOptions options) {
      this.connection = connection;
      this.options = options;
    }

    ClientCallStreamObserver<ReqT> requests() {
      if (requests == null) {
        throw new IllegalStateException("stream not started");
      }
      return requests;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<ReqT> stream) {
      requests = stream;
      stream.disableAutoRequestWithInitial(1);
    }

    @Override
    public void onNext(R response) {
      syncContext.execute(() -> handleResponse(this, response));
    }

    @Override
    public void onError(Throwable error) {
      Status status = clientContext.endpointPool().statusOf(connection, error);
      syncContext.execute(() -> handleClose(this, status));
    }

    @Override
    public void onCompleted() {
      syncContext.execute(
          () -> handleClose(this, connection.describe(Status.UNAVAILABLE, "stream ended")));
    }
  }
}
