package io.kvorum.admin.console;

import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.kvorum.admin.client.ForwardingClient;
import io.kvorum.common.Threads;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.http.HttpEndpoints;
import io.kvorum.server.http.gateway.Gateway;
import io.kvorum.server.rpc.RpcTable;
import io.kvorum.server.transport.grpc.ClientPort;
import io.kvorum.server.transport.net.ListenerSpec;
import io.kvorum.server.transport.net.ListenerSpec.GrpcServices;
import io.kvorum.server.transport.net.NettyEventLoops;
import io.kvorum.server.transport.net.PortLimits;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// Serves the web console on a loopback port, and forwards its JSON calls to a cluster over gRPC.
/// Whoever knows the [#url] acts with the credentials of the forwarding client.
public final class ConsoleProxy implements AutoCloseable {
  private static final PortLimits LIMITS =
      new PortLimits(
          /* maxConnections= */ 256,
          /* memoryBytes= */ 256L << 20,
          /* responseBytes= */ 0, // it forwards whole messages
          /* maxStreamsPerConnection= */ 100,
          /* maxMessageBytes= */ 16 << 20,
          new PortLimits.KeepAlive(Duration.ofSeconds(5), Duration.ZERO, Duration.ZERO),
          /* reusePort= */ false,
          /* prefaceTimeout= */ Duration.ofSeconds(10),
          /* gracePeriod= */ Duration.ofSeconds(1));

  private final NettyEventLoops loops;
  private final ClientPort port;
  private final String url;

  private ConsoleProxy(NettyEventLoops loops, ClientPort port, String url) {
    this.loops = loops;
    this.port = port;
    this.url = url;
  }

  /// Starts serving.
  ///
  /// @param listenUrl an `http` URL; port 0 selects a free port
  /// @throws IOException if the address is not a loopback address, or cannot be bound
  public static ConsoleProxy start(ListenUrl listenUrl, RpcTable rpcs, ForwardingClient cluster)
      throws IOException {
    if (!InetAddress.getByName(listenUrl.host()).isLoopbackAddress()) {
      throw new IOException("cannot listen on " + listenUrl + ": not a loopback address");
    }
    TokenInterceptor tokens = new TokenInterceptor(new SecureRandom());
    GrpcServices services =
        new GrpcServices(
            rpcs, services(cluster), List.of(tokens), List.of(), UnaryOperator.identity());
    HttpEndpoints http =
        HttpEndpoints.forProxy(
            new ConsoleEndpoint(Threads.threadPerTask("console-files")),
            new Gateway(services, () -> false));
    List<ListenerSpec> listeners = List.of(new ListenerSpec(listenUrl, GrpcServices.none(), http));
    NettyEventLoops loops = NettyEventLoops.start(1);
    try {
      ClientPort port = ClientPort.open(LIMITS, loops, Optional.empty(), listeners, channel -> {});
      int boundPort = ((InetSocketAddress) port.addresses().getFirst()).getPort();
      String origin = listenUrl.value().replaceFirst("\\d+$", String.valueOf(boundPort));
      return new ConsoleProxy(loops, port, origin + "/ui/#token=" + tokens.token());
    } catch (IOException e) {
      loops.close();
      throw e;
    }
  }

  private static List<ServerServiceDefinition> services(ForwardingClient cluster) {
    return Stream.of(
            KVGrpc.getServiceDescriptor(),
            LeaseGrpc.getServiceDescriptor(),
            ClusterGrpc.getServiceDescriptor(),
            MaintenanceGrpc.getServiceDescriptor(),
            AuthGrpc.getServiceDescriptor(),
            AdminGrpc.getServiceDescriptor())
        .map(service -> forward(service, cluster))
        .toList();
  }

  private static ServerServiceDefinition forward(
      ServiceDescriptor service, ForwardingClient cluster) {
    ServerServiceDefinition.Builder builder = ServerServiceDefinition.builder(service.getName());
    for (MethodDescriptor<?, ?> method : service.getMethods()) {
      if (method.getType().clientSendsOneMessage()) {
        builder.addMethod(method, (call, headers) -> ForwardedCall.start(call, cluster));
      }
    }
    return builder.build();
  }

  /// Returns the URL to open. Its secret token is in the fragment, which browsers do not send.
  public String url() {
    return url;
  }

  @Override
  public void close() {
    port.close();
    loops.close();
  }
}
