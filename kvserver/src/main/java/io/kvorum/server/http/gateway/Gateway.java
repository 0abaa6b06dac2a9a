package io.kvorum.server.http.gateway;

import com.google.protobuf.Descriptors;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.kvorum.raft.peer.RequestTarget;
import io.kvorum.server.transport.net.HttpExchange;
import io.kvorum.server.transport.net.ListenerSpec.GrpcServices;
import io.kvorum.server.transport.net.RequestHead;
import io.kvorum.server.transport.net.SimpleHttpResponse;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Serves the client API as JSON under `/v3/` and `/kvorum/v1/`, over POST or WebSocket
/// (spec/api.md §6).
public final class Gateway implements HttpExchange.Handler {
  private static final String ROOT = "/v3/";
  private static final String LEGACY_ROOT = "/v3beta/";
  private static final String KVORUM_ROOT = "/kvorum/v1/";
  private static final String COMMON_NAME_IGNORED =
      "CommonName of client sending a request against gateway will be ignored and not used as"
          + " expected\n";

  private final Map<String, ServerMethodDefinition<?, ?>> methods = new TreeMap<>();
  private final List<ServerStreamTracer.Factory> tracers;
  private final BooleanSupplier isCertAuthEnabled;

  /// @param grpcServices the gRPC services on this port
  /// @param isCertAuthEnabled whether client certificate CNs are currently used as user names
  public Gateway(GrpcServices grpcServices, BooleanSupplier isCertAuthEnabled) {
    this.tracers = grpcServices.tracers();
    this.isCertAuthEnabled = isCertAuthEnabled;
    for (ServerServiceDefinition service : grpcServices.services()) {
      for (ServerMethodDefinition<?, ?> method : grpcServices.intercept(service).getMethods()) {
        grpcServices
            .rpcs()
            .row(method.getMethodDescriptor())
            .paths()
            .forEach(path -> methods.put(path, method));
      }
    }
  }

  /// Returns whether the gateway handles `path`.
  public static boolean handles(String path) {
    return path.startsWith(ROOT) || path.startsWith(LEGACY_ROOT) || path.startsWith(KVORUM_ROOT);
  }

  @Override
  public void handle(HttpExchange exchange) {
    RequestHead request = exchange.request();
    @Nullable ServerMethodDefinition<?, ?> method = methods.get(withCurrentRoot(request.path()));
    boolean hasCommonName = !exchange.commonName().orElse("").isEmpty();
    if (hasCommonName && isCertAuthEnabled.getAsBoolean()) {
      exchange.send(SimpleHttpResponse.text(400, COMMON_NAME_IGNORED));
    } else if (method == null) {
      reject(exchange, Status.NOT_FOUND.withDescription("Not Found"));
    } else if (!request.isWebSocketUpgrade() && !request.method().equals("POST")) {
      reject(exchange, Status.UNIMPLEMENTED.withDescription("Method Not Allowed"));
    } else {
      start(exchange, method);
    }
  }

  /// Like [RequestTarget#redirect], but also adds the trailing slash of the gateway's root.
  public static Optional<String> redirect(RequestTarget requested) {
    var target = new RequestTarget(withCurrentRoot(requested.rawPath()), requested.rawQuery());
    return ROOT.equals(target.normalPath() + "/")
        ? Optional.of(target.withPath(ROOT))
        : target.redirect();
  }

  private static String withCurrentRoot(String path) {
    return path.startsWith(LEGACY_ROOT) ? ROOT + path.substring(LEGACY_ROOT.length()) : path;
  }

  /// Responds with an error in the format of the gateway.
  public static void reject(HttpExchange exchange, Status status) {
    exchange.send(GatewayErrors.toResponse(status, GatewayErrors.unaryError(status)));
  }

  private <ReqT, RespT> void start(
      HttpExchange exchange, ServerMethodDefinition<ReqT, RespT> method) {
    CallHeaders headers;
    try {
      headers = CallHeaders.parse(exchange.request());
    } catch (StatusException e) {
      reject(exchange, e.getStatus());
      return;
    }
    if (exchange.request().isWebSocketUpgrade()
        && !exchange.upgradeToWebSocket(CallHeaders.SUBPROTOCOL)) {
      reject(exchange, Status.INVALID_ARGUMENT.withDescription("invalid WebSocket handshake"));
      return;
    }
    MethodDescriptor<ReqT, RespT> descriptor = method.getMethodDescriptor();
    List<ServerStreamTracer> callTracers =
        tracers.stream()
            .map(tracer ->
                tracer.newServerStreamTracer(descriptor.getFullMethodName(), headers.metadata()))
            .toList();
    new GatewayCall<>(method, protoDescriptor(descriptor), exchange, callTracers, headers.timeout())
        .start(headers.metadata());
  }

  private static Descriptors.MethodDescriptor protoDescriptor(MethodDescriptor<?, ?> method) {
    if (method.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier schema) {
      return schema.getMethodDescriptor();
    }
    throw new IllegalArgumentException(method + " has no proto descriptor");
  }
}
