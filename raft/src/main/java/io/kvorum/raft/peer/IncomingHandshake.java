package io.kvorum.raft.peer;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.HandshakeRule.Verdict;
import io.kvorum.raft.peer.Handshakes.Greeting;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// The handshake of a connection that a peer has opened. It has the handshake checked and answers
/// it. If it is accepted, the handler for the connection's purpose takes its place.
///
/// Owned by the connection's event loop.
final class IncomingHandshake extends ChannelInboundHandlerAdapter {
  private final PeerServer server;
  private final HalfOpen halfOpen;
  private final FrameDecoder frames;
  private final Channel channel;
  private State state = State.EXPECTED;

  IncomingHandshake(PeerServer server, HalfOpen halfOpen, FrameDecoder frames, Channel channel) {
    this.server = server;
    this.halfOpen = halfOpen;
    this.frames = frames;
    this.channel = channel;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof FrameDecoder.BadFrame bad) {
      refuse(bad.reason());
    } else if (message instanceof byte[] frame) {
      switch (state) {
        case EXPECTED ->
            Handshakes.readGreeting(frame)
                .ifPresentOrElse(this::present, () -> refuse("no handshake"));
        case JUDGED -> refuse("it did not wait for the answer to its handshake");
        case ENDED -> {}
      }
    }
  }

  private void present(Greeting greeting) {
    state = State.JUDGED;
    if (!server.isCertified(greeting.sender().member(), channel)) {
      answer(greeting, Verdict.WRONG_CERTIFICATE);
      return;
    }
    PeerIdentity self = server.links().self();
    CompletableFuture<Verdict> judging = server.judge(greeting.version(), greeting.sender());
    channel.closeFuture().addListener(future -> judging.cancel(false));
    var unused =
        judging.whenComplete(
            (verdict, failure) ->
                server.links().sockets().onLoop(() -> judged(self, greeting, verdict, failure)));
  }

  private void judged(
      PeerIdentity self,
      Greeting greeting,
      @Nullable Verdict verdict,
      @Nullable Throwable failure) {
    if (state == State.JUDGED && !self.equals(server.links().self())) {
      present(greeting); // this member's fingerprint has changed in the meantime
    } else if (verdict != null) {
      answer(greeting, verdict);
    } else if (failure != null && channel.isActive()) {
      refuse(String.valueOf(failure.getMessage()));
    }
  }

  /// Sends the verdict on the handshake. Everything that the verdict depends on is durable.
  private void answer(Greeting greeting, Verdict verdict) {
    if (state != State.JUDGED || !channel.isActive()) {
      return;
    }
    state = State.ENDED;
    var unused =
        channel.writeAndFlush(
            Handshakes.reply(server.links().self(), verdict, server.voters(), channel.alloc()));
    String who = "member " + greeting.sender().member();
    switch (verdict) {
      case ACCEPTED -> accept(greeting);
      case WRONG_CERTIFICATE -> halfOpen.refuseSilently(who + " has the certificate of another");
      case UNSUPPORTED_VERSION,
          WRONG_CLUSTER,
          REMOVED,
          DIFFERENT_BACKUP,
          STORE_REPLACED,
          OUTDATED_BOOT ->
          halfOpen.refuse(who + ": " + Handshakes.inWords(verdict));
    }
  }

  private void accept(Greeting greeting) {
    PeerLinks links = server.links();
    MemberId peer = greeting.sender().member();
    halfOpen.leave();
    switch (greeting.purpose()) {
      case MESSAGES -> {
        frames.allow(links.sockets().limits().frameBytes());
        boolean isTwoWay = greeting.version() >= HandshakeRule.TWO_WAY_VERSION;
        MessageConnection open =
            new MessageConnection(links, peer, channel, frames, Optional.empty(), isTwoWay);
        channel.pipeline().replace(this, null, open);
        links.accepted(open);
      }
      case SNAPSHOT -> {
        SnapshotChannel open = forSnapshot(peer);
        server.receiveSnapshot(peer, ignored -> open).ifPresent(halfOpen::refuse);
      }
      case INVITED_SNAPSHOT -> {
        if (!server.sendSnapshot(peer, forSnapshot(peer))) {
          halfOpen.refuse("no snapshot waits for this connection");
        }
      }
    }
  }

  private SnapshotChannel forSnapshot(MemberId peer) {
    PeerLinks links = server.links();
    frames.allow(links.sockets().limits().snapshotFrameBytes());
    SnapshotChannel open =
        new SnapshotChannel(channel, peer, links.sockets().limits(), links.listener());
    channel.pipeline().replace(this, null, open);
    return open;
  }

  private void refuse(String reason) {
    state = State.ENDED;
    halfOpen.refuse(reason);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    state = State.ENDED;
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    Throwable reason = PeerSockets.reasonOf(cause);
    state = State.ENDED;
    if (PeerSockets.isRecoverable(reason)) {
      var unused = channel.close();
    } else {
      halfOpen.refuse("an unexpected failure: " + reason);
      server.links().listener().failed(reason);
    }
  }

  private enum State {
    /// The handshake has not arrived.
    EXPECTED,
    /// The handshake is being checked.
    JUDGED,
    /// The handshake was answered, or the connection has ended.
    ENDED
  }
}
