package io.kvorum.client.core;

import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.client.core.tls.ReloadingTlsContext;
import io.kvorum.client.core.tls.TlsMismatchException;
import io.netty.channel.ChannelOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Holds one lazily connected channel per endpoint. All calls use the same endpoint until it fails.
final class EndpointPool implements AutoCloseable {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

  /// Interval between keepalive pings, which detect dead idle connections. etcd-compatible servers
  /// reject pings that are less than 5 s apart.
  private static final Duration PING_INTERVAL = Duration.ofSeconds(10);

  private static final Duration PING_TIMEOUT = Duration.ofSeconds(5);

  private static final long RELOAD_INTERVAL_MILLIS = 1_000;

  private final List<Endpoint> endpoints;
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final AtomicInteger current = new AtomicInteger();
  private final @Nullable Future<?> reloadTask;
  private volatile boolean hasSucceeded;

  /// @param timer reloads the certificate files every second
  /// @param eventLoops sets the event loops for TCP connections
  /// @param options applies additional options to each channel
  EndpointPool(
      List<String> endpoints,
      ReloadingTlsContext.Options tlsOptions,
      ScheduledExecutorService timer,
      Consumer<NettyChannelBuilder> eventLoops,
      Consumer<NettyChannelBuilder> options) {
    this.endpoints =
        endpoints.stream().map(url -> Endpoint.parse(url, tlsOptions.isConfigured())).toList();
    if (this.endpoints.isEmpty()) {
      throw new IllegalArgumentException("at least one endpoint is required");
    }
    ReloadingTlsContext reloadingTlsContext =
        this.endpoints.stream().anyMatch(Endpoint::usesTls)
            ? new ReloadingTlsContext(tlsOptions)
            : null;
    for (Endpoint endpoint : this.endpoints) {
      NettyChannelBuilder channel =
          endpoint
              .channelBuilder()
              .disableRetry()
              .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) CONNECT_TIMEOUT.toMillis())
              .keepAliveTime(PING_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)
              .keepAliveTimeout(PING_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      if (reloadingTlsContext != null && endpoint.usesTls()) {
        channel.sslContext(reloadingTlsContext.context());
        tlsOptions.serverName().ifPresent(channel::overrideAuthority);
      } else {
        channel.usePlaintext();
      }
      if (!endpoint.isDomainSocket()) {
        eventLoops.accept(channel);
      }
      options.accept(channel);
      channels.add(channel.build());
    }
    reloadTask =
        reloadingTlsContext == null || tlsOptions.files().isEmpty()
            ? null
            : timer.scheduleWithFixedDelay(
                reloadingTlsContext::reload,
                RELOAD_INTERVAL_MILLIS,
                RELOAD_INTERVAL_MILLIS,
                TimeUnit.MILLISECONDS);
  }

  /// Whether all endpoints use TLS.
  boolean allUseTls() {
    return endpoints.stream().allMatch(Endpoint::usesTls);
  }

  int count() {
    return channels.size();
  }

  /// Returns the channel for the current endpoint. Resets gRPC's connect backoff, because
  /// [RetryPolicy] controls when to reconnect.
  Channel current() {
    ManagedChannel channel = channels.get(current.get());
    if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      channel.resetConnectBackoff();
    }
    return channel;
  }

  /// Fails over to the next endpoint, unless another call has already failed over from
  /// `failedChannel`.
  void failOver(Channel failedChannel) {
    int index = channels.indexOf(failedChannel);
    current.compareAndSet(index, (index + 1) % channels.size());
  }

  /// Translates the status of a call that failed on this endpoint. For a TLS failure, the result
  /// has a readable description and a [TlsMismatchException] as its cause.
  Status translateStatus(Channel failedChannel, Status status) {
    Optional<TlsMismatchException> tlsFailure = TlsMismatchException.fromStatus(status);
    if (tlsFailure.isEmpty()) {
      return status;
    }
    int index = channels.indexOf(failedChannel);
    ManagedChannel channel = channels.get(index);
    if (channel.getState(false) != ConnectivityState.READY) {
      // Otherwise the next call would fail with the same status before reconnecting. The state can
      // still be CONNECTING, because gRPC fails pending calls before updating it.
      channel.enterIdle();
    }
    return Status.UNAVAILABLE
        .withDescription(endpoints.get(index) + ": " + tlsFailure.get().getMessage())
        .withCause(tlsFailure.get());
  }

  /// Records a successful call, which proves that the configuration is correct.
  void recordSuccess() {
    if (!hasSucceeded) {
      hasSucceeded = true;
    }
  }

  /// Whether to give up after the given number of consecutive TLS failures
  /// ([TlsMismatchException]). If a call has ever succeeded, certificates are probably being
  /// rotated, so retrying is worthwhile. Otherwise each endpoint gets two attempts, because a
  /// member might accept the client's key type only on the second attempt (decision 44).
  boolean shouldFailFast(int tlsFailures) {
    return !hasSucceeded && tlsFailures >= 2 * channels.size();
  }

  boolean isClosed() {
    return channels.get(0).isShutdown();
  }

  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    if (reloadTask != null) {
      reloadTask.cancel(false);
    }
  }
}
