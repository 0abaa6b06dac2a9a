package io.kvorum.raft.peer;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.proto.HandshakeReply;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ConnectTimeoutException;
import io.netty.util.concurrent.ScheduledFuture;
import java.io.IOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Dials a peer whenever its [PeerLink] is disconnected, rotating through the peer's addresses and
/// backing off after each failure.
///
/// Confined to the event loop.
final class PeerDialler {
  private static final Logger LOG = LoggerFactory.getLogger(PeerDialler.class);

  private final PeerLinks links;
  private final PeerLink link;
  private final MemberId peer;
  private final Backoff backoff;
  private final Map<PeerAddress, String> complaints = new HashMap<>();
  private List<PeerAddress> addresses = List.of();
  private int failures; // since the last connection to or from the peer
  private int refusals; // consecutive
  private boolean isGoneReported = true; // cleared when an outbound connection is lost
  private boolean isRejected; // by the peer, since the last connection to or from it
  private @Nullable Attempt attempt;
  private @Nullable ScheduledFuture<?> retry;

  PeerDialler(PeerLinks links, PeerLink link, MemberId peer, Backoff backoff) {
    this.links = links;
    this.link = link;
    this.peer = peer;
    this.backoff = backoff;
  }

  /// Updates the peer's addresses.
  void locate(List<PeerAddress> where) {
    if (where.equals(addresses)) {
      return;
    }
    addresses = where;
    complaints.keySet().retainAll(addresses);
    if (attempt != null && !addresses.contains(attempt.address)) {
      attempt.abandon();
    }
    if (attempt == null && !link.isConnected()) {
      cancelRetry();
      dial();
    }
  }

  /// Whether messages can be sent on this connection. An outbound connection must be to an address
  /// that is still listed. An inbound one must be encrypted if all of the peer's addresses are, and
  /// the peer must not have rejected this member.
  boolean allows(MessageConnection connection) {
    return connection
        .dialled()
        .map(addresses::contains)
        .orElseGet(
            () ->
                !isRejected && (connection.isEncrypted() || PeerAddress.allowPlainText(addresses)));
  }

  /// Resets the backoff and dials immediately, because the peer is known to be up.
  void hurry() {
    failures = 0;
    isRejected = false;
    backoff.reset();
    if (attempt != null && !attempt.isConnected()) {
      attempt.abandon(); // it may predate the peer's listener
    }
    if (attempt == null) {
      cancelRetry();
      dial();
    }
  }

  /// Whether all addresses have failed and the dialer is backing off.
  boolean hasFailed() {
    return retry != null && failures >= addresses.size();
  }

  /// Cancels the current attempt and any scheduled retry.
  void rest() {
    cancelRetry();
    if (attempt != null) {
      attempt.abandon();
    }
  }

  /// Schedules a reconnect after the active connection is lost.
  void lost(MessageConnection connection) {
    if (connection.dialled().isPresent()) {
      isGoneReported = false;
    }
    retryLater();
  }

  private void cancelRetry() {
    if (retry != null) {
      retry.cancel(false);
      retry = null;
    }
  }

  private void retryLater() {
    retry =
        links.sockets().loop().schedule(this::dial, backoff.nextMillis(), TimeUnit.MILLISECONDS);
  }

  private void dial() {
    retry = null;
    if (!addresses.isEmpty()) {
      Attempt next = new Attempt(addresses.get(failures % addresses.size()));
      int round = failures / addresses.size();
      attempt = next;
      Thread.ofVirtual().name("peer-dialer").start(() -> next.run(round));
    }
  }

  /// Handles a failed attempt. Logs it only if the reason has changed.
  private void failed(PeerAddress address, String reason) {
    failures++;
    if (!reason.equals(complaints.put(address, reason))) {
      LOG.atWarn()
          .addKeyValue("peer", peer)
          .addKeyValue("address", address.socket())
          .addKeyValue("reason", reason)
          .log("cannot connect to peer");
    }
    links.listener().failedToConnect(peer);
    if (failures < addresses.size() || !link.fallsBack()) {
      reportIfGone();
      retryLater();
    }
  }

  /// A running peer always listens, so if all its addresses refuse connections after one was lost,
  /// its process has exited.
  private void reportIfGone() {
    if (!isGoneReported && refusals >= addresses.size()) {
      isGoneReported = true;
      links.listener().gone(peer);
    }
  }

  /// A single connection attempt: connects, sends the handshake, and validates the reply.
  private final class Attempt extends ChannelInboundHandlerAdapter {
    private final PeerAddress address;
    private final PeerIdentity self = links.self();
    private final FrameDecoder frames = new FrameDecoder();
    private @Nullable Channel channel; // null until the hostname is resolved
    private @Nullable ScheduledFuture<?> deadline;
    private boolean isAnswered;

