/// The Java client for Kvorum and etcd.
module io.kvorum.client {
  requires java.logging;
  requires java.naming;
  requires jdk.unsupported;
  requires static micrometer.core;
  requires static micrometer.observation;
  requires static org.jspecify;

  exports io.kvorum.client;
  exports io.kvorum.client.micrometer;

  // A named module's service files are ignored, so the relocated gRPC's are repeated here.
  uses io.kvorum.client.shaded.io.grpc.LoadBalancerProvider;
  uses io.kvorum.client.shaded.io.grpc.ManagedChannelProvider;
  uses io.kvorum.client.shaded.io.grpc.NameResolverProvider;

  provides io.kvorum.client.shaded.io.grpc.LoadBalancerProvider with
      io.kvorum.client.shaded.io.grpc.internal.PickFirstLoadBalancerProvider,
      io.kvorum.client.shaded.io.grpc.util.SecretRoundRobinLoadBalancerProvider.Provider;
  provides io.kvorum.client.shaded.io.grpc.ManagedChannelProvider with
      io.kvorum.client.shaded.io.grpc.netty.NettyChannelProvider;
  provides io.kvorum.client.shaded.io.grpc.NameResolverProvider with
      io.kvorum.client.shaded.io.grpc.internal.DnsNameResolverProvider;
}
