package io.kvorum.server.tls;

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
import java.util.Locale;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;

/// Checks that whoever has connected comes from an address of its certificate, as etcd does. The
/// certificate must name the address, or a host that has this address. If it names neither hosts
/// nor addresses, it may come from anywhere.
///
/// Nothing gets past this handler before the TLS handshake and the check are complete. Owned by the
/// connection's event loop. Hosts are looked up on a thread of their own, because that can take as
/// long as a name server likes.
final class AddressCheck extends ChannelInboundHandlerAdapter {
  private static final String WILDCARD = "*";

  private final Tls tls;
  private final TlsConfig.Trust trust;

  /// What has arrived during the check: no more than one read of the socket brings.
  private final Queue<Object> held = new ArrayDeque<>();

  AddressCheck(Tls tls, TlsConfig.Trust trust) {
    this.tls = tls;
    this.trust = trust;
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
    Optional<CertificateNames> names = Tls.presentedOn(channel).map(CertificateNames::of);
    if (!trust.checksAddresses()
        || names.isEmpty()
        || !names.get().hasHosts()
        || !(channel.remoteAddress() instanceof InetSocketAddress remote) // a socket file
        || names.get().addresses().contains(remote.getAddress())) {
      context.pipeline().remove(this);
      return;
    }
    channel.config().setAutoRead(false);
    CertificateNames valid = names.get();
    Thread.ofVirtual()
        .name("peer-names")
        .start(
            () -> {
              boolean isAtHost = isAtOneOf(valid.hosts(), remote.getAddress());
              try {
                context.executor().execute(() -> decide(context, isAtHost, valid));
              } catch (RejectedExecutionException e) {
                // The member has stopped meanwhile.
              }
            });
  }

  /// Whether one of the hosts has this address. For a host with a wildcard, the name of the address
  /// is looked up.
  private static boolean isAtOneOf(List<String> hosts, InetAddress address) {
    for (String host : hosts) {
      try {
        if (!host.startsWith(WILDCARD)
            && Arrays.asList(InetAddress.getAllByName(host)).contains(address)) {
          return true;
        }
      } catch (UnknownHostException e) {
        // The certificate may name other hosts.
      }
    }
    String name = hosts.isEmpty() ? "" : address.getCanonicalHostName().toLowerCase(Locale.ROOT);
    return hosts.stream()
        .anyMatch(
            host ->
                host.startsWith(WILDCARD)
                    ? name.endsWith(host.substring(WILDCARD.length()))
                    : name.equals(host));
  }

  private void decide(ChannelHandlerContext context, boolean isAtHost, CertificateNames valid) {
    if (!isAtHost) {
      tls.rejected(
          context.channel(),
          "it does not come from an address of its certificate, which is valid for " + valid);
      var unused = context.close();
      return;
    }
    while (!held.isEmpty()) {
      context.fireChannelRead(held.remove());
    }
    context.fireChannelReadComplete();
    context.pipeline().remove(this);
    context.channel().config().setAutoRead(true);
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    held.add(message);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    held.forEach(ReferenceCountUtil::release);
    held.clear();
    context.fireChannelInactive();
  }

  /// [Tls] has logged why the handshake failed.
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    var unused = context.close();
  }
}
