package io.kvorum.server.transport.net;

import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.kvorum.raft.peer.TcpChannels;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.rpc.RpcTable;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.DomainSocketAddress;
import java.io.IOException;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;

/// A listen URL and the services exposed on it.
public record ListenerSpec(ListenUrl url, GrpcServices grpc, HttpExchange.Handler http) {

  /// The gRPC services of a port, or [#none()] if it only serves HTTP.
  ///
  /// @param services the services, excluding health and reflection, which the port adds
  /// @param decodingLimiter applies the request decoding limits to a service added by the port
  public record GrpcServices(
      RpcTable rpcs,
      List<ServerServiceDefinition> services,
      List<ServerInterceptor> interceptors,
      List<ServerStreamTracer.Factory> tracers,
      UnaryOperator<ServerServiceDefinition> decodingLimiter) {

    public GrpcServices {
      services = List.copyOf(services);
      interceptors = List.copyOf(interceptors);
      tracers = List.copyOf(tracers);
    }

    private static final GrpcServices NONE = withTracers(List.of());

    public static GrpcServices none() {
      return NONE;
    }

    /// Stands for the services that will be attached later.
    public static GrpcServices withTracers(List<ServerStreamTracer.Factory> tracers) {
      return new GrpcServices(
          RpcTable.SERVER, List.of(), List.of(), tracers, UnaryOperator.identity());
    }

    /// Wraps a service in the port's interceptors.
    public ServerServiceDefinition intercept(ServerServiceDefinition service) {
      return ServerInterceptors.interceptForward(service, interceptors);
    }
  }

  /// Returns a listener for each configured URL, including metrics URLs. Client URLs serve both
  /// gRPC and HTTP, unless separate HTTP URLs are configured.
  ///
  /// @param acceptsGrpc whether the client URLs currently accept HTTP/2 connections
  /// @param onGrpcClient runs for each client that opens one
  public static List<ListenerSpec> of(
      MemberConfig.Listeners listeners,
      GrpcServices grpc,
      BooleanSupplier acceptsGrpc,
      Runnable onGrpcClient,
      HttpExchange.Handler http,
      HttpExchange.Handler metrics) {
    List<ListenerSpec> specs = new ArrayList<>();
    HttpExchange.Handler clientUrlHandler =
        new HttpExchange.Handler() {
          @Override
          public void handle(HttpExchange exchange) {
            if (listeners.httpUrls().isEmpty()) {
              http.handle(exchange);
            } else {
              exchange.send(SimpleHttpResponse.NOT_FOUND);
            }
          }

          @Override
          public boolean acceptsHttp2() {
            return acceptsGrpc.getAsBoolean();
          }

          @Override
          public void onHttp2Preface() {
            onGrpcClient.run();
          }
        };
    listeners.clientUrls().forEach(url -> specs.add(new ListenerSpec(url, grpc, clientUrlHandler)));
    listeners
        .httpUrls()
        .forEach(url -> specs.add(new ListenerSpec(url, GrpcServices.none(), http)));
    listeners
        .metricsUrls()
        .forEach(url -> specs.add(new ListenerSpec(url, GrpcServices.none(), metrics)));
    return List.copyOf(specs);
  }

  /// Returns whether `other` exposes the same services at the same address and differs only in its
  /// use of TLS.
  public boolean sharesSocketWith(ListenerSpec other) {
    return url.scheme().usesTls() != other.url.scheme().usesTls()
        && url.scheme().isUnixSocket() == other.url.scheme().isUnixSocket()
        && url.address().equals(other.url.address())
        && grpc.equals(other.grpc)
        && http.equals(other.http);
  }

  /// Returns the address to bind, first removing any stale Unix socket file that would make the
  /// bind fail.
  public SocketAddress address() throws IOException {
    if (url.scheme().isUnixSocket()) {
      return unixSocketAddress();
    }
    try {
      return TcpChannels.listenAddress(url.host(), url.port());
    } catch (UnknownHostException e) {
      throw new IOException("cannot listen on " + url + ": unknown host", e);
    }
  }

  private SocketAddress unixSocketAddress() throws IOException {
    if (!Epoll.isAvailable()) {
      throw new IOException("cannot listen on " + url + ": Unix domain sockets require Linux");
    }
    if (isListening(url.host())) {
      throw new IOException("cannot listen on " + url + ": Address already in use");
    }
    try {
      Files.deleteIfExists(Path.of(url.host()));
    } catch (IOException e) {
      throw new IOException(
          "cannot listen on " + url + ": failed to remove the stale socket file", e);
    }
    return new DomainSocketAddress(url.host());
  }

  /// The port is opened before the data directory is locked, so the file can be a running server's.
  private static boolean isListening(String socketFile) {
    try (SocketChannel probe = SocketChannel.open(UnixDomainSocketAddress.of(socketFile))) {
      return probe.isConnected();
    } catch (IOException e) {
      return false;
    }
  }
}
