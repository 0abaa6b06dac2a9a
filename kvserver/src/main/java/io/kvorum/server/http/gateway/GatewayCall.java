package io.kvorum.server.http.gateway;

import com.google.protobuf.Descriptors;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.StatusException;
import io.kvorum.server.pipeline.UnexpectedFailures;
import io.kvorum.server.transport.net.HttpExchange;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A [ServerCall] backed by a JSON HTTP exchange. Like grpc-java's implementation, it delivers
/// inbound messages as the handler requests them and notifies the handler when the call closes.
///
/// The handler can use the call from any thread; its operations run on the event loop, in order.
/// All other state is confined to the event loop.
final class GatewayCall<ReqT, RespT> extends ServerCall<ReqT, RespT> {
  private static final Logger log = LoggerFactory.getLogger(GatewayCall.class);
  private static final ByteBuffer EMPTY_OBJECT =
      ByteBuffer.wrap("{}".getBytes(StandardCharsets.US_ASCII)).asReadOnlyBuffer();
  private static final Status DEADLINE_EXCEEDED =
      Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");

  private final ServerMethodDefinition<ReqT, RespT> method;
  private final Descriptors.MethodDescriptor schema;
  private final HttpExchange exchange;
  private final List<ServerStreamTracer> tracers;
  private final GatewayResponseWriter responseWriter;
  private final Context.CancellableContext context;
  private final JsonObjectSplitter splitter = new JsonObjectSplitter();
  private Listener<ReqT> handler = new Listener<>() {};
  private int demand;
  private volatile boolean isClosed;

  /// @param schema the method's proto descriptor, which determines whether each direction is
  ///   streaming
  /// @param timeout the client's timeout for the whole call
  GatewayCall(
      ServerMethodDefinition<ReqT, RespT> method,
      Descriptors.MethodDescriptor schema,
      HttpExchange exchange,
      List<ServerStreamTracer> tracers,
      Optional<Duration> timeout) {
    this.method = method;
    this.schema = schema;
    this.exchange = exchange;
    this.tracers = tracers;
    this.responseWriter =
        new GatewayResponseWriter(exchange, schema, () -> dispatch(Listener::onReady), this::fail);
    Context filteredContext = responseWriter.addTo(Context.ROOT);
    for (ServerStreamTracer tracer : tracers) {
      filteredContext = tracer.filterContext(filteredContext);
    }
    this.context =
        timeout.isPresent()
            ? filteredContext.withDeadlineAfter(
                TimeUnit.NANOSECONDS.convert(timeout.get()), TimeUnit.NANOSECONDS, exchange.loop())
            : filteredContext.withCancellation();
  }

  void start(Metadata headers) {
    exchange.markGrpcCall(method.getMethodDescriptor());
    dispatch(ignored -> handler = method.getServerCallHandler().startCall(this, headers));
    dispatch(Listener::onReady);
    context.addListener(this::onContextCancelled, exchange.loop());
    exchange.onCancel(() -> {
      responseWriter.discard();
      terminate(Status.CANCELLED, Listener::onCancel);
    });
  }

  /// Fails the call if its deadline has expired.
  private void onContextCancelled(Context cancelled) {
    if (cancelled.cancellationCause() instanceof TimeoutException) {
      fail(DEADLINE_EXCEEDED);
    }
  }

  /// Dispatches an event to the listener unless the call is closed.
  private void dispatch(Consumer<Listener<ReqT>> event) {
    if (!isClosed) {
      runInContext(() -> event.accept(handler));
    }
  }

  /// Runs a task in the call's context. An unexpected exception fails the call.
  private void runInContext(Runnable task) {
    context.run(() -> {
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        log.atError().setCause(e).log("gateway call failed");
        fail(UnexpectedFailures.STATUS);
      }
    });
  }

  @Override
  public void request(int messages) {
    exchange
        .loop()
        .execute(() -> {
          demand += messages;
          readMore();
        });
  }

  private void readMore() {
    if (demand > 0) {
      exchange.body().read(body -> runInContext(() -> onBody(body)));
    }
  }

  /// Parses the next message from the body received so far. If it is incomplete, this is called
  /// again when more data arrives.
  private void onBody(ByteBuffer body) {
    boolean endOfInput = exchange.body().isComplete();
    try {
      OptionalInt end = splitter.next(body, endOfInput);
      if (end.isPresent()) {
        ByteBuffer object = body.slice(0, end.getAsInt());
        body.position(end.getAsInt());
        receive(object);
      } else if (endOfInput && schema.isClientStreaming()) {
        halfClose();
      } else if (endOfInput) {
        receive(EMPTY_OBJECT); // a unary request can have an empty body
      }
    } catch (StatusException e) {
      fail(e.getStatus());
    }
  }

  private void receive(ByteBuffer object) throws StatusException {
    ByteArrayInputStream encoded =
        RequestTranscoder.transcode(object, schema.getInputType(), exchange.body().maxBytes());
    int bytes = encoded.available();
    tracers.forEach(tracer -> tracer.inboundWireSize(bytes));
    ReqT message = method.getMethodDescriptor().parseRequest(encoded);
    demand--;
    dispatch(listener -> listener.onMessage(message));
    if (schema.isClientStreaming()) {
      readMore();
    } else {
      halfClose();
    }
  }

  private void halfClose() {
    exchange.body().discard();
    dispatch(Listener::onHalfClose);
  }

  /// No-op: headers are sent with the first message.
  @Override
  public void sendHeaders(Metadata headers) {}

  @Override
  public void sendMessage(RespT message) {
    if (responseWriter.takeAnnouncement()) {
      return;
    }
    try (InputStream encoded = method.getMethodDescriptor().streamResponse(message)) {
      int bytes = encoded.available();
      tracers.forEach(tracer -> tracer.outboundWireSize(bytes));
      responseWriter.add(encoded);
    } catch (IOException e) { // network memory is exhausted
      responseWriter.reset();
    }
  }

  @Override
  public boolean isReady() {
    return !isClosed && responseWriter.isReady();
  }

  @Override
  public void close(Status status, Metadata trailers) {
    responseWriter.complete(status, () -> terminate(status, Listener::onComplete));
  }

  /// Fails the call because of invalid client input, a timeout, or an interruption.
  private void fail(Status status) {
    if (!isClosed) {
      responseWriter.fail(status);
      terminate(status, Listener::onCancel);
    }
  }

  private void terminate(Status status, Consumer<Listener<ReqT>> event) {
    if (!isClosed) {
      isClosed = true;
      exchange.body().discard();
      tracers.forEach(tracer -> tracer.streamClosed(status));
      runInContext(() -> event.accept(handler));
      context.cancel(null);
    }
  }

  /// Returns whether the call is closed, so that no response is expected.
  @Override
  public boolean isCancelled() {
    return isClosed;
  }

  @Override
  public MethodDescriptor<ReqT, RespT> getMethodDescriptor() {
    return method.getMethodDescriptor();
  }
}
