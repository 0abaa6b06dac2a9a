package io.kvorum.benchmarks.load;

import io.grpc.netty.NettyChannelBuilder;

/// Prepares the connections to a server, with their TLS settings and credentials.
@FunctionalInterface
public interface Dialer {
  /// Takes endpoints of the form `host:port`.
  Dialer PLAINTEXT = endpoint -> NettyChannelBuilder.forTarget(endpoint).usePlaintext();

  NettyChannelBuilder to(String endpoint);
}
