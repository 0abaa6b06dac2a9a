package io.kvorum.server.net;

import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.config.MemberConfig;
import io.netty.channel.unix.DomainSocketAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/// A listen URL and the services exposed on it.
public record ListenerSpec(ListenUrl url, GrpcServices grpc, HttpExchange.Handler http) {

  /// The gRPC services of a port, or [#none()] if it only serves HTTP.
  ///
  /// @param services the services, excluding health and reflection, which the port adds
  /// @param decodingLimiter applies the request decoding limits to a service added by the port
  public record GrpcServices(
      List<ServerServiceDefinition> services,
      List<ServerInterceptor> interceptors,
      List<ServerStreamTracer.Factory> tracers,
      UnaryOperator<ServerServiceDefinition> decodingLimiter) {

    public GrpcServices {
      services = List.copyOf(services);
      interceptors = List.copyOf(interceptors);
      tracers = List.copyOf(tracers);
    }

    public static GrpcServices none() {
      return new GrpcServices(List.of(), List.of(), List.of(), UnaryOperator.identity());
    }

    /// Wraps a service in the port's interceptors.
    public ServerServiceDefinition intercept(ServerServiceDefinition service) {
      return ServerInterceptors.interceptForward(service, interceptors);
    }
  }

  /// Returns a listener for each configured URL, including metrics URLs. Client URLs serve both
  /// gRPC and HTTP, unless separate HTTP URLs are configured.
  public static List<ListenerSpec> of(
      MemberConfig.Listeners listeners,
      GrpcServices grpc,
      HttpExchange.Handler http,
      HttpExchange.Handler metrics) {
    List<ListenerSpec> specs = new ArrayList<>();
    HttpExchange.Handler clientUrlHandler =
        listeners.httpUrls().isEmpty() ? http : ListenerSpec::notFound;
    listeners.clientUrls().forEach(url -> specs.add(new ListenerSpec(url, grpc, clientUrlHandler)));
    listeners
        .httpUrls()
        .forEach(url -> specs.add(new ListenerSpec(url, GrpcServices.none(), http)));
    listeners
        .metricsUrls()
        .forEach(url -> specs.add(new ListenerSpec(url, GrpcServices.none(), metrics)));
    return List.copyOf(specs);
  }

  /// Returns a listener for each configured URL that serves only `http`.
  public static List<ListenerSpec> httpOnly(
      MemberConfig.Listeners listeners, HttpExchange.Handler http) {
    return of(listeners, GrpcServices.none(), http, http).stream()
        .map(listener -> new ListenerSpec(listener.url(), listener.grpc(), http))
        .toList();
  }

  /// Returns whether `other` exposes the same services at the same address and differs only in its
  /// use of TLS.
  boolean sharesSocketWith(ListenerSpec other) {
    return url.scheme().usesTls() != other.url.scheme().usesTls()
        && url.scheme().isUnixSocket() == other.url.scheme().isUnixSocket()
        && url.address().equals(other.url.address())
        && grpc.equals(other.grpc)
        && http.equals(other.http);
  }

  private static void notFound(HttpExchange exchange) {
    exchange.send(SimpleHttpResponse.NOT_FOUND);
  }

  /// Returns the address to bind, first removing any stale Unix socket file that would make the
  /// bind fail.
  SocketAddress address(NettyEventLoops loops) throws IOException {
    if (url.scheme().isUnixSocket()) {
      return unixSocketAddress(loops);
    }
    try {
      return new InetSocketAddress(InetAddress.getByName(url.host()), url.port());
    } catch (UnknownHostException e) {
      throw new IOException("cannot listen on " + url + ": unknown host", e);
    }
  }

  private SocketAddress unixSocketAddress(NettyEventLoops loops) throws IOException {
    if (!loops.usesEpoll()) {
      throw new IOException("cannot listen on " + url + ": Unix domain sockets require Linux");
    }
    try {
      Files.deleteIfExists(Path.of(url.host()));
    } catch (IOException e) {
      throw new IOException(
          "cannot listen on " + url + ": failed to remove the stale socket file", e);
    }
    return new DomainSocketAddress(url.host());
  }
}
