package io.kvorum.client.grpc;

import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.kvorum.client.KvorumClient;
import java.net.URI;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Resolves the gRPC target `kvorum:///name` to the addresses that are registered under `name/`.
///
/// ```java
/// // In each server:
/// client.register("services/greeter/" + address, address, Duration.ofSeconds(10));
///
/// // In each caller:
/// NameResolverRegistry.getDefaultRegistry().register(new KvorumNameResolverProvider(client));
/// ManagedChannel channel =
///     Grpc.newChannelBuilder("kvorum:///services/greeter", credentials)
///         .defaultLoadBalancingPolicy("round_robin")
///         .build();
/// ```
///
/// A value is either `host:port` or the JSON that etcd's Go package `naming/endpoints` writes,
/// whose metadata is ignored. Other values are logged and skipped.
///
/// A channel keeps its last addresses while the cluster is unreachable, unless it goes idle. An
/// empty list is a resolution error, after which `round_robin` still uses its open connections.
///
/// A channel's authority, which TLS verifies, is the last segment of the name, such as `greeter`.
/// To change it, use `overrideAuthority`.
public final class KvorumNameResolverProvider extends NameResolverProvider {
  private static final String SCHEME = "kvorum";

  /// Below the priority of DNS, which therefore remains the default for targets without a scheme.
  private static final int PRIORITY = 4;

  private final KvorumClient client;

  /// Creates a provider. It never closes `client`.
  public KvorumNameResolverProvider(KvorumClient client) {
    this.client = Objects.requireNonNull(client);
  }

  @Override
  public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
    if (!SCHEME.equals(target.getScheme())) {
      return null;
    }
    String path = target.getPath();
    if (target.getAuthority() != null || path == null || path.replace("/", "").isEmpty()) {
      throw new IllegalArgumentException("expected kvorum:///name, but got " + target);
    }
    String prefix = path.substring(1) + (path.endsWith("/") ? "" : "/");
    String[] segments = target.getRawPath().split("/", 0);
    return new KvorumNameResolver(client, prefix, segments[segments.length - 1], args);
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
    return PRIORITY;
  }
}
