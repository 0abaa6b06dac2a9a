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

/// One URL to listen on, and what is served there.
public record ListenPoint(ListenUrl url, GrpcCalls calls, HttpExchange.Handler http) {

  /// The gRPC services of a port; [#none()] if it serves only HTTP.
  ///
  /// @param services the services without health and reflection, which the port adds
  /// @param decoding makes a service that the port adds decode its requests within the limits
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

    /// Returns a service as clients reach it: behind the interceptors of the port.
    public ServerServiceDefinition guarded(ServerServiceDefinition service) {
      return ServerInterceptors.interceptForward(service, interceptors);
    }
  }

  /// Returns a listen point for every URL in the settings. Client URLs serve gRPC and HTTP, unless
  /// there are separate URLs for HTTP. Metrics URLs come in addition.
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

  /// Whether `other` serves the same at the same address, one of the two with TLS and one without.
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

  /// Returns the address to bind. It removes a socket file that an earlier process has left,
  /// because the bind would fail otherwise.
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
