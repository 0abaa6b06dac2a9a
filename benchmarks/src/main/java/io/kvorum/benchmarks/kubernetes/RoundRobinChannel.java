package io.kvorum.benchmarks.kubernetes;

import io.grpc.EquivalentAddressGroup;
import io.grpc.ManagedChannel;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.StatusOr;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.EventLoop;
import io.netty.channel.epoll.EpollSocketChannel;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Opens channels that behave like those of etcd's Go client. Calls take turns among the members
/// that are connected, and are retried only if no member has seen them.
final class RoundRobinChannel extends NameResolverProvider {
  private static final String SCHEME = "members";
  private static final int FLOW_CONTROL_WINDOW = 4 << 20;

  static {
    NameResolverRegistry.getDefaultRegistry().register(new RoundRobinChannel());
  }

  private RoundRobinChannel() {}

  /// @param endpoints each as `host:port`
  /// @param loop an epoll event loop, which also runs the callbacks
  static ManagedChannel open(List<String> endpoints, EventLoop loop) {
    return NettyChannelBuilder.forTarget(SCHEME + ":///" + String.join(",", endpoints))
        .defaultLoadBalancingPolicy("round_robin")
        .eventLoopGroup(loop)
        .channelType(EpollSocketChannel.class)
        .directExecutor()
        .usePlaintext()
        .flowControlWindow(FLOW_CONTROL_WINDOW)
        .maxInboundMessageSize(Integer.MAX_VALUE)
        .build();
  }

  @Override
  public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args arguments) {
    if (!target.getScheme().equals(SCHEME)) {
      return null;
    }
    List<EquivalentAddressGroup> members =
        Stream.of(target.getPath().substring(1).split(",", -1))
            .map(endpoint -> URI.create("//" + endpoint))
            .map(uri -> new InetSocketAddress(uri.getHost(), uri.getPort()))
            .map(EquivalentAddressGroup::new)
            .toList();
    return new NameResolver() {
      @Override
      public String getServiceAuthority() {
        return SCHEME;
      }

      @Override
      public void start(Listener2 listener) {
        listener.onResult(
            ResolutionResult.newBuilder().setAddressesOrError(StatusOr.fromValue(members)).build());
      }

      @Override
      public void shutdown() {}
    };
  }

  @Override
  public String getDefaultScheme() {
    return SCHEME;
  }

  @Override
  protected boolean isAvailable() {
    return true;
  }

  @Override
  protected int priority() {
    return 0;
  }
}
