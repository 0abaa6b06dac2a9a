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

/// Handles the handshake on an inbound connection: validates it, sends the reply and, if it is
/// accepted, replaces itself with the handler for the connection's purpose.
///
/// Confined to the connection's event loop.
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
        case JUDGED -> refuse("data received before the handshake reply");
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
      present(greeting); // our backup fingerprint changed during validation
    } else if (verdict != null) {
      answer(greeting, verdict);
    } else if (failure != null && channel.isActive()) {
      refuse(String.valueOf(failure.getMessage()));
    }
  }

  /// Sends the handshake reply. All state that the verdict depends on is already durable.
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
      case WRONG_CERTIFICATE ->
          halfOpen.refuseSilently(who + " presented another member's certificate");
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
          halfOpen.refuse("no snapshot is pending for this connection");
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
      halfOpen.refuse("unexpected failure: " + reason);
      server.links().listener().failed(reason);
    }
  }

  private enum State {
    /// Waiting for the handshake.
    EXPECTED,
    /// The handshake is being validated.
    JUDGED,
    /// The reply was sent or the connection was closed.
    ENDED
  }
}
