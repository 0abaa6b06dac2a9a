package io.kvorum.raft.peer;

import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.HandshakeCodec.HandshakeRequest;
import io.kvorum.raft.peer.HandshakeValidator.HandshakeResult;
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
final class InboundHandshakeHandler extends ChannelInboundHandlerAdapter {
  private final PeerServer server;
  private final PendingConnection pendingConnection;
  private final FrameDecoder decoder;
  private final Channel channel;
  private State state = State.AWAITING_HANDSHAKE;

  InboundHandshakeHandler(
      PeerServer server,
      PendingConnection pendingConnection,
      FrameDecoder decoder,
      Channel channel) {
    this.server = server;
    this.pendingConnection = pendingConnection;
    this.decoder = decoder;
    this.channel = channel;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof FrameDecoder.BadFrame badFrame) {
      reject(badFrame.reason());
    } else if (message instanceof byte[] frame) {
      switch (state) {
        case AWAITING_HANDSHAKE ->
            HandshakeCodec.decodeRequest(frame)
                .ifPresentOrElse(this::validate, () -> reject("invalid handshake"));
        case VALIDATING -> reject("data received before the handshake reply");
        case DONE -> {}
      }
    }
  }

  private void validate(HandshakeRequest handshakeRequest) {
    state = State.VALIDATING;
    if (!server.hasValidCertificate(handshakeRequest.sender().member(), channel)) {
      sendReply(handshakeRequest, HandshakeResult.WRONG_CERTIFICATE);
      return;
    }
    PeerIdentity self = server.links().self();
    CompletableFuture<HandshakeResult> validation =
        server.validate(
            handshakeRequest.version(), handshakeRequest.sender(), PeerListener.Direction.INCOMING);
    channel.closeFuture().addListener(future -> validation.cancel(false));
    var unused =
        validation.whenComplete((result, failure) ->
            server
                .links()
                .sockets()
                .runOnLoop(() -> onValidated(self, handshakeRequest, result, failure)));
  }

  private void onValidated(
      PeerIdentity self,
      HandshakeRequest handshakeRequest,
      @Nullable HandshakeResult result,
      @Nullable Throwable failure) {
    if (state == State.VALIDATING && !self.equals(server.links().self())) {
      validate(handshakeRequest); // our incarnation changed during validation
    } else if (result != null) {
      sendReply(handshakeRequest, result);
    } else if (failure != null && channel.isActive()) {
      reject(String.valueOf(failure.getMessage()));
    }
  }

  private void sendReply(HandshakeRequest handshakeRequest, HandshakeResult result) {
    if (state != State.VALIDATING || !channel.isActive()) {
      return;
    }
    state = State.DONE;
    var unused =
        channel.writeAndFlush(
            HandshakeCodec.encodeReply(
                server.links().handshakeIdentity(),
                result,
                server.voters(),
                !server.links().isMember(handshakeRequest.sender().member()),
                channel.alloc()));
    String peerName = "member " + handshakeRequest.sender().member();
    switch (result) {
      case ACCEPTED -> accept(handshakeRequest);
      case WRONG_CERTIFICATE ->
          pendingConnection.rejectSilently(peerName + " presented another member's certificate");
      case UNSUPPORTED_VERSION,
          WRONG_CLUSTER,
          REMOVED,
          DIFFERENT_INCARNATION,
          FORKED_HISTORY,
          STORE_REPLACED,
          STALE_EPOCH ->
          pendingConnection.reject(peerName + ": " + HandshakeCodec.describe(result));
    }
  }

  private void accept(HandshakeRequest handshakeRequest) {
    PeerLinks links = server.links();
    MemberId peer = handshakeRequest.sender().member();
    pendingConnection.release();
    switch (handshakeRequest.purpose()) {
      case MESSAGES -> {
        decoder.setMaxFrameBytes(links.sockets().limits().frameBytes());
        MessageConnection handler =
            new MessageConnection(
                links, handshakeRequest.sender(), channel, decoder, Optional.empty(), true);
        channel.pipeline().replace(this, null, handler);
        links.onAccepted(handler);
      }
      case SNAPSHOT -> {
        SnapshotChannel handler = newSnapshotChannel(peer);
        server.receiveSnapshot(peer, ignored -> handler).ifPresent(pendingConnection::reject);
      }
      case REVERSE_SNAPSHOT -> {
        if (!server.sendSnapshot(peer, newSnapshotChannel(peer))) {
          pendingConnection.reject("no snapshot is pending for this connection");
        }
      }
    }
  }

  private SnapshotChannel newSnapshotChannel(MemberId peer) {
    PeerLinks links = server.links();
    decoder.setMaxFrameBytes(links.sockets().limits().snapshotFrameBytes());
    SnapshotChannel handler =
        new SnapshotChannel(channel, peer, links.sockets().limits(), links.listener());
    channel.pipeline().replace(this, null, handler);
    return handler;
  }

  private void reject(String reason) {
    state = State.DONE;
    pendingConnection.reject(reason);
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    state = State.DONE;
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    Throwable reason = PeerSockets.unwrap(cause);
    state = State.DONE;
    if (PeerSockets.isRecoverable(reason)) {
      var unused = channel.close();
    } else {
      pendingConnection.reject("unexpected failure: " + reason);
      server.links().listener().onFailure(reason);
    }
  }

  private enum State {
    /// Waiting for the handshake.
    AWAITING_HANDSHAKE,
    /// The handshake is being validated.
    VALIDATING,
    /// The reply was sent or the connection was closed.
    DONE
  }
}
