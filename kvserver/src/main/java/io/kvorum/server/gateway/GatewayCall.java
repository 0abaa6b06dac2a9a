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

/// One call in JSON. It does for the handler what a call of grpc-java does: it passes on the
/// client's messages as the handler asks for them, and tells it how the call has ended.
///
/// The handler may use the call from any thread. The event loop does what it asks for, in the same
/// order. Everything else here belongs to the event loop.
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

  /// @param schema the method in the proto file, which says what is a stream
  /// @param timeout the time within which the client wants the whole answer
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

  /// Returns a context to which the tracers have added theirs, as for a gRPC call.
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

  /// Ends the call if its time is over, or if the server has reset it (`CallResets`).
  private void contextEnded(Context ended) {
    if (ended.cancellationCause() instanceof TimeoutException) {
      refuse(TOO_LATE);
    }
  }

  /// Tells the handler of an event, unless the call has ended.
  private void tell(Consumer<Listener<Q>> event) {
    if (!isOver) {
      run(() -> event.accept(handler));
    }
  }

  /// Runs a part of the call. If it fails unexpectedly, the client gets an error.
  private void run(Runnable part) {
    context.run(
        () -> {
          try {
            part.run();
          } catch (RuntimeException | Error e) {
            log.atError().setCause(e).log("a call in JSON has failed");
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

  /// Looks for the next message in what has come of the body. If there is none, this is called
  /// again when more has come.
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
        receive(NO_FIELDS); // a single request may have no body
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

  /// Does nothing: the answer begins with its first message.
  @Override
  public void sendHeaders(Metadata headers) {}

  @Override
  public void sendMessage(A message) {
    try (InputStream encoded = method.getMethodDescriptor().streamResponse(message)) {
      int bytes = encoded.available();
      tracers.forEach(tracer -> tracer.outboundWireSize(bytes));
      answers.add(encoded);
    } catch (IOException e) { // there is no network memory left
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

  /// Fails the call because of something that the client has sent, or because it takes too long.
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

  /// Whether nobody waits for an answer any more.
  @Override
  public boolean isCancelled() {
    return isOver;
  }

  @Override
  public MethodDescriptor<Q, A> getMethodDescriptor() {
    return method.getMethodDescriptor();
  }
}
