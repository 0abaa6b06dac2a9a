package io.kvorum.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;
import io.kvorum.client.ClientException.Outcome;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A bidirectional stream that reconnects to the next endpoint after a failure, for as long as its
/// listener needs it.
///
/// All methods of this class and its listener run serially in `turns`. The next response is
/// requested only after the previous one is handled, so a slow listener applies backpressure to the
/// server.
final class ResumingStream<Q, R> {
  /// Receives the stream's events.
  interface Owner<R> {
    boolean needsStream();

    /// Called when a stream opens. Requests sent on the previous stream must be resent.
    void opened();

    void received(R response);

    /// Called when the stream fails. It is reopened after a backoff.
    void broken();

    /// Called when the server rejects the stream with a non-retryable error.
    void refused(ClientException reason);
  }

  private final Resources resources;
  private final MethodDescriptor<Q, R> method;
  private final Owner<R> owner;
  private final SynchronizationContext turns;

  private @Nullable Session session;
  private boolean reopening;
  private boolean closed;
  private int failures;
  private int tlsMistakes; // consecutive

  ResumingStream(
      Resources resources,
      MethodDescriptor<Q, R> method,
      Owner<R> owner,
      SynchronizationContext turns) {
    this.resources = resources;
    this.method = method;
    this.owner = owner;
    this.turns = turns;
  }

  boolean isOpen() {
    return session != null;
  }

  void open() {
    if (session != null || reopening || closed || !owner.needsStream()) {
      return;
    }
    Session opened = new Session(resources.endpoints().current(), resources.options());
    session = opened;
    ClientCalls.asyncBidiStreamingCall(
        Resources.requiringLeader(opened.endpoint).newCall(method, opened.options), opened);
    owner.opened();
  }

  /// Sends a request, or drops it if no stream is open.
  void send(Q request) {
    Session current = session;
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
  boolean abandonIfLoggedOut(Status refusal) {
    Session current = session;
    if (current == null || !resources.wasLoggedOut(current.options, refusal)) {
      return false;
    }
    abandon(refusal);
    return true;
  }

  private void abandon(Status why) {
    Session current = session;
    if (current != null) {
      current.requests().cancel("stream abandoned", null);
      ended(current, why);
    }
  }

  void closeIfNotNeeded() {
    Session current = session;
    if (current != null && !owner.needsStream()) {
      session = null;
      current.requests().cancel("no longer needed", null);
    }
  }

  void close() {
    closed = true;
    Session current = session;
    session = null;
    if (current != null) {
      current.requests().cancel("client closed", null);
    }
  }

  private void received(Session from, R response) {
    if (session != from) {
      return;
    }
    failures = 0;
    resources.endpoints().answered();
    owner.received(response);
    if (session == from) {
      from.requests().request(1);
    }
  }

  private void ended(Session ended, Status status) {
    if (session != ended) {
      return;
    }
    session = null;
    tlsMistakes = Failures.isOfTls(status) ? tlsMistakes + 1 : 0;
    if (!resources.wasLoggedOut(ended.options, status)) {
      if (Failures.endsStreams(status) || resources.endpoints().isHopeless(tlsMistakes)) {
        owner.refused(new ClientException(Outcome.NOT_DONE, status));
        return;
      }
      resources.endpoints().leave(ended.endpoint);
    }
    failures++;
    reopening = true;
    turns.schedule(
        () -> {
          reopening = false;
          open();
        },
        resources.delayNanos(failures),
        TimeUnit.NANOSECONDS,
        resources.scheduler());
    owner.broken();
  }

  private final class Session implements ClientResponseObserver<Q, R> {
    private final Channel endpoint;
    private final CallOptions options;
    private @Nullable ClientCallStreamObserver<Q> requests;

    Session(Channel endpoint, CallOptions options) {
      this.endpoint = endpoint;
      this.options = options;
    }

    ClientCallStreamObserver<Q> requests() {
      if (requests == null) {
        throw new IllegalStateException("stream not started");
      }
      return requests;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<Q> stream) {
      requests = stream;
      stream.disableAutoRequestWithInitial(1);
    }

    @Override
    public void onNext(R response) {
      turns.execute(() -> received(this, response));
    }

    @Override
    public void onError(Throwable error) {
      Status status = resources.endpoints().explained(endpoint, Status.fromThrowable(error));
      turns.execute(() -> ended(this, status));
    }

    @Override
    public void onCompleted() {
      turns.execute(() -> ended(this, Status.UNAVAILABLE.withDescription("stream ended")));
    }
  }
}
