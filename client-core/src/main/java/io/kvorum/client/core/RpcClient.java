package io.kvorum.client.core;

import io.grpc.ClientInterceptor;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.client.core.tls.ClientTls;
import io.kvorum.client.core.tls.KeyStores;
import io.kvorum.client.core.tls.ReloadingTlsContext;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.URI;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// A client for one cluster. Connects lazily and is thread-safe.
///
/// By default, all calls go to a single endpoint, initially the first. If a call fails because of
/// that member, the client fails over to the next endpoint for this and all later calls.
public final class RpcClient implements AutoCloseable {
  private static final Duration TLS_RELOAD_INTERVAL = Duration.ofSeconds(1);
  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(1);

  private final ClientThreads threads;
  private final Executor executor;
  private final EndpointPool endpointPool;
  private final CallExecutor callExecutor;
  private final Optional<AuthTokenManager.Identity.Password> password;
  private final KvClient kv;
  private final WatchClient watch;
  private final LeaseRenewer renewer;
  private final LeaseClient lease;
  private final AuthClient auth;
  private final ClusterClient members;
  private final MaintenanceClient maintenance;
  private final List<Future<?>> periodicTasks = new ArrayList<>();

  private RpcClient(Builder builder, ClientThreads threads) {
    this.threads = threads;
    Executor customExecutor = builder.executor;
    executor = customExecutor == null ? threads.pool() : customExecutor;
    ClientTls tls = builder.tls();
    List<Endpoint> endpoints = builder.parseEndpoints(tls);
    endpointPool =
        new EndpointPool(endpoints, builder.connector(tls, threads), builder.balancesLoad);
    ClientContext clientContext =
        new ClientContext(
            endpointPool,
            Optional.ofNullable(builder.identity).map(AuthTokenManager::new),
            builder.retryPolicy,
            threads.timer(),
            executor,
            builder.callObserver);
    callExecutor = new CallExecutor(clientContext, builder.callTimeout);
    password =
        builder.identity instanceof AuthTokenManager.Identity.Password user
            ? Optional.of(user)
            : Optional.empty();
    kv = new KvClient(callExecutor);
    watch =
        new WatchClient(
            clientContext,
            ClientContext.newSyncContext(),
            new WatchClient.Options(builder.tracksProgress, builder.retriesDeniedWatches));
    renewer = new LeaseRenewer(clientContext, ClientContext.newSyncContext());
    lease = new LeaseClient(callExecutor, renewer);
    auth = new AuthClient(callExecutor);
    members = new ClusterClient(callExecutor);
    maintenance = new MaintenanceClient(callExecutor);
    if (tls.hasFiles()) {
      repeat(tls::reload, TLS_RELOAD_INTERVAL);
    }
    if (builder.tracksProgress) {
      repeat(watch::requestProgress, PROGRESS_INTERVAL);
    }
    if (builder.balancesLoad) {
      repeat(
          new AddressDiscovery(endpointPool, endpoints, threads.pool()), AddressDiscovery.INTERVAL);
      repeat(new HealthChecker(endpointPool), HealthChecker.INTERVAL);
    }
    if (builder.discoversMembers) {
      // It retries until its next run, so a client that starts before its cluster does not wait.
      ClusterClient cluster = new ClusterClient(callExecutor.withTimeout(MemberDiscovery.INTERVAL));
      boolean usesTls = endpoints.stream().anyMatch(Endpoint::usesTls);
      repeat(new MemberDiscovery(cluster, clientContext, usesTls), MemberDiscovery.INTERVAL);
    }
  }

  /// Runs `task` on the timer, now and after every `interval`, until the client is closed.
  private void repeat(Runnable task, Duration interval) {
    periodicTasks.add(
        threads.timer().scheduleWithFixedDelay(task, 0, interval.toNanos(), TimeUnit.NANOSECONDS));
  }

  /// Creates a client with default settings. With `https`, server certificates must be issued by a
  /// CA in the JDK's trust store; use a [Builder] to trust other CAs.
  ///
  /// @param endpoints `https://host:port`, `http://host:port`, `host:port` or any other [Endpoint]
  ///   syntax, in order of preference
  public static RpcClient of(String... endpoints) {
    return builder(endpoints).build();
  }

  /// Like [#of(String...)], for a list of URLs.
  public static RpcClient of(List<URI> endpoints) {
    return builder(endpoints).build();
  }

  /// Returns a builder for a client with custom settings. See [#of(String...)] for the endpoint
  /// syntax.
  public static Builder builder(String... endpoints) {
    return new Builder(List.of(endpoints));
  }

  /// Like [#builder(String...)], for a list of URLs.
  public static Builder builder(List<URI> endpoints) {
    return new Builder(endpoints.stream().map(URI::toString).toList());
  }

  public KvClient kv() {
    return kv;
  }

