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

/// A client of one cluster. It opens its own connections when they are needed, and may be shared
/// between threads.
///
/// All calls go to one endpoint, which is the first one given to begin with. When a call there
/// fails because of the member, this call and all later ones use the next endpoint.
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
          "everybody in the network could read the password or token: use https, or"
              + " sendSecretsUnencrypted()");
    }
    return Optional.of(new Login(identity, endpoints::current));
  }

  /// Creates a client with the standard settings. Over `https`, the servers' certificates must be
  /// from an authority that the JDK trusts. [#builder] allows others.
  ///
  /// @param endpoints `https://host:port`, `http://host:port`, `host:port` or another form of
  ///   [Endpoint], in order of preference
  public static Client of(String... endpoints) {
    return builder(endpoints).build();
  }

  /// Like [#of], but lets the caller change settings before the client is built.
  public static Builder builder(String... endpoints) {
    return new Builder(List.of(endpoints));
  }

  private static SynchronizationContext turns() {
    return new SynchronizationContext(
        (thread, error) -> thread.getUncaughtExceptionHandler().uncaughtException(thread, error));
  }

  // Idle threads end by themselves. So no task is ever refused, and there is nothing to close.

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

  /// The threads that run completions and listeners ([Builder#executor]).
  public Executor executor() {
    return executor;
  }

  public boolean isClosed() {
    return endpoints.isClosed();
  }

  /// Ends all watches and keep-alives, and fails the calls in progress. Does not revoke leases.
  @Override
  public void close() {
    watch.close();
    lease.close();
    endpoints.close();
  }

  /// The settings of a client.
  ///
  /// An endpoint that begins with `https://` is connected with TLS, and one that begins with
  /// `http://` without. One that has no scheme is connected with TLS if any of
  /// [#trustedAuthorities], [#certificate], [#serverName] and [#trustAnyServer] is set.
  ///
  /// ```java
  /// Client client =
  ///     Client.builder("https://n1:2379", "https://n2:2379")
  ///         .trustedAuthorities(Path.of("ca.crt"))
  ///         .certificate(Path.of("client.crt"), Path.of("client.key"))
  ///         .build();
  /// ```
  ///
  /// The files are in PEM form, and are read again every second, so certificates can be replaced
  /// while the client is in use. New connections use the new ones. If these cannot be used, the old
  /// ones stay in force, and a warning is logged (`System.Logger`).
  ///
  /// While a cluster is switched over to TLS, list both URLs of each member. The client uses the
  /// one that works.
  ///
  /// If client and servers cannot connect because of their certificates or URLs, the first calls
  /// fail at once. Once a call has succeeded, the client assumes that certificates are being
  /// replaced, and tries again until the call's time limit.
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

    /// The time limit of a call with all its attempts; 10 s unless set. A server waits up to 7 s
    /// before it reports that a write timed out, so a shorter limit makes more outcomes unknown.
    public Builder callTimeout(Duration timeout) {
      if (timeout.isNegative() || timeout.isZero()) {
        throw new IllegalArgumentException("timeout of " + timeout);
      }
      callTimeout = timeout;
      return this;
    }

    public Builder retryPolicy(RetryPolicy policy) {
      retryPolicy = policy;
      return this;
    }

    /// The size of the largest answer that the client accepts; 64 MiB unless set. A call with a
    /// larger answer fails.
    public Builder maxAnswerBytes(int bytes) {
      maxAnswerBytes = bytes;
      return this;
    }

    /// The executor that runs completions and listeners. They may block if it has enough threads.
    /// Unless set, the client creates threads when it needs them. The executor must not refuse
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

    /// The event loops that run the connections. The caller closes them after the client. Unless
    /// set, all clients of the process share event loops, whose threads end one second after the
    /// last client was closed. Unix domain sockets always use an event loop of their own.
    public Builder eventLoops(EventLoopGroup loops, Class<? extends SocketChannel> channelType) {
      eventLoops = channel -> channel.eventLoopGroup(loops).channelType(channelType);
      return this;
    }

    /// The authorities that must have issued the servers' certificates. Unless set, these are the
    /// authorities that the JDK trusts.
    public Builder trustedAuthorities(Path file) {
      authorities = file;
      return this;
    }

    /// The certificate with which the client identifies itself, followed by those of intermediate
    /// authorities, and the private key. Unless set, the client presents none, and servers that
    /// demand one refuse it. The key must not be encrypted.
    public Builder certificate(Path certificateFile, Path keyFile) {
      certificate = certificateFile;
      key = keyFile;
      return this;
    }

    /// The name for which the servers' certificates must be valid. Unless set, it is the host of
    /// each endpoint.
    public Builder serverName(String name) {
      serverName = name;
      return this;
    }

    /// Accepts all servers, whatever their certificates are. Whoever controls the network can then
    /// read and change everything, so this is only for tests.
    public Builder trustAnyServer() {
      trustsAnyServer = true;
      return this;
    }

    /// The user who makes the calls. The client logs in before the first one, and again when its
    /// login is outdated. Unless set, the servers know the user by the common name of the client's
    /// certificate, if at all.
    ///
    /// All endpoints must be `https`, because of the password.
    public Builder credentials(String name, String password) {
      identity =
          new Login.Identity.Password(
              AuthenticateRequest.newBuilder().setName(name).setPassword(password).build());
      return this;
    }

    /// Like [#credentials], for a user who has a token already, for example a JSON Web Token. When
    /// it has expired, all calls fail.
    public Builder token(String token) {
      identity = new Login.Identity.Token(token);
      return this;
    }

    /// Allows [#credentials] and [#token] for endpoints without TLS. Whoever can read the network's
    /// traffic can then act for the user.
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

    /// Creates the client. It connects when it makes its first call.
    ///
    /// @throws IllegalArgumentException if an endpoint is malformed, or a file of certificates
    ///   cannot be used; the message says which
    public Client build() {
      return new Client(this);
    }
  }
}
