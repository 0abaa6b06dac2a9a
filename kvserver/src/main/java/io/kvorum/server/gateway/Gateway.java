package io.kvorum.server.gateway;

import com.google.protobuf.Descriptors;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.kvorum.server.net.HttpAnswer;
import io.kvorum.server.net.HttpExchange;
import io.kvorum.server.net.ListenPoint.GrpcCalls;
import io.kvorum.server.net.RequestHead;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Serves the client API as JSON under `/v3/`, over POST or WebSocket (spec/api.md §6).
public final class Gateway implements HttpExchange.Handler {
  private static final String ROOT = "/v3/";
  private static final String OLD_ROOT = "/v3beta/";
  private static final String NAME_IS_IGNORED =
      "CommonName of client sending a request against gateway will be ignored and not used as"
          + " expected\n";

  private final Map<String, ServerMethodDefinition<?, ?>> methods = new TreeMap<>();
  private final List<ServerStreamTracer.Factory> tracers;
  private final BooleanSupplier certificatesNameUsers;

  /// @param calls the gRPC services on this port
  /// @param certificatesNameUsers whether client certificate CNs are currently used as user names
  public Gateway(GrpcCalls calls, BooleanSupplier certificatesNameUsers) {
    this.tracers = calls.tracers();
    this.certificatesNameUsers = certificatesNameUsers;
    for (ServerServiceDefinition service : calls.services()) {
      for (ServerMethodDefinition<?, ?> method : calls.guarded(service).getMethods()) {
        GatewayPaths.of(method.getMethodDescriptor().getFullMethodName())
            .forEach(path -> methods.put(path, method));
      }
    }
  }

  /// Returns whether the gateway handles `path`.
  public static boolean owns(String path) {
    return path.startsWith(ROOT) || path.startsWith(OLD_ROOT);
  }

  @Override
  public void handle(HttpExchange exchange) {
    RequestHead request = exchange.request();
    @Nullable ServerMethodDefinition<?, ?> method = methods.get(path(request));
    boolean hasCommonName = !exchange.commonName().orElse("").isEmpty();
    if (hasCommonName && certificatesNameUsers.getAsBoolean()) {
      exchange.send(HttpAnswer.text(400, NAME_IS_IGNORED));
    } else if (method == null) {
      refuse(exchange, Status.NOT_FOUND.withDescription("Not Found"));
    } else if (!request.wantsWebSocket() && !request.method().equals("POST")) {
      refuse(exchange, Status.UNIMPLEMENTED.withDescription("Method Not Allowed"));
    } else {
      start(exchange, method);
    }
  }

  private static String path(RequestHead request) {
    String path = request.path();
    return path.startsWith(OLD_ROOT) ? ROOT + path.substring(OLD_ROOT.length()) : path;
  }

  private static void refuse(HttpExchange exchange, Status status) {
    exchange.send(GatewayErrors.answer(status, GatewayErrors.wholeAnswer(status)));
  }

  private <Q, A> void start(HttpExchange exchange, ServerMethodDefinition<Q, A> method) {
    CallHeaders headers;
    try {
      headers = CallHeaders.of(exchange.request());
    } catch (StatusException e) {
      refuse(exchange, e.getStatus());
      return;
    }
    if (exchange.request().wantsWebSocket() && !exchange.openWebSocket(CallHeaders.SUBPROTOCOL)) {
      refuse(exchange, Status.INVALID_ARGUMENT.withDescription("invalid WebSocket handshake"));
      return;
    }
    MethodDescriptor<Q, A> descriptor = method.getMethodDescriptor();
    List<ServerStreamTracer> own =
        tracers.stream()
            .map(
                tracer ->
                    tracer.newServerStreamTracer(
                        descriptor.getFullMethodName(), headers.metadata()))
            .toList();
    new GatewayCall<>(method, schemaOf(descriptor), exchange, own, headers.timeout())
        .start(headers.metadata());
  }

  private static Descriptors.MethodDescriptor schemaOf(MethodDescriptor<?, ?> method) {
    if (method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier schema) {
      return schema.getMethodDescriptor();
    }
    throw new IllegalArgumentException(method + " is not a method of a proto file");
  }
}