  public WatchClient watch() {
    return watch;
  }

  /// Watches on a stream of its own, without resuming it or joining its fragments. Blocking in
  /// `consumer` applies backpressure, and canceling the future ends the watch.
  public CompletableFuture<WatchResponse> watchOnce(
      WatchSpec spec, Consumer<WatchResponse> consumer) {
    return callExecutor
        .withTimeout(CallExecutor.NO_TIMEOUT)
        .readStream(
            WatchGrpc.getWatchMethod(),
            WatchRequest.newBuilder().setCreateRequest(spec.request()).build(),
            consumer);
  }

  public LeaseClient lease() {
    return lease;
  }

  public AuthClient auth() {
    return auth;
  }

  public ClusterClient members() {
    return members;
  }

  public MaintenanceClient maintenance() {
    return maintenance;
  }

  /// Executes the calls of services that have no client here.
  public CallExecutor calls() {
    return callExecutor;
  }

  /// The user name and password, if the client has them.
  public Optional<AuthenticateRequest> password() {
    return password.map(AuthTokenManager.Identity.Password::request);
  }

  /// The executor that runs future callbacks and listeners; see [Builder#executor].
  public Executor executor() {
    return executor;
  }

  /// Runs `task` on the timer, after the default backoff for `failures` consecutive failures. The
  /// task must not block.
  public void retryLater(int failures, Runnable task) {
    long delayNanos = RetryPolicy.DEFAULT.delayNanos(failures, 1, ThreadLocalRandom.current());
    var unused = threads.timer().schedule(task, delayNanos, TimeUnit.NANOSECONDS);
  }

  /// Runs `task` on the client's timer. The JDK's shared timer would keep the class loader of its
  /// first user alive.
  public Future<?> schedule(Runnable task, Duration delay) {
    return threads.timer().schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
  }

  public Connectivity connectivity() {
    return endpointPool.connectivity();
  }

  /// Whether any call has succeeded, which shows that the client's settings were once correct.
  public boolean hasSucceeded() {
    return endpointPool.hasSucceeded();
  }

  public boolean isClosed() {
    return endpointPool.isClosed();
  }

  /// Fails all watches, keep-alives and in-flight calls. Does not revoke leases, and never blocks.
  @Override
  public void close() {
    var unused = disconnect();
    threads.close();
  }

