package io.kvorum.client;

import io.grpc.ClientInterceptor;
import io.grpc.SynchronizationContext;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.client.tls.Certificates;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A client for one cluster. Connects lazily and is thread-safe.
///
/// All calls go to a single endpoint, initially the first. If a call fails because of that member,
/// the client fails over to the next endpoint for this and all later calls.
public final class Client implements AutoCloseable {
  private static final int IDLE_THREAD_SECONDS = 10;

  private final Executor executor;
  private final Endpoints endpoints;
  private final Kv kv;
  private final Watch watch;
  private final Lease lease;
  private final Auth auth;
  private final Members members;
  private final Maintenance maintenance;

  private Client(Builder builder) {
    Executor own = builder.executor;
    executor = own == null ? threadsOnDemand() : own;
    ScheduledExecutorService timer = timerOnDemand();
    endpoints =
        new Endpoints(
            builder.endpoints,
            builder.encryption(),
            timer,
            builder.eventLoops,
            channel ->
                channel
                    .executor(executor)
                    .maxInboundMessageSize(builder.maxAnswerBytes)
                    .intercept(builder.interceptors));
    Resources resources =
        new Resources(endpoints, login(builder), builder.retryPolicy, timer, executor);
    Calls calls = new Calls(resources, builder.callTimeout);
    kv = new Kv(calls);
    watch = new Watch(resources, turns());
    lease = new Lease(calls, resources, turns());
    auth = new Auth(calls);
    members = new Members(calls);
    maintenance = new Maintenance(calls);
  }

  private Optional<Login> login(Builder builder) {
    Login.Identity identity = builder.identity;
    if (identity == null) {
      return Optional.empty();
    }
    if (!endpoints.areEncrypted() && !builder.sendsSecretsUnencrypted) {
      endpoints.close();
      throw new IllegalArgumentException(
          "the password or token would be sent in plaintext: use https or"
              + " allowPlaintextCredentials()");
    }
    return Optional.of(new Login(identity, endpoints::current));
  }

  /// Creates a client with default settings. With `https`, server certificates must be issued by a
  /// CA in the JDK's trust store; use [#builder] to trust other CAs.
  ///
  /// @param endpoints `https://host:port`, `http://host:port`, `host:port` or any other [Endpoint]
  ///   syntax, in order of preference
  public static Client of(String... endpoints) {
    return builder(endpoints).build();
  }

  /// Returns a builder for a client with custom settings. See [#of] for the endpoint syntax.
  public static Builder builder(String... endpoints) {
    return new Builder(List.of(endpoints));
  }

  private static SynchronizationContext turns() {
    return new SynchronizationContext(
        (thread, error) -> thread.getUncaughtExceptionHandler().uncaughtException(thread, error));
  }

  // Idle threads time out, so tasks are never rejected and the pool needs no shutdown.

  private static Executor threadsOnDemand() {
    return new ThreadPoolExecutor(
        0,
        Integer.MAX_VALUE,
        IDLE_THREAD_SECONDS,
        TimeUnit.SECONDS,
        new SynchronousQueue<>(),
        daemons("kvorum-client"));
  }

  private static ScheduledExecutorService timerOnDemand() {
    ScheduledThreadPoolExecutor timer =
        new ScheduledThreadPoolExecutor(1, daemons("kvorum-client-timer"));
    timer.setKeepAliveTime(IDLE_THREAD_SECONDS, TimeUnit.SECONDS);
    timer.allowCoreThreadTimeOut(true);
    timer.setRemoveOnCancelPolicy(true);
    return timer;
  }

  private static ThreadFactory daemons(String name) {
    return task -> {
      Thread thread = new Thread(task, name);
      thread.setDaemon(true);
      return thread;
    };
  }

  public Kv kv() {
    return kv;
  }

  public Watch watch() {
    return watch;
  }

  public Lease lease() {
    return lease;
  }

  public Auth auth() {
    return auth;
  }

  public Members members() {
    return members;
  }

  public Maintenance maintenance() {
    return maintenance;
  }

  /// The executor that runs future callbacks and listeners; see [Builder#executor].
  public Executor executor() {
    return executor;
  }

  public boolean isClosed() {
    return endpoints.isClosed();
  }

