package io.kvorum.server.tls;

import io.kvorum.raft.peer.PeerAddress;
import io.kvorum.raft.peer.PeerEncryption;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// TLS on the connections between members. It also decides for which members a certificate may
/// speak (decision 27).
///
/// A member without certificates has no [Tls] until it connects to another member that has some.
/// The thread `peer-handshake` signs and checks certificates, so that Raft messages need not wait
/// for that. Safe for any thread.
public final class PeerTls implements PeerEncryption, AutoCloseable {
  /// How many steps of handshakes may wait for their thread. Further handshakes fail.
  private static final int MAX_WAITING_STEPS = 4_096;

  private final TlsConfig config;
  private final Consumer<Tls> observer;
  private final AtomicReference<@Nullable Tls> tls = new AtomicReference<>();
  private final ThreadPoolExecutor handshakes =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(MAX_WAITING_STEPS),
          Thread.ofPlatform().name("peer-handshake").daemon().factory());
  private volatile boolean isClosed;

  private PeerTls(TlsConfig config, Consumer<Tls> observer) {
    this.config = config;
    this.observer = observer;
  }

  /// Reads the certificates if there are any.
  ///
  /// @param observer called once, as soon as certificates are used
  /// @throws IOException if they cannot be used; the message says which file is wrong
  public static PeerTls start(TlsConfig config, Consumer<Tls> observer) throws IOException {
    PeerTls members = new PeerTls(config, observer);
    if (config.isGiven()) {
      members.tls();
    }
    return members;
  }

  private Tls tls() throws IOException {
    Tls present = tls.get();
    if (present != null) {
      return present;
    }
    Tls created = Tls.start(Tls.Side.PEER, config);
    if (!tls.compareAndSet(null, created)) {
      created.close(); // another thread was faster
      return started();
    }
    observer.accept(created);
    if (isClosed) {
      created.close();
    }
    return created;
  }

  private Tls started() {
    return Objects.requireNonNull(tls.get(), "the settings name no certificate");
  }

  @Override
  public void accept(Channel channel) {
    channel.pipeline().addLast(started().accepting(step -> runWhileOpen(channel, step)));
    channel.pipeline().addLast(new AddressCheck(started(), config.trust()));
  }

  /// Queues a handshake step, and drops it if the connection closes first. The limit on half-open
  /// connections thus also bounds the queue and the TLS state that its steps keep alive.
  private void runWhileOpen(Channel channel, Runnable step) {
    handshakes.execute(step);
    channel.closeFuture().addListener(future -> handshakes.remove(step));
  }

  @Override
  public Consumer<Channel> dial(PeerAddress address) throws IOException {
    Tls present = tls();
    int port = address.socket() instanceof InetSocketAddress network ? network.getPort() : 0;
    return channel ->
        channel.pipeline().addLast(present.dialling(channel, address.host(), port, handshakes));
  }

  @Override
  public boolean speaksFor(Channel channel, List<PeerAddress> addresses) {
    Optional<X509Certificate> certificate = Tls.presentedOn(channel);
    if (certificate.isEmpty() || addresses.isEmpty() || !config.trust().checksAddresses()) {
      return true;
    }
    CertificateNames names = CertificateNames.of(certificate.get());
    List<String> hosts = addresses.stream().map(PeerAddress::host).toList();
    if (!names.hasHosts() || hosts.stream().anyMatch(names::isValidFor)) {
      return true;
    }
    started()
        .rejected(
            channel,
            "the certificate of %s is not one of the member as which it is used, at %s"
                .formatted(certificate.get().getSubjectX500Principal(), String.join(", ", hosts)));
    return false;
  }

  @Override
  public void close() {
    isClosed = true;
    handshakes.shutdown();
    Tls present = tls.get();
    if (present != null) {
      present.close();
    }
  }
}
