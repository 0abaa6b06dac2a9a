package io.kvorum.client.core;

import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.client.core.tls.ClientTls;
import io.netty.channel.ChannelOption;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Creates connections, which connect on their first call. Their gRPC callbacks run on the I/O
/// threads.
///
/// @param eventLoops sets the event loops for TCP connections
/// @param options applies additional options to each channel
record Connector(
    ClientTls tls,
    ClientThreads threads,
    Consumer<NettyChannelBuilder> eventLoops,
    Consumer<NettyChannelBuilder> options) {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

  /// Interval between keepalive pings, which detect dead idle connections. etcd-compatible servers
  /// reject pings that are less than 5 s apart.
  private static final Duration PING_INTERVAL = Duration.ofSeconds(10);

  private static final Duration PING_TIMEOUT = Duration.ofSeconds(5);

  MemberConnection connect(Endpoint endpoint) {
    NettyChannelBuilder channel =
        endpoint
            .channelBuilder(tls)
            .directExecutor()
            .disableRetry()
            .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) CONNECT_TIMEOUT.toMillis())
            .keepAliveTime(PING_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)
            .keepAliveTimeout(PING_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    threads.configure(channel, endpoint);
    if (!endpoint.isDomainSocket()) {
      eventLoops.accept(channel);
    }
    options.accept(channel);
    return new MemberConnection(endpoint, channel.build());
  }
}