  /// Closes all watches and keep-alives and fails in-flight calls. Does not revoke leases.
  @Override
  public void close() {
    watch.close();
    lease.close();
    endpoints.close();
  }

  /// Configures and builds a client.
  ///
  /// `https://` endpoints use TLS and `http://` endpoints use plaintext. An endpoint without a
  /// scheme uses TLS if any of [#trustedAuthorities], [#certificate], [#serverName] or
  /// [#trustAnyServer] is set.
  ///
  /// ```java
  /// Client client =
  ///     Client.builder("https://n1:2379", "https://n2:2379")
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
    private RetryPolicy retryPolicy = RetryPolicy.STANDARD;
    private int maxAnswerBytes = 64 << 20;
    private @Nullable Executor executor;
    private final List<ClientInterceptor> interceptors = new ArrayList<>();
    private Consumer<NettyChannelBuilder> eventLoops = channel -> {};
    private @Nullable Path authorities;
    private @Nullable Path certificate;
    private @Nullable Path key;
    private @Nullable String serverName;
    private boolean trustsAnyServer;
    private Login.@Nullable Identity identity;
    private boolean sendsSecretsUnencrypted;

    private Builder(List<String> endpoints) {
      this.endpoints = endpoints;
    }

    /// Sets the timeout of a call, including retries. Defaults to 10 s. A server takes up to 7 s to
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

    /// Sets the maximum response size. Defaults to 64 MiB. A call with a larger response fails.
    public Builder maxAnswerBytes(int bytes) {
      maxAnswerBytes = bytes;
      return this;
    }

    /// Sets the executor for future callbacks and listeners, which can block if it has enough
    /// threads. By default, the client creates threads on demand. The executor must not reject
    /// tasks while the client is open.
    public Builder executor(Executor threads) {
      executor = threads;
      return this;
    }

    /// Adds a gRPC interceptor to every connection, for example for tracing or to route calls to an
    /// in-process server in tests. The interceptor added last runs first.
    public Builder interceptor(ClientInterceptor interceptor) {
      interceptors.add(interceptor);
      return this;
    }

    /// Sets the event loops for connections. The caller must shut them down after closing the
    /// client. By default, all clients in the process share event loops, whose threads exit one
    /// second after the last client closes. Unix domain sockets always use a dedicated event loop.
    public Builder eventLoops(EventLoopGroup loops, Class<? extends SocketChannel> channelType) {
      eventLoops = channel -> channel.eventLoopGroup(loops).channelType(channelType);
      return this;
    }

    /// Sets the CA certificates used to verify servers. Defaults to the JDK's trust store.
    public Builder trustedAuthorities(Path file) {
      authorities = file;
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

    /// Sets the name to verify server certificates against. Defaults to the host of each endpoint.
    public Builder serverName(String name) {
      serverName = name;
      return this;
    }

    /// Disables server certificate verification. This allows man-in-the-middle attacks, so use it
    /// only in tests.
    public Builder trustAnyServer() {
      trustsAnyServer = true;
      return this;
    }

    /// Sets the user name and password. The client authenticates before the first call and again
    /// whenever its token becomes invalid. Without credentials, servers identify the user by the
    /// common name of the client certificate, if at all.
    ///
    /// All endpoints must use `https` to protect the password.
    public Builder credentials(String name, String password) {
      identity =
          new Login.Identity.Password(
              AuthenticateRequest.newBuilder().setName(name).setPassword(password).build());
      return this;
    }

    /// Like [#credentials], but uses an existing token, such as a JSON Web Token. All calls fail
    /// once it expires.
    public Builder token(String token) {
      identity = new Login.Identity.Token(token);
      return this;
    }

    /// Allows [#credentials] and [#token] over plaintext connections. An eavesdropper can then
    /// impersonate the user.
    public Builder sendSecretsUnencrypted() {
      sendsSecretsUnencrypted = true;
      return this;
    }

    private Certificates.Settings encryption() {
      return new Certificates.Settings(
          Optional.ofNullable(authorities),
          Optional.ofNullable(certificate),
          Optional.ofNullable(key),
          Optional.ofNullable(serverName),
          trustsAnyServer);
    }

    /// Builds the client. It connects on the first call.
    ///
    /// @throws IllegalArgumentException if an endpoint is malformed or a certificate file is
    ///   invalid; the message identifies which
    public Client build() {
      return new Client(this);
    }
  }
}
