package io.kvorum.server.transport.tls;

import io.kvorum.common.Threads;
import io.kvorum.raft.peer.PeerAddress;
import io.kvorum.raft.peer.PeerTlsProvider;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// TLS for peer connections. Also verifies that a certificate matches the member that presents it
/// (decision 14).
///
/// A member without certificates creates its [Tls] lazily, when it first connects to a peer that
/// uses TLS. Handshake cryptography runs on the `peer-handshake` thread, so that it does not delay
/// Raft messages. Thread-safe.
public final class PeerTls implements PeerTlsProvider, AutoCloseable {
  /// The maximum number of queued handshake tasks, and of queued lookups. Further handshakes fail.
  private static final int MAX_QUEUED_TASKS = 4_096;

  /// The maximum number of concurrent DNS lookups, each of which can block for a long time.
  private static final int MAX_LOOKUP_THREADS = 32;

  private static final long IDLE_THREAD_SECONDS = 10;

  private final TlsConfig config;
  private final Consumer<Tls> observer;
  private final AtomicReference<@Nullable Tls> tls = new AtomicReference<>();
  private final ThreadPoolExecutor handshakeExecutor =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(MAX_QUEUED_TASKS),
          Threads.factory("peer-handshake"));
  private final ThreadPoolExecutor lookupExecutor = newLookupExecutor();
  private volatile boolean isClosed;

  private PeerTls(TlsConfig config, Consumer<Tls> observer) {
    this.config = config;
    this.observer = observer;
  }

  /// Loads the certificates, if any are configured.
  ///
  /// @param observer called once, when TLS is initialized
  /// @throws IOException if the certificates are invalid; the message names the file
  public static PeerTls start(TlsConfig config, Consumer<Tls> observer) throws IOException {
    PeerTls peerTls = new PeerTls(config, observer);
    if (config.isConfigured()) {
      peerTls.getOrCreateTls();
    }
    return peerTls;
  }

  private static ThreadPoolExecutor newLookupExecutor() {
    ThreadPoolExecutor executor =
        new ThreadPoolExecutor(
            MAX_LOOKUP_THREADS,
            MAX_LOOKUP_THREADS,
            IDLE_THREAD_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(MAX_QUEUED_TASKS),
            Threads.poolFactory("peer-dns"));
    executor.allowCoreThreadTimeOut(true);
    return executor;
  }

  private Tls getOrCreateTls() throws IOException {
    Tls current = tls.get();
    if (current != null) {
      return current;
    }
    Tls newTls = Tls.start(Tls.EndpointType.PEER, config);
    if (!tls.compareAndSet(null, newTls)) {
      newTls.close(); // lost the race
      return requireTls();
    }
    observer.accept(newTls);
    if (isClosed) {
      newTls.close();
    }
    return newTls;
  }

  private Tls requireTls() {
    return Objects.requireNonNull(tls.get(), "no certificate is configured");
  }

  @Override
  public void initServerChannel(Channel channel) {
    channel
        .pipeline()
        .addLast(
            requireTls()
                .newServerHandler(task -> runWhileOpen(channel, task), Tls.Preference.DEFAULT));
    channel
        .pipeline()
        .addLast(new PeerAddressVerifier(requireTls(), config.trust(), lookupExecutor));
  }

  /// Queues a handshake task, and drops it if the connection closes first. The limit on half-open
  /// connections thus also bounds the queue and the TLS state that its tasks retain.
  private void runWhileOpen(Channel channel, Runnable task) {
    handshakeExecutor.execute(task);
    channel.closeFuture().addListener(future -> handshakeExecutor.remove(task));
  }

  @Override
  public Consumer<Channel> newClientInitializer(PeerAddress address) throws IOException {
    Tls current = getOrCreateTls();
    int port =
        address.socket() instanceof InetSocketAddress inetAddress ? inetAddress.getPort() : 0;
    return channel ->
        channel
            .pipeline()
            .addLast(current.newClientHandler(channel, address.host(), port, handshakeExecutor));
  }

  @Override
  public boolean verifyPeer(Channel channel, List<PeerAddress> addresses) {
    Optional<X509Certificate> certificate = Tls.remoteCertificate(channel);
    if (certificate.isEmpty() || addresses.isEmpty() || !config.trust().verifyClientSan()) {
      return true;
    }
    CertificateNames names = CertificateNames.of(certificate.get());
    List<String> hosts = addresses.stream().map(PeerAddress::host).toList();
    if (!names.hasHosts() || hosts.stream().anyMatch(names::isValidFor)) {
      return true;
    }
    requireTls()
        .recordRejection(
            channel,
            "the certificate for %s does not match the member's peer hosts %s"
                .formatted(certificate.get().getSubjectX500Principal(), String.join(", ", hosts)));
    return false;
  }

  @Override
  public void close() {
    isClosed = true;
    handshakeExecutor.shutdown();
    lookupExecutor.shutdownNow();
    Tls current = tls.get();
    if (current != null) {
      current.close();
    }
  }
}
