package io.kvorum.raft.peer;

import io.kvorum.common.Threads;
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

/// Dials a peer whenever its [PeerLink] has no outbound connection, rotating through the peer's
/// addresses and backing off after each failure. It continues while the link sends on an inbound
/// connection, because only a dial records the peer's start (raft-M12).
///
/// Confined to the event loop, except for [#protocolMismatch].
final class PeerDialer {
  private static final Logger LOG = LoggerFactory.getLogger(PeerDialer.class);

  /// Lengthens the backoff while messages flow on an inbound connection.
  private static final int FALLBACK_BACKOFF_FACTOR = 10;

  private final PeerLinks links;
  private final PeerLink link;
  private final MemberId peer;
  private final Backoff backoff;

  @SuppressWarnings("HashCollisions") // one peer has few addresses
  private final Map<PeerAddress, String> lastErrors = new HashMap<>();

  private List<PeerAddress> addresses = List.of();
  private int failures; // failed attempts since the last connection to or from the peer
  private int refusedConnects; // consecutive refused connection attempts
  private boolean isDownReported = true; // cleared when an outbound connection is lost
  private boolean
      isRejected; // whether the peer has rejected this member since the last connection to or from
  // it
  private volatile @Nullable ProtocolMismatch mismatch;
  private int failuresSinceMismatch; // includes the attempt that has found it
  private @Nullable Attempt attempt;
  private @Nullable ScheduledFuture<?> retry;

  PeerDialer(PeerLinks links, PeerLink link, MemberId peer, Backoff backoff) {
    this.links = links;
    this.link = link;
    this.peer = peer;
    this.backoff = backoff;
  }

  /// Updates the peer's addresses.
  void updateAddresses(List<PeerAddress> newAddresses) {
    if (newAddresses.equals(addresses)) {
      return;
    }
    addresses = newAddresses;
    lastErrors.keySet().retainAll(addresses);
    if (attempt != null && !addresses.contains(attempt.address)) {
      attempt.abort();
    }
    if (attempt == null && !link.hasOutboundConnection()) {
      cancelRetry();
      dial();
    }
  }

  /// Whether messages can be sent on a connection that the peer has opened.
  boolean canSendOn(MessageConnection inbound) {
    return !isRejected && (inbound.isTls() || links.allowsPlaintext(peer));
  }