  /// Like [#close], but waits up to `timeout` for the client's threads to exit. Once a container
  /// has closed the class loader, they could no longer load the classes that they need for that.
  public void closeAndWait(Duration timeout) {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    try {
      for (MemberConnection connection : disconnect()) {
        connection
            .channel()
            .awaitTermination(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
      }
      threads.closeAndWait(deadlineNanos);
    } catch (InterruptedException e) {
      threads.close();
      Thread.currentThread().interrupt();
    }
  }

  private List<MemberConnection> disconnect() {
    periodicTasks.forEach(task -> task.cancel(false));
    List<MemberConnection> closing = endpointPool.close();
    watch.close();
    renewer.close();
    return closing;
  }

  /// Configures and builds a client.
  ///
  /// `https://` endpoints use TLS and `http://` endpoints use plaintext. An endpoint without a
  /// scheme uses TLS if any of [#trustedCertificates], [#certificate], [#serverName] or
  /// [#insecureSkipVerify] is set.
  ///
  /// ```java
  /// RpcClient client =
  ///     RpcClient.builder("https://n1:2379", "https://n2:2379")
  ///         .trustedCertificates(Path.of("ca.crt"))
  ///         .certificate(Path.of("client.crt"), Path.of("client.key"))
  ///         .build();
  /// ```
  ///
  /// The files are in PEM format and are reloaded every second, so certificates can be rotated
  /// while the client is running. New connections use the new certificates. If those are invalid,
  /// the client keeps the previous ones and logs a warning to `System.Logger`.
  ///
  /// While migrating a cluster to TLS, list both URLs of each member. The client uses whichever
  /// works.
  ///
  /// A certificate or URL mismatch makes the first calls fail fast. Once a call has succeeded, the
  /// client assumes that certificates are being rotated and retries until the call times out.
  public static final class Builder {
    private final List<String> endpoints;
    private Duration callTimeout = Duration.ofSeconds(10);
    private RetryPolicy retryPolicy = RetryPolicy.DEFAULT;
    private int maxResponseBytes = 64 << 20;
    private @Nullable Executor executor;
    private @Nullable ThreadFactory threadFactory;
    private final List<ClientInterceptor> interceptors = new ArrayList<>();
    private Consumer<NettyChannelBuilder> eventLoops = channel -> {};
    private Consumer<NettyChannelBuilder> allocator = channel -> {};
    private @Nullable Path caFile;
    private @Nullable Path certificate;
    private @Nullable Path key;
    private @Nullable String serverName;
    private boolean insecureSkipVerify;
    private AuthTokenManager.@Nullable Identity identity;
    private boolean allowsPlaintextCredentials;
    private KeyStores keyStores = KeyStores.NONE;
    private @Nullable SSLContext sslContext;
    private boolean balancesLoad;
    private boolean discoversMembers;
    private boolean tracksProgress;
    private boolean retriesDeniedWatches;
    private CallObserver callObserver = (method, latency, failure) -> {};

    private Builder(List<String> endpoints) {
      this.endpoints = endpoints;
    }

    /// Sets the call timeout, including retries. Defaults to 10 s. A server takes up to 7 s to
    /// report that a write timed out, so a shorter timeout leads to more unknown outcomes.
    public Builder callTimeout(Duration timeout) {
      if (timeout.isNegative() || timeout.isZero()) {
        throw new IllegalArgumentException("timeout must be positive: " + timeout);
      }
      callTimeout = timeout;
      return this;
    }

    public Builder retryPolicy(RetryPolicy policy) {
      retryPolicy = policy;
      return this;
    }

    /// Makes the client connect to all endpoints at once, check their health, and send each call to
    /// the healthy member with the fewest outstanding calls. Streams and reads of local state still
    /// stay on one member, which is chosen at random. Each address of a host name counts as a
    /// member.
    public Builder balanceLoad() {
      balancesLoad = true;
      return this;
    }

    /// Makes the client also use the client URLs of the voting members, which it reads
    /// periodically.
    public Builder discoverMembers() {
      discoversMembers = true;
      return this;
    }

    /// Makes the client request progress notifications every second, so that a quiet watch can
    /// resume even after a compaction. [WatchObserver#onProgress] is then called only when the
    /// revision has advanced.
    public Builder trackWatchProgress() {
      tracksProgress = true;
      return this;
    }

    /// Makes a watch that has been created survive a revoked permission or a changed password. It
    /// reports a [disconnect][WatchObserver#onDisconnect], and resumes once it has access again.
    public Builder retryDeniedWatches() {
      retriesDeniedWatches = true;
      return this;
    }

    public Builder callObserver(CallObserver observer) {
      callObserver = observer;
      return this;
    }

    /// Sets the maximum response size. Defaults to 64 MiB. A call with a larger response fails.
    public Builder maxResponseBytes(int bytes) {
      maxResponseBytes = bytes;
      return this;
    }

    /// Sets the executor that completes futures and, by default, runs watch observers. Retries,
    /// reconnects and keep-alives never depend on it. By default, the client creates threads on
    /// demand. The executor must not reject tasks. With `Runnable::run`, callbacks run on the I/O
    /// threads and the timer, and must not block.
    public Builder executor(Executor callbackExecutor) {
      executor = callbackExecutor;
      return this;
    }

    /// Makes the client create all its threads with `factory`, including an event loop of its own,
    /// instead of sharing gRPC's threads with the rest of the process. They exit shortly after the
    /// client is closed. [#executor] and [#eventLoops] take precedence, and Unix domain sockets
    /// still use shared threads.
    public Builder threadFactory(ThreadFactory factory) {
      threadFactory = factory;
      return this;
    }

    /// Makes the client share no threads or buffer pools, so that closing it leaves nothing behind.
    public Builder selfContained() {
      allocator = channel -> channel.withOption(ChannelOption.ALLOCATOR, new HeapAllocator());
      return threadFactory(new DefaultThreadFactory("kvorum-client", /* daemon= */ true));
    }

    /// Adds a gRPC interceptor to every connection, for example for tracing or to route calls to an
    /// in-process server in tests. The interceptor added last runs first.
    public Builder interceptor(ClientInterceptor interceptor) {
      interceptors.add(interceptor);
      return this;
    }

    /// Sets the event loops for connections. The caller must shut them down after closing the
    /// client. By default, all clients in the process share event loops, whose threads exit one
    /// second after the last client closes. This does not apply to Unix domain sockets.
    public Builder eventLoops(EventLoopGroup loops, Class<? extends SocketChannel> channelType) {
      eventLoops = channel -> channel.eventLoopGroup(loops).channelType(channelType);
      return this;
    }

    /// Sets the CA certificates used to verify servers. Defaults to the JDK's trust store.
    public Builder trustedCertificates(Path file) {
      caFile = file;
      return this;
    }

    /// Sets the client certificate, followed by any intermediate CAs, and its unencrypted private
    /// key. By default, the client presents no certificate and is rejected by servers that require
    /// one.
    public Builder certificate(Path certificateFile, Path keyFile) {
      certificate = certificateFile;
      key = keyFile;
      return this;
    }

    /// Like [#trustedCertificates(Path)], for a key store, which is read only once.
    public Builder trustedCertificates(KeyStore trustStore) {
      keyStores = keyStores.withTrustStore(trustStore);
      return this;
    }

    /// Like [#certificate(Path, Path)], for a key store, which is read only once.
    public Builder certificate(KeyStore keyStore, char[] keyPassword) {
      keyStores = keyStores.withKeyStore(keyStore, keyPassword);
      return this;
    }

    /// Sets the TLS context, instead of trusted certificates and a client certificate.
    public Builder sslContext(SSLContext context) {
      sslContext = context;
      return this;
    }

    /// Sets the name to verify server certificates against. Defaults to the host of each endpoint.
    public Builder serverName(String name) {
      serverName = name;
      return this;
    }

    /// Disables server certificate verification. This allows man-in-the-middle attacks, so use it
    /// only in tests.
    public Builder insecureSkipVerify() {
      insecureSkipVerify = true;
      return this;
    }

    /// Sets the user name and password. The client authenticates before the first call and again
    /// whenever its token becomes invalid. Without credentials, servers identify the user by the
    /// common name of the client certificate, if at all.
    ///
    /// All endpoints must use `https` to protect the password.
    public Builder credentials(String name, String password) {
      Objects.requireNonNull(password, "password");
      return credentials(name, () -> password);
    }

    /// Like [#credentials(String, String)], but asks for the password before each authentication.
    /// The supplier may block.
    public Builder credentials(String name, Supplier<String> password) {
      identity =
          new AuthTokenManager.Identity.Password(Objects.requireNonNull(name, "name"), password);
      return this;
    }

    /// Like [#credentials], but uses an existing token, such as a JSON Web Token. All calls fail
    /// once it expires.
    public Builder token(String token) {
      identity = new AuthTokenManager.Identity.Token(token);
      return this;
    }

    /// Allows [#credentials] and [#token] over plaintext connections. An eavesdropper can then
    /// impersonate the user.
    public Builder allowPlaintextCredentials() {
      allowsPlaintextCredentials = true;
      return this;
    }

    /// Returns why the first endpoint is not serving, if it is a Kvorum member that says so. Blocks
    /// for a few seconds at most.
    public Optional<String> probeState() {
      ClientTls tls = tls();
      return StateProbe.ask(parseEndpoints(tls).get(0), tls);
    }

    /// Returns a builder for a bare channel to the first endpoint, with the TLS settings and the
    /// credentials. Such a channel has none of the client's timeouts, retries and failover.
    ///
    /// @throws IllegalArgumentException if the settings are invalid, or the endpoint is not on TCP
    public NettyChannelBuilder bareChannel() {
      ClientTls tls = tls();
      Endpoint endpoint = parseEndpoints(tls).get(0);
      if (endpoint.isDomainSocket()) {
        throw new IllegalArgumentException("expected host:port, got " + endpoint);
      }
      NettyChannelBuilder channel = endpoint.channelBuilder(tls);
      return identity == null
          ? channel
          : channel.intercept(new AuthTokenManager(identity).interceptor());
    }

    private ClientTls tls() {
      return new ClientTls(
          new ReloadingTlsContext.Options(
              Optional.ofNullable(caFile),
              Optional.ofNullable(certificate),
              Optional.ofNullable(key),
              Optional.ofNullable(serverName),
              insecureSkipVerify),
          keyStores,
          Optional.ofNullable(sslContext));
    }

    private List<Endpoint> parseEndpoints(ClientTls tls) {
      List<Endpoint> parsed =
          endpoints.stream().map(url -> Endpoint.parse(url, tls.isConfigured())).toList();
      if (parsed.isEmpty()) {
        throw new IllegalArgumentException("at least one endpoint is required");
      }
      if (identity != null
          && !allowsPlaintextCredentials
          && !parsed.stream().allMatch(Endpoint::usesTls)) {
        throw new IllegalArgumentException(
            "the password or token would be sent in plaintext: use https or"
                + " allowPlaintextCredentials()");
      }
      return parsed;
    }

    /// Copies the settings, because discovery connects after the builder might have changed.
    private Connector connector(ClientTls tls, ClientThreads threads) {
      int maxBytes = maxResponseBytes;
      List<ClientInterceptor> chain = List.copyOf(interceptors);
      return new Connector(
          tls,
          threads,
          eventLoops,
          allocator.andThen(channel -> channel.maxInboundMessageSize(maxBytes).intercept(chain)));
    }

    /// Builds the client. It connects on the first call.
    ///
    /// @throws IllegalArgumentException if an endpoint is malformed or a certificate file is
    ///   invalid; the message identifies which
    public RpcClient build() {
      ClientThreads threads =
          threadFactory == null ? ClientThreads.defaults() : ClientThreads.from(threadFactory);
      try {
        return new RpcClient(this, threads);
      } catch (RuntimeException e) {
        threads.close();
        throw e;
      }
    }
  }
}
