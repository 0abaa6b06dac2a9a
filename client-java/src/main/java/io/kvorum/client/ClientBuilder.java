package io.kvorum.client;

import static java.util.Objects.requireNonNull;

import io.kvorum.client.core.CallObserver;
import io.kvorum.client.core.Endpoint;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/// Configures a [KvorumClient]. Setters throw [IllegalArgumentException] if their argument is
/// invalid. Not thread-safe.
public final class ClientBuilder {
  private final RpcClient.Builder rpc;
  private Duration timeout = Duration.ofSeconds(10);
  private Duration sessionTtl = Duration.ofSeconds(10);
  private Keyspace<String, String> keyspace = Keyspace.ROOT;
  private @Nullable Executor executor;

  ClientBuilder(String endpoints) {
    rpc = RpcClient.builder(Endpoint.splitList(endpoints).toArray(String[]::new));
  }

  /// Sets a prefix for all keys, locks, semaphores, and elections, such as `billing/`. Default:
  /// none.
  public ClientBuilder namespace(String prefix) {
    this.keyspace = Keyspace.ROOT.nested(prefix);
    return this;
  }

  /// Sets the timeout of each call, including its retries. Default: 10 s. A server takes up to 7 s
  /// to report that a write timed out, so a shorter timeout leads to more unknown outcomes.
  public ClientBuilder timeout(Duration timeout) {
    this.timeout = Durations.requirePositive(timeout, "timeout");
    return this;
  }

  /// Sets how long the cluster retains the locks, permits, and leaderships of an unresponsive
  /// client, rounded up to whole seconds. Default: 10 s.
  public ClientBuilder sessionTtl(Duration ttl) {
    this.sessionTtl = Durations.requirePositive(ttl, "sessionTtl");
    return this;
  }

  /// Makes the client read the member list periodically, and use the URLs that the voting members
  /// advertise in addition to the configured endpoints. If any endpoint uses TLS, only `https` URLs
  /// count. A URL is used only after it has responded with the same cluster ID as the configured
  /// endpoints. Default: off, because from outside a container or behind a load balancer those URLs
  /// are often unreachable.
  public ClientBuilder discoverMembers() {
    rpc.discoverMembers();
    return this;
  }

  /// Sets the PEM file of the CAs that servers must be certified by. It is reloaded when it
  /// changes. Default: the JDK's trust store.
  public ClientBuilder trustedCertificates(Path pemFile) {
    rpc.trustedCertificates(pemFile);
    return this;
  }

  /// Sets the CAs that servers must be certified by.
  public ClientBuilder trustedCertificates(KeyStore trustStore) {
    rpc.trustedCertificates(trustStore);
    return this;
  }

  /// Sets the PEM files of the client's certificate chain and unencrypted private key. They are
  /// reloaded when they change.
  public ClientBuilder certificate(Path certificateFile, Path keyFile) {
    rpc.certificate(certificateFile, keyFile);
    return this;
  }

  /// Sets the client's certificate chain and private key.
  public ClientBuilder certificate(KeyStore keyStore, char[] keyPassword) {
    rpc.certificate(keyStore, keyPassword);
    return this;
  }

  /// Sets the TLS context, instead of trusted certificates and a client certificate. Its trust
  /// manager is asked to verify host names, which those of the JDK do.
  public ClientBuilder sslContext(SSLContext context) {
    rpc.sslContext(requireNonNull(context, "context"));
    return this;
  }

  /// Sets the name that servers' certificates must have. Default: the host of each endpoint.
  public ClientBuilder serverName(String name) {
    rpc.serverName(name);
    return this;
  }

  /// Sets the user name and password. The client authenticates again whenever its token expires.
  /// Requires TLS or [#allowPlaintextCredentials].
  public ClientBuilder credentials(String user, String password) {
    rpc.credentials(user, password);
    return this;
  }

  /// Like [#credentials(String, String)], but asks for the password before each authentication, so
  /// that it can change while the client is running. The supplier may block, as when it reads a
  /// file. If it throws, the calls that need it fail with `UNAUTHENTICATED`.
  public ClientBuilder credentials(String user, Supplier<String> password) {
    rpc.credentials(user, requireNonNull(password, "password"));
    return this;
  }

  /// Like [#credentials], with an existing token, such as a JSON Web Token.
  public ClientBuilder token(String token) {
    rpc.token(token);
    return this;
  }

  /// Allows credentials over connections without TLS, where an eavesdropper can read them.
  public ClientBuilder allowPlaintextCredentials() {
    rpc.allowPlaintextCredentials();
    return this;
  }

  /// Sets the size of the largest response that the client accepts. Default: 64 MiB.
  public ClientBuilder maxResponseBytes(int bytes) {
    rpc.maxResponseBytes(bytes);
    return this;
  }

  /// Sets the executor for listeners and for the completion of futures. The client's own work, such
  /// as keep-alives and blocking calls, never depends on it. If it rejects a task or runs it on the
  /// calling thread, the default takes over. Default: virtual threads, or daemon threads on demand
  /// before Java 21.
  public ClientBuilder executor(Executor executor) {
    this.executor = requireNonNull(executor, "executor");
    return this;
  }

  /// Sets a listener that observes every call, such as
  /// `io.kvorum.client.micrometer.MicrometerCallListener`.
  public ClientBuilder callListener(CallListener listener) {
    rpc.callObserver(new ListenerAdapter(requireNonNull(listener, "listener")));
    return this;
  }

  private record ListenerAdapter(CallListener listener) implements CallObserver {
    @Override
    public CallObserver onStart(String method, BiConsumer<String, String> metadata) {
      return new ListenerAdapter(listener.onStart(method, metadata));
    }

    @Override
    public void onCall(String method, Duration latency, Optional<RpcException> failure) {
      listener.onCall(method, latency, failure.map(Failures::reasonOf));
    }
  }

  /// Creates the client, which connects in the background and spreads its calls over the endpoints.
  ///
  /// @throws IllegalArgumentException if an endpoint or a certificate is invalid, or if settings
  ///   conflict
  public KvorumClient build() {
    ClientRuntime runtime =
        new ClientRuntime(
            rpc.callTimeout(timeout)
                .executor(Runnable::run)
                .selfContained()
                .balanceLoad()
                .trackWatchProgress()
                .retryDeniedWatches()
                .build(),
            new CallbackExecutor(executor));
    return new DefaultKvorumClient(
        runtime, new SharedSession(runtime, sessionTtl), keyspace, timeout);
  }
}