    Attempt(PeerAddress address) {
      this.address = address;
    }

    /// Resolves the hostname, then connects. Blocks, so it must run on a dedicated thread.
    void run(int round) {
      try {
        PeerSockets.Destination found = links.sockets().find(address, round);
        links.sockets().onLoop(() -> connect(found));
      } catch (UnknownHostException e) {
        links.sockets().onLoop(() -> end("unknown host"));
      } catch (IOException | RuntimeException e) {
        links.sockets().onLoop(() -> end(String.valueOf(e.getMessage())));
      }
    }

    private void connect(PeerSockets.Destination to) {
      if (attempt == this) {
        links
            .sockets()
            .connect(to, this::begin)
            .addListener((ChannelFuture done) -> connected(done.cause()));
      }
    }

    private void begin(Channel opened) {
      channel = opened;
      opened.pipeline().addLast(frames, this);
    }

    boolean isConnected() {
      return channel != null && channel.isActive();
    }

    private void connected(@Nullable Throwable failure) {
      if (attempt == this) {
        refusals = isRefusal(failure) ? refusals + 1 : 0;
        if (failure != null) {
          end(String.valueOf(failure.getMessage()));
        }
      }
    }

    /// Netty's connect timeout is also a `ConnectException`, but only a refused connection proves
    /// that nothing is listening.
    private static boolean isRefusal(@Nullable Throwable failure) {
      return failure instanceof ConnectException && !(failure instanceof ConnectTimeoutException);
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      deadline =
          context
              .executor()
              .schedule(
                  () -> end("timed out waiting for the handshake reply"),
                  links.sockets().limits().handshake().toMillis(),
                  TimeUnit.MILLISECONDS);
      var unused =
          context.writeAndFlush(
              Handshakes.greeting(self, Handshakes.Purpose.MESSAGES, context.alloc()));
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      if (message instanceof FrameDecoder.BadFrame bad) {
        end(bad.reason());
      } else if (!isAnswered && message instanceof byte[] frame) {
        isAnswered = true;
        Handshakes.readReply(frame)
            .ifPresentOrElse(
                reply -> judge(reply, context.channel()), () -> end("invalid handshake reply"));
      }
    }

    private void judge(HandshakeReply reply, Channel answered) {
      Optional<String> flaw = Handshakes.flawOf(reply, links.self(), peer);
      if (flaw.isEmpty()) {
        cancelDeadline();
        links.identify(reply, isTwoWay -> succeed(answered, isTwoWay));
        return;
      }
      if (Handshakes.adviceFor(reply.getVerdict()).isPresent()) {
        isRejected = true;
        links.listener().rejected(peer, flaw.get());
      }
      end(flaw.get());
      if (reply.getVerdict() == HandshakeReply.Verdict.REMOVED
          && reply.getClusterId() == links.self().clusterId()) {
        Set<MemberId> voters = new TreeSet<>();
        reply.getVotersList().forEach(voter -> voters.add(new MemberId(voter)));
        links.listener().removed(new MemberId(reply.getMemberId()), voters);
      }
    }

    private void succeed(Channel accepted, boolean isTwoWay) {
      if (attempt != this) {
        return;
      }
      if (!self.equals(links.self())) { // the peer accepted a stale fingerprint
        abandon();
        retryLater();
        return;
      }
      attempt = null;
      failures = 0;
      isRejected = false;
      backoff.reset();
      complaints.clear();
      frames.allow(links.sockets().limits().frameBytes());
      MessageConnection open =
          new MessageConnection(links, peer, accepted, frames, Optional.of(address), isTwoWay);
      accepted.pipeline().replace(this, null, open);
      LOG.atInfo()
          .addKeyValue("peer", peer)
          .addKeyValue("address", address.socket())
          .log("connected to peer");
      link.use(open);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      end("the connection was closed");
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      end(String.valueOf(PeerSockets.reasonOf(cause).getMessage()));
    }

    /// Fails the attempt. `reason` is used in log messages.
    void end(String reason) {
      if (attempt == this) {
        abandon();
        failed(address, reason);
      }
    }

    /// Closes the connection and ignores all further events.
    void abandon() {
      attempt = null;
      cancelDeadline();
      if (channel != null) {
        var unused = channel.close();
      }
    }

    private void cancelDeadline() {
      if (deadline != null) {
        deadline.cancel(false);
      }
    }
  }
}
