package io.kvorum.server.gateway;

import com.google.protobuf.Descriptors;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.StatusException;
import io.kvorum.server.net.CallStream;
import io.kvorum.server.net.HttpExchange;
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
final class GatewayCall<Q, A> extends ServerCall<Q, A> {
  private static final Logger log = LoggerFactory.getLogger(GatewayCall.class);
  private static final ByteBuffer NO_FIELDS =
      ByteBuffer.wrap("{}".getBytes(StandardCharsets.US_ASCII)).asReadOnlyBuffer();
  private static final Status TOO_LATE =
      Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");
  private static final Status FAILED =
      Status.UNKNOWN.withDescription("Application error processing RPC"); // as in grpc-java

  private final ServerMethodDefinition<Q, A> method;
  private final Descriptors.MethodDescriptor schema;
  private final HttpExchange exchange;
  private final List<ServerStreamTracer> tracers;
  private final Answers answers;
  private final Context.CancellableContext context;
  private final JsonObjects objects = new JsonObjects();
  private Listener<Q> handler = new Listener<>() {};
  private int wantedMessages;
  private volatile boolean isOver;

  /// @param schema the method's proto descriptor, which determines whether each direction is
  ///   streaming
  /// @param timeout the client's timeout for the whole call
  GatewayCall(
      ServerMethodDefinition<Q, A> method,
      Descriptors.MethodDescriptor schema,
      HttpExchange exchange,
      List<ServerStreamTracer> tracers,
      Optional<Duration> timeout) {
    this.method = method;
    this.schema = schema;
    this.exchange = exchange;
    this.tracers = tracers;
    this.answers = new Answers(exchange, schema, () -> tell(Listener::onReady));
    Context traced = traced(tracers, answers);
    this.context =
        timeout.isPresent()
            ? traced.withDeadlineAfter(
                TimeUnit.NANOSECONDS.convert(timeout.get()), TimeUnit.NANOSECONDS, exchange.loop())
            : traced.withCancellation();
  }

  /// Returns the context after applying each tracer's filter, as grpc-java does.
  private static Context traced(List<ServerStreamTracer> tracers, CallStream body) {
    Context opening = Context.ROOT.withValue(CallStream.OPENING, body);
    Context before = opening.attach();
    try {
      Context traced = Context.ROOT;
      for (ServerStreamTracer tracer : tracers) {
        traced = tracer.filterContext(traced);
      }
      return traced;
    } finally {
      opening.detach(before);
    }
  }

  void start(Metadata headers) {
    exchange.answersCall(method.getMethodDescriptor());
    tell(ignored -> handler = method.getServerCallHandler().startCall(this, headers));
    tell(Listener::onReady);
    context.addListener(this::contextEnded, exchange.loop());
    exchange.onCancel(
        () -> {
          answers.drop();
          end(Status.CANCELLED, Listener::onCancel);
        });
  }

  /// Fails the call if its deadline has expired or the server has reset it (`CallResets`).
  private void contextEnded(Context ended) {
    if (ended.cancellationCause() instanceof TimeoutException) {
      refuse(TOO_LATE);
    }
  }

  /// Dispatches an event to the listener unless the call is closed.
  private void tell(Consumer<Listener<Q>> event) {
    if (!isOver) {
      run(() -> event.accept(handler));
    }
  }

  /// Runs a task in the call's context. An unexpected exception fails the call.
  private void run(Runnable part) {
    context.run(
        () -> {
          try {
            part.run();
          } catch (RuntimeException | Error e) {
            log.atError().setCause(e).log("gateway call failed");
            refuse(FAILED);
          }
        });
  }

  @Override
  public void request(int messages) {
    exchange
        .loop()
        .execute(
            () -> {
              wantedMessages += messages;
              readOn();
            });
  }

  private void readOn() {
    if (wantedMessages > 0) {
      exchange.body().read(body -> run(() -> take(body)));
    }
  }

  /// Parses the next message from the body received so far. If it is incomplete, this is called
  /// again when more data arrives.
  private void take(ByteBuffer body) {
    boolean isEnd = exchange.body().hasEnded();
    try {
      OptionalInt end = objects.next(body, isEnd);
      if (end.isPresent()) {
        ByteBuffer object = body.slice(0, end.getAsInt());
        body.position(end.getAsInt());
        receive(object);
      } else if (isEnd && schema.isClientStreaming()) {
        receiveEnd();
      } else if (isEnd) {
        receive(NO_FIELDS); // a unary request can have an empty body
      }
    } catch (StatusException e) {
      refuse(e.getStatus());
    }
  }

  private void receive(ByteBuffer object) throws StatusException {
    ByteArrayInputStream encoded =
        RequestReader.read(object, schema.getInputType(), exchange.body().maxBytes());
    int bytes = encoded.available();
    tracers.forEach(tracer -> tracer.inboundWireSize(bytes));
    Q message = method.getMethodDescriptor().parseRequest(encoded);
    wantedMessages--;
    tell(listener -> listener.onMessage(message));
    if (schema.isClientStreaming()) {
      readOn();
    } else {
      receiveEnd();
    }
  }

  private void receiveEnd() {
    exchange.body().drop();
    tell(Listener::onHalfClose);
  }

  /// No-op: headers are sent with the first message.
  @Override
  public void sendHeaders(Metadata headers) {}

  @Override
  public void sendMessage(A message) {
    try (InputStream encoded = method.getMethodDescriptor().streamResponse(message)) {
      int bytes = encoded.available();
      tracers.forEach(tracer -> tracer.outboundWireSize(bytes));
      answers.add(encoded);
    } catch (IOException e) { // network memory is exhausted
      answers.reset();
    }
  }

  @Override
  public boolean isReady() {
    return !isOver && answers.isReady();
  }

  @Override
  public void close(Status status, Metadata trailers) {
    answers.end(status, () -> end(status, Listener::onComplete));
  }

  /// Fails the call because of invalid client input or a timeout.
  private void refuse(Status status) {
    if (!isOver) {
      answers.fail(status);
      end(status, Listener::onCancel);
    }
  }

  private void end(Status status, Consumer<Listener<Q>> event) {
    if (!isOver) {
      isOver = true;
      exchange.body().drop();
      tracers.forEach(tracer -> tracer.streamClosed(status));
      run(() -> event.accept(handler));
      context.cancel(null);
    }
  }

  /// Returns whether the call is closed, so that no response is expected.
  @Override
  public boolean isCancelled() {
    return isOver;
  }

  @Override
  public MethodDescriptor<Q, A> getMethodDescriptor() {
    return method.getMethodDescriptor();
  }
}
