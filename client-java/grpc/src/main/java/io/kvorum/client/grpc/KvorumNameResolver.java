package io.kvorum.client.grpc;

import io.grpc.ChannelLogger.ChannelLogLevel;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.kvorum.client.Cache;
import io.kvorum.client.ClientException;
import io.kvorum.client.KeyValue;
import io.kvorum.client.KvorumClient;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// Publishes the addresses in a [Cache] to a channel. State is confined to the channel's
/// `SynchronizationContext`. Whatever blocks, the first load and DNS, runs on its offload executor.
final class KvorumNameResolver extends NameResolver {
  /// How long calls wait for the first addresses before they fail.
  private static final Duration LOAD_TIMEOUT = Duration.ofSeconds(10);

  private final KvorumClient client;
  private final String prefix;
  private final String authority;
  private final Args args;

  private @Nullable Listener2 listener; // null unless running
  private @Nullable Cache<String, InetSocketAddress> cache; // null until needed, or after it ends
  private List<EquivalentAddressGroup> published = List.of();
  private boolean resolving;
  private boolean resolveAgain;

  KvorumNameResolver(KvorumClient client, String prefix, String authority, Args args) {
    this.client = client;
    this.prefix = prefix;
    this.authority = authority;
    this.args = args;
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

  /// Called after every change of the cache. The channel also calls it when a connection fails, and
  /// with a backoff after an error.
  @Override
  public void refresh() {
    if (listener == null) {
      return;
    }
    if (resolving) {
      resolveAgain = true;
      return;
    }
    resolving = true;
    Executor offload = Objects.requireNonNull(args.getOffloadExecutor(), "offload executor");
    try {
      Cache<String, InetSocketAddress> source = cache == null ? openCache() : cache;
      offload.execute(() -> resolve(source));
    } catch (ClientException e) {
      onLoadFailed(e);
    }
  }

  private Cache<String, InetSocketAddress> openCache() {
    Cache<String, InetSocketAddress> opened =
        client.withTimeout(LOAD_TIMEOUT).withCodec(new AddressCodec()).cachePrefix(prefix);
    cache = opened;
    opened.subscribe(event -> inContext(this::refresh));
    var unused = opened.done().whenComplete((result, error) -> inContext(() -> cache = null));
    return opened;
  }

  private void resolve(Cache<String, InetSocketAddress> source) {
    Cache.Contents<String, InetSocketAddress> contents;
    try {
      contents = source.contents();
    } catch (ClientException e) {
      inContext(() -> onLoadFailed(e));
      return;
    }
    List<EquivalentAddressGroup> addresses =
        contents.keyValues().stream()
            .flatMap(registered -> decode(registered).stream())
            .distinct()
            .flatMap(address -> lookUp(address).stream())
            .toList();
    inContext(() -> onResolved(addresses));
  }

  private Optional<InetSocketAddress> decode(KeyValue<String, InetSocketAddress> registered) {
    try {
      return Optional.of(registered.value());
    } catch (ClientException e) {
      args.getChannelLogger()
          .log(ChannelLogLevel.WARNING, "Skipping {0}: {1}", registered.key(), e);
      return Optional.empty();
    }
  }

  private Optional<EquivalentAddressGroup> lookUp(InetSocketAddress address) {
    try {
      return Optional.of(
          new EquivalentAddressGroup(
              Arrays.stream(InetAddress.getAllByName(address.getHostString()))
                  .<SocketAddress>map(ip -> new InetSocketAddress(ip, address.getPort()))
                  .toList()));
    } catch (UnknownHostException e) {
      args.getChannelLogger().log(ChannelLogLevel.WARNING, "Skipping {0}: {1}", address, e);
      return Optional.empty();
    }
  }

  private void onResolved(List<EquivalentAddressGroup> addresses) {
    if (addresses.isEmpty()) {
      fail(Status.UNAVAILABLE.withDescription("no usable address is registered under " + prefix));
    } else if (listener != null && !addresses.equals(published)) {
      listener.onResult(resultOf(addresses));
    }
    published = addresses;
    finishResolving();
  }

  @SuppressWarnings("deprecation") // the replacement requires gRPC 1.68
  private static ResolutionResult resultOf(List<EquivalentAddressGroup> addresses) {
    return ResolutionResult.newBuilder().setAddresses(addresses).build();
  }

  private void onLoadFailed(ClientException error) {
    if (published.isEmpty()) { // otherwise, an error would make the channel drop its connection
      String message = "cannot read " + prefix + ": " + error.getMessage();
      fail(Status.UNAVAILABLE.withDescription(message).withCause(error));
    }
    finishResolving();
  }

  private void fail(Status status) {
    if (listener != null) {
      listener.onError(status);
    }
  }

  private void finishResolving() {
    resolving = false;
    if (resolveAgain) {
      resolveAgain = false;
      refresh();
    }
  }

  @Override
  public void shutdown() {
    listener = null;
    if (cache != null) {
      cache.close();
    }
  }

  private void inContext(Runnable task) {
    args.getSynchronizationContext().execute(task);
  }
}
