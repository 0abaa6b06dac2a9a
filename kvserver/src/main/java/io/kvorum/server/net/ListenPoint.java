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
public record ListenPoint(ListenUrl url, GrpcCalls calls, HttpExchange.Handler http) {

  /// The gRPC services of a port, or [#none()] if it only serves HTTP.
  ///
  /// @param services the services, excluding health and reflection, which the port adds
  /// @param decoding applies the request decoding limits to a service added by the port
  public record GrpcCalls(
      List<ServerServiceDefinition> services,
      List<ServerInterceptor> interceptors,
      List<ServerStreamTracer.Factory> tracers,
      UnaryOperator<ServerServiceDefinition> decoding) {

    public GrpcCalls {
      services = List.copyOf(services);
      interceptors = List.copyOf(interceptors);
      tracers = List.copyOf(tracers);
    }

    public static GrpcCalls none() {
      return new GrpcCalls(List.of(), List.of(), List.of(), UnaryOperator.identity());
    }

    /// Wraps a service in the port's interceptors.
    public ServerServiceDefinition guarded(ServerServiceDefinition service) {
      return ServerInterceptors.interceptForward(service, interceptors);
    }
  }

  /// Returns a listener for each configured URL, including metrics URLs. Client URLs serve both
  /// gRPC and HTTP, unless separate HTTP URLs are configured.
  public static List<ListenPoint> of(
      MemberConfig.Listeners listeners,
      GrpcCalls calls,
      HttpExchange.Handler http,
      HttpExchange.Handler metrics) {
    List<ListenPoint> points = new ArrayList<>();
    HttpExchange.Handler besideGrpc = listeners.httpUrls().isEmpty() ? http : ListenPoint::notFound;
    listeners.clientUrls().forEach(url -> points.add(new ListenPoint(url, calls, besideGrpc)));
    listeners.httpUrls().forEach(url -> points.add(new ListenPoint(url, GrpcCalls.none(), http)));
    listeners
        .metricsUrls()
        .forEach(url -> points.add(new ListenPoint(url, GrpcCalls.none(), metrics)));
    return List.copyOf(points);
  }

  /// Returns whether `other` exposes the same services at the same address and differs only in its
  /// use of TLS.
  boolean sharesSocketWith(ListenPoint other) {
    return url.scheme().isEncrypted() != other.url.scheme().isEncrypted()
        && url.scheme().isSocketFile() == other.url.scheme().isSocketFile()
        && url.address().equals(other.url.address())
        && calls.equals(other.calls)
        && http.equals(other.http);
  }

  private static void notFound(HttpExchange exchange) {
    exchange.send(HttpAnswer.text(404, "404 page not found\n"));
  }

  /// Returns the address to bind, first removing any stale Unix socket file that would make the
  /// bind fail.
  SocketAddress address(NettyEventLoops loops) throws PortFailure {
    if (url.scheme().isSocketFile()) {
      return socketFile(loops);
    }
    try {
      return new InetSocketAddress(InetAddress.getByName(url.host()), url.port());
    } catch (UnknownHostException e) {
      throw new PortFailure("cannot listen on " + url + ": unknown host", e);
    }
  }

  private SocketAddress socketFile(NettyEventLoops loops) throws PortFailure {
    if (!loops.areNative()) {
      throw new PortFailure("cannot listen on " + url + ": unix sockets need Linux");
    }
    try {
      Files.deleteIfExists(Path.of(url.host()));
    } catch (IOException e) {
      throw new PortFailure("cannot listen on " + url + ": cannot remove the old socket file", e);
    }
    return new DomainSocketAddress(url.host());
  }
}
