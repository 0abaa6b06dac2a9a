package io.kvorum.server.transport.tls;

import io.kvorum.client.core.DnsResolver;
import io.kvorum.server.config.MemberConfig.TlsConfig;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.ReferenceCountUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/// Verifies an inbound connection's source address against its certificate's SANs, as etcd does.
/// The certificate must list the address, or one of its hostnames. A certificate with no DNS or IP
/// SANs is accepted from any address.
///
/// Inbound data is held until the handshake and this check complete. Confined to the connection's
/// event loop. DNS lookups run on a separate executor, because they can block indefinitely.
final class PeerAddressVerifier extends ChannelInboundHandlerAdapter {
  private static final String WILDCARD = "*.";

  private final Tls tls;
  private final TlsConfig.Trust trust;
  private final Executor lookupExecutor;

  /// Data received during the check; at most one socket read.
  private final Queue<Object> buffered = new ArrayDeque<>();

  PeerAddressVerifier(Tls tls, TlsConfig.Trust trust, Executor lookupExecutor) {
    this.tls = tls;
    this.trust = trust;
    this.lookupExecutor = lookupExecutor;
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    context.fireUserEventTriggered(event);
    if (event instanceof SslHandshakeCompletionEvent handshake && handshake.isSuccess()) {
      check(context);
    }
  }

  private void check(ChannelHandlerContext context) {
    Channel channel = context.channel();
    Optional<CertificateNames> names = Tls.remoteCertificate(channel).map(CertificateNames::of);
    if (!trust.verifyClientSan()
        || names.isEmpty()
        || !names.get().hasHosts()
        || !(channel.remoteAddress() instanceof InetSocketAddress remote) // a Unix domain socket
        || names.get().addresses().contains(remote.getAddress())) {
      context.pipeline().remove(this);
      return;
    }
    channel.config().setAutoRead(false);
    CertificateNames sans = names.get();
    try {
      lookupExecutor.execute(() -> lookUp(context, sans, remote.getAddress()));
    } catch (RejectedExecutionException e) {
      var unused = context.close(); // the peer retries
    }
  }

  private void lookUp(ChannelHandlerContext context, CertificateNames sans, InetAddress address) {
    boolean matches = matchesAnyHost(sans.hosts(), address);
    try {
      context.executor().execute(() -> onLookupComplete(context, matches, sans));
    } catch (RejectedExecutionException e) {
      // The member has shut down.
    }
  }

  /// Returns whether any of the hostnames resolves to the address, or matches a name from its
  /// reverse lookup. A wildcard stands for any number of labels.
  private static boolean matchesAnyHost(List<String> hosts, InetAddress address) {
    for (String host : hosts) {
      try {
        if (!host.startsWith(WILDCARD)
            && Arrays.asList(InetAddress.getAllByName(host)).contains(address)) {
          return true;
        }
      } catch (UnknownHostException e) {
        // Try the remaining hostnames.
      }
    }
    return !hosts.isEmpty()
        && new DnsResolver()
            .namesOf(address).stream()
                .anyMatch(name -> hosts.stream().anyMatch(host -> matches(host, name)));
  }

  private static boolean matches(String host, String name) {
    return host.startsWith(WILDCARD) ? name.endsWith(host.substring(1)) : name.equals(host);
  }

  private void onLookupComplete(
      ChannelHandlerContext context, boolean matches, CertificateNames sans) {
    if (!matches) {
      tls.recordRejection(
          context.channel(),
          "the remote address does not match the certificate, which is valid for " + sans);
      var unused = context.close();
      return;
    }
    while (!buffered.isEmpty()) {
      context.fireChannelRead(buffered.remove());
    }
    context.fireChannelReadComplete();
    context.pipeline().remove(this);
    context.channel().config().setAutoRead(true);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    buffered.add(message);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    buffered.forEach(ReferenceCountUtil::release);
    buffered.clear();
    context.fireChannelInactive();
  }

  /// [Tls] has already logged the handshake failure.
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    var unused = context.close();
  }
}