  /// Resets the backoff and dials immediately, because the peer is known to be up.
  void redialNow() {
    failures = 0;
    isRejected = false;
    backoff.reset();
    if (attempt != null && !attempt.isConnected()) {
      attempt.abort(); // it may predate the peer's listener
    }
    if (attempt != null) {
      attempt.predatesPeer = true; // a proxy accepts connections while the peer is down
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

  /// Returns the mismatch that the peer's latest reply has shown. It is forgotten once all of the
  /// peer's addresses have failed without a reply, because the peer may be getting a new build.
  Optional<ProtocolMismatch> protocolMismatch() {
    return Optional.ofNullable(mismatch);
  }

  /// Cancels the current attempt and any scheduled retry.
  void cancel() {
    cancelRetry();
    if (attempt != null) {
      attempt.abort();
    }
  }

  /// Schedules a reconnect after the active connection is lost, unless a dial is in flight.
  void onConnectionLost(MessageConnection connection) {
    if (connection.dialedAddress().isPresent()) {
      isDownReported = false;
    }
    if (attempt == null) {
      cancelRetry();
      scheduleRetry();
    }
  }

  private void cancelRetry() {
    if (retry != null) {
      retry.cancel(false);
      retry = null;
    }
  }

  private void scheduleRetry() {
    long millis = backoff.nextMillis() * (link.isConnected() ? FALLBACK_BACKOFF_FACTOR : 1);
    retry = links.sockets().loop().schedule(this::dial, millis, TimeUnit.MILLISECONDS);
  }

  private void dial() {
    retry = null;
    if (!addresses.isEmpty()) {
      Attempt next = new Attempt(addresses.get(failures % addresses.size()));
      int round = failures / addresses.size();
      attempt = next;
      Threads.start("peer-dialer", () -> next.run(round));
    }
  }

  /// Handles a failed attempt. Logs it only if the reason has changed.
  private void onAttemptFailed(PeerAddress address, String reason) {
    failures++;
    if (mismatch != null && ++failuresSinceMismatch > addresses.size()) {
      mismatch = null;
    }
    if (!reason.equals(lastErrors.put(address, reason))) {
      LOG.atWarn()
          .addKeyValue("peer", peer)
          .addKeyValue("address", address)
          .addKeyValue("reason", reason)
          .log("cannot connect to peer");
    }
    links.listener().onConnectFailed(peer);
    if (failures >= addresses.size()) {
      link.fallBackToInbound();
    }
    if (!link.isConnected()) {
      reportIfDown();
    }
    scheduleRetry();
  }

  /// A running peer is always listening. If a connection was lost and all of the peer's addresses
  /// now refuse connections, its process has exited.
  private void reportIfDown() {
    if (!isDownReported && refusedConnects >= addresses.size()) {
      isDownReported = true;
      links.listener().onPeerDown(peer);
    }
  }

  /// A single connection attempt: connects, sends the handshake, and validates the reply.
  private final class Attempt extends ChannelInboundHandlerAdapter {
    private final PeerAddress address;
    private final PeerIdentity self = links.self();
    private final FrameDecoder decoder = new FrameDecoder();
    private @Nullable Channel channel; // null until the hostname is resolved
    private @Nullable ScheduledFuture<?> deadline;
    private boolean hasReply;
    private boolean
        predatesPeer; // if so, its failure does not show that the address is unreachable

    Attempt(PeerAddress address) {
      this.address = address;
    }

    /// Resolves the hostname, then connects. Blocks, so it must run on a dedicated thread.
    void run(int round) {
      try {
        List<PeerSockets.Destination> destinations = links.sockets().resolve(address);
        links.sockets().runOnLoop(() -> connect(destinations.get(round % destinations.size())));
      } catch (UnknownHostException e) {
        links.sockets().runOnLoop(() -> fail("unknown host"));
      } catch (IOException | RuntimeException e) {
        links.sockets().runOnLoop(() -> fail(PeerSockets.describe(e)));
      }
    }

    private void connect(PeerSockets.Destination destination) {
      if (attempt == this) {
        links
            .sockets()
            .connect(destination, this::initChannel)
            .addListener((ChannelFuture future) -> onConnectComplete(future.cause()));
      }
    }

    private void initChannel(Channel newChannel) {
      channel = newChannel;
      newChannel.pipeline().addLast(decoder, this);
    }

    boolean isConnected() {
      return channel != null && channel.isActive();
    }

    private void onConnectComplete(@Nullable Throwable failure) {
      if (attempt == this) {
        refusedConnects = isConnectionRefused(failure) ? refusedConnects + 1 : 0;
        if (failure != null) {
          fail(PeerSockets.describe(failure));
        }
      }
    }

    /// Netty's connect timeout is also a `ConnectException`, but only a refused connection proves
    /// that nothing is listening.
    private static boolean isConnectionRefused(@Nullable Throwable failure) {
      return failure instanceof ConnectException && !(failure instanceof ConnectTimeoutException);
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      deadline =
          context
              .executor()
              .schedule(
                  () -> fail("timed out waiting for the handshake reply"),
                  links.sockets().limits().handshakeTimeout().toMillis(),
                  TimeUnit.MILLISECONDS);
      var unused =
          context.writeAndFlush(
              HandshakeCodec.encodeRequest(
                  links.handshakeIdentity(), HandshakeCodec.Purpose.MESSAGES, context.alloc()));
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      if (message instanceof FrameDecoder.BadFrame badFrame) {
        fail(badFrame.reason());
      } else if (!hasReply && message instanceof byte[] frame) {
        hasReply = true;
        HandshakeCodec.decodeReply(frame)
            .ifPresentOrElse(
                reply -> onReply(reply, context.channel()), () -> fail("invalid handshake reply"));
      }
    }

    private void onReply(HandshakeReply reply, Channel replyChannel) {
      mismatch = ProtocolMismatch.find(reply, links.self(), peer).orElse(null);
      failuresSinceMismatch = 0;
      Optional<PeerIdentity> identity = HandshakeCodec.extractIdentity(reply);
      if (identity.isEmpty()) {
        fail("invalid handshake reply");
        return;
      }
      Optional<String> error =
          HandshakeCodec.validateReply(reply, links.self(), links.history(), peer);
      if (error.isEmpty()) {
        cancelDeadline();
        links.verifyIdentity(
            identity.get(),
            isVerified -> onHandshakeAccepted(replyChannel, reply, identity.get(), isVerified));
        return;
      }
      if (reply.getResult() == HandshakeReply.Result.DIFFERENT_INCARNATION
          && identity.get().member().equals(peer)) {
        links.listener().onDifferentIncarnation(peer);
      } else if (!links.history().conflictsWith(identity.get().applied())) {
        recordIfStale(reply.getResult(), identity.get());
      }
      Optional<String> conflict =
          HandshakeCodec.findDataConflict(reply, links.self(), links.history());
      if (conflict.isPresent()) {
        isRejected = true;
        links.listener().onRejected(peer, conflict.get());
      }
      fail(error.get());
      if (conflict.isEmpty()
          && reply.getResult() == HandshakeReply.Result.REMOVED
          && reply.getClusterId() == links.self().clusterId()) {
        Set<MemberId> voters = new TreeSet<>();
        reply.getVotersList().forEach(voter -> voters.add(new MemberId(voter)));
        links.listener().onRemoved(new MemberId(reply.getMemberId()), voters);
      }
    }

    private void recordIfStale(HandshakeReply.Result result, PeerIdentity responder) {
      boolean isRolledBack = result == HandshakeReply.Result.STALE_EPOCH;
      if (isRolledBack) {
        links.recordPosition(responder);
        links.recordRejection(responder);
      }
      if ((isRolledBack || result == HandshakeReply.Result.STORE_REPLACED)
          && responder.member().equals(peer)) {
        links.listener().onRejectedAsStale(peer);
      }
    }

    private void onHandshakeAccepted(
        Channel acceptedChannel, HandshakeReply reply, PeerIdentity identity, boolean isVerified) {
      if (attempt != this) {
        return;
      }
      if (!self.equals(links.self())) { // the peer accepted an outdated incarnation
        abort();
        scheduleRetry();
        return;
      }
      // Closes the fallback, if any. No retry is scheduled for it, because `attempt` is still set.
      link.reconnect("superseded by an outbound connection");
      attempt = null;
      failures = 0;
      isRejected = false;
      backoff.reset();
      lastErrors.clear();
      decoder.setMaxFrameBytes(links.sockets().limits().frameBytes());
      MessageConnection connection =
          new MessageConnection(
              links, identity, acceptedChannel, decoder, Optional.of(address), isVerified);
      acceptedChannel.pipeline().replace(this, null, connection);
      LOG.atInfo()
          .addKeyValue("peer", peer)
          .addKeyValue("address", address)
          .log("connected to peer");
      if (isVerified) {
        links.recordPosition(identity);
      }
      link.activate(connection);
      if (reply.getWantsIntroduction()) {
        link.introduceOn(connection);
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      fail("the connection was closed");
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      fail(PeerSockets.describe(cause));
    }

    /// Fails the attempt. `reason` is used in log messages.
    void fail(String reason) {
      if (attempt == this) {
        abort();
        if (predatesPeer && !hasReply) {
          dial();
        } else {
          onAttemptFailed(address, reason);
        }
      }
    }

    /// Closes the connection and ignores all further events.
    void abort() {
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
