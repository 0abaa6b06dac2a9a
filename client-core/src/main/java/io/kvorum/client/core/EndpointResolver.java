package io.kvorum.client.core;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.ProxiedSocketAddress;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Resolves an endpoint's host name. Replaces gRPC's DNS resolver, which rejects names that
/// `java.net.URI` cannot parse, such as those with underscores, and caches a stale address for 30
/// s.
///
/// gRPC calls it in the channel's synchronization context. Lookups run on the offload executor.
final class EndpointResolver extends NameResolver {
  private final String authority;
  private final InetSocketAddress unresolvedAddress;
  private final Optional<InetAddress> pinned;
  private final Args args;
  private @Nullable Listener2 listener; // null unless started
  private boolean isResolving;

  private EndpointResolver(
      String authority,
      InetSocketAddress unresolvedAddress,
      Optional<InetAddress> pinned,
      Args args) {
    this.authority = authority;
    this.unresolvedAddress = unresolvedAddress;
    this.pinned = pinned;
    this.args = args;
  }

  /// Returns a factory that resolves `unresolvedAddress` regardless of the channel's target.
  ///
  /// @param pinned replaces the result of the lookup
  static NameResolver.Factory factory(
      String authority, InetSocketAddress unresolvedAddress, Optional<InetAddress> pinned) {
    return new NameResolver.Factory() {
      @Override
      public NameResolver newNameResolver(URI target, Args args) {
        return new EndpointResolver(authority, unresolvedAddress, pinned, args);
      }

      @Override
      public String getDefaultScheme() {
        return "dns";
      }
    };
  }

  @Override
  public String getServiceAuthority() {
    return authority;
  }

  @Override
  public void start(Listener2 listener) {
    this.listener = listener;
    refresh();
  }

  @Override
  public void refresh() {
    if (listener != null && !isResolving) {
      isResolving = true;
      Objects.requireNonNull(args.getOffloadExecutor())
          .execute(() -> {
            StatusOr<List<EquivalentAddressGroup>> addresses = resolve();
            args.getSynchronizationContext().execute(() -> publish(addresses));
          });
    }
  }

  private StatusOr<List<EquivalentAddressGroup>> resolve() {
    try {
      ProxiedSocketAddress proxied = args.getProxyDetector().proxyFor(unresolvedAddress);
      if (proxied != null) {
        return StatusOr.fromValue(List.of(new EquivalentAddressGroup(proxied)));
      }
      List<EquivalentAddressGroup> addresses = new ArrayList<>();
      List<InetAddress> resolved =
          pinned.isPresent()
              ? List.of(pinned.get())
              : List.of(InetAddress.getAllByName(unresolvedAddress.getHostString()));
      for (InetAddress address : resolved) {
        addresses.add(
            new EquivalentAddressGroup(
                new InetSocketAddress(address, unresolvedAddress.getPort())));
      }
      return StatusOr.fromValue(addresses);
    } catch (IOException | RuntimeException e) {
      return StatusOr.fromStatus(
          Status.UNAVAILABLE
              .withDescription("Unable to resolve host " + unresolvedAddress.getHostString())
              .withCause(e));
    }
  }

  private void publish(StatusOr<List<EquivalentAddressGroup>> addresses) {
    isResolving = false;
    if (listener != null) {
      // After a failure, the channel calls refresh() with a backoff.
      listener.onResult(ResolutionResult.newBuilder().setAddressesOrError(addresses).build());
    }
  }

  @Override
  public void shutdown() {
    listener = null;
  }
}
