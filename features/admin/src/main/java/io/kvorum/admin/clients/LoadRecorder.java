package io.kvorum.admin.clients;

import com.google.protobuf.ByteString;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerStreamTracer;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.ConnectionActivity;
import io.kvorum.server.admission.LoadCounter.MessageKind;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Counts every message of the client API by connection, client, and prefix.
///
/// The server must install it in two places. As a stream tracer, it sees the sizes of messages, and
/// must follow the tracer that puts the [CallAccount] into the context. As the innermost
/// interceptor, it sees the decoded requests. A [CallTracer] pairs the two for each call.
///
/// Thread-safe. Each event loop has its own [LoadWindow], so counting takes no lock.
public final class LoadRecorder extends ServerStreamTracer.Factory implements ServerInterceptor {
  @SuppressWarnings("HashCollisions") // event loops are hashed by identity
  private final Map<Executor, LoadWindow> windows = new ConcurrentHashMap<>();

  private final LongSupplier nanoClock;

  public LoadRecorder(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
    return new CallTracer(this);
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    CallTracer tracer = CallTracer.KEY.get();
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      public void onMessage(ReqT request) {
        tracer.onRequest(request);
        super.onMessage(request);
      }
    };
  }

  /// Must be called on the call's event loop.
  void record(CallAccount call, @Nullable ByteString prefix, MessageKind kind, long bytes) {
    ConnectionActivity connection = call.connection().activity();
    connection.recordMessage(kind, bytes);
    window(connection.loop())
        .add(nanoClock.getAsLong(), ClientKey.of(connection, call.client()), prefix, kind, bytes);
  }

  private LoadWindow window(Executor loop) {
    LoadWindow window = windows.get(loop); // computeIfAbsent can lock even if the key is present
    return window != null ? window : windows.computeIfAbsent(loop, key -> new LoadWindow());
  }

  /// Asks each event loop for its recent load.
  List<CompletableFuture<LoadSummary>> summarize() {
    return windows.entrySet().stream()
        .map(entry ->
            CompletableFuture.supplyAsync(
                () -> entry.getValue().summarize(nanoClock.getAsLong()), entry.getKey()))
        .toList();
  }
}
