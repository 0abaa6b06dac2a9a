package io.kvorum.raft.peer;

import com.google.protobuf.CodedOutputStream;
import io.kvorum.raft.RaftMessage.SnapshotOffer;
import io.kvorum.raft.membership.MemberId;
import io.kvorum.raft.peer.WireCodec.Decoded;
import io.kvorum.raft.proto.Envelope;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.Iterator;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// An established connection for peer messages. The dialing member sends on it; the accepting
/// member does so only if it cannot dial out itself (decision 5).
///
/// Delivers inbound messages to [PeerLinks] and writes outbound messages for the attached
/// [PeerLink]. Confined to the event loop.
final class MessageConnection extends ChannelInboundHandlerAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(MessageConnection.class);

  /// Small messages are coalesced into buffers of this size.
  private static final int BATCH_BYTES = 16 << 10;

  private final PeerLinks links;
  private final PeerIdentity identity;
  private final MemberId peer;
  private final Channel channel;
  private final Optional<PeerAddress> dialedAddress;
  private final boolean isVerified;
  private final FrameDecoder decoder;
  private final MessageReassembler reassembler;
  private long receivedBytes;
  private boolean hasReceivedMessage;
  private @Nullable PeerLink sender; // null unless used for sending
  private Iterator<Envelope> fragments =
      Collections.emptyIterator(); // remaining fragments of the message being sent
  private boolean isClosed;

  /// @param dialedAddress the dialed address, or empty for an inbound connection
  /// @param isVerified whether the peer's identity was accepted; if not, its messages are dropped
  MessageConnection(
      PeerLinks links,
      PeerIdentity identity,
      Channel channel,
      FrameDecoder decoder,
      Optional<PeerAddress> dialedAddress,
      boolean isVerified) {
    this.links = links;
    this.identity = identity;
    this.peer = identity.member();
    this.channel = channel;
    this.decoder = decoder;
    this.dialedAddress = dialedAddress;
    this.isVerified = isVerified;
    this.reassembler = new MessageReassembler(links.sockets().limits().messageBytes());
  }

  /// What the peer presented in the handshake.
  PeerIdentity identity() {
    return identity;
  }

  MemberId peer() {
    return peer;
  }

  /// The dialed address, or empty for an inbound connection.
  Optional<PeerAddress> dialedAddress() {
    return dialedAddress;
  }

  boolean isTls() {
    return PeerSockets.isTls(channel);
  }

  /// Whether this member can send on the connection.
  boolean isWritable() {
    return !isClosed;
  }

  /// Whether any message has been received from the peer.
  boolean hasReceivedMessage() {
    return hasReceivedMessage;
  }

  /// The total declared size of the partially received frame and message.
  long pendingInboundBytes() {
    return decoder.pendingFrameBytes() + reassembler.declaredBytes();
  }

  /// Attaches `link`, which is then notified when the connection becomes writable or closes.
  void attach(PeerLink link) {
    sender = link;
    links.sockets().limitUnsentBytes(channel);
  }

  /// Writes queued messages up to the high water mark, then flushes once.
  ///
  /// @return the number of bytes written; 0 if the queue is empty or the channel is not writable
  long write(OutgoingQueue queue) {
    long written = 0;
    ByteBuf batch = null;
    while (channel.isWritable()) {
      Envelope next = next(queue);
      if (next == null) {
        break;
      }
      int frameBytes = FrameDecoder.LENGTH_BYTES + next.getSerializedSize();
      if (batch != null && batch.writableBytes() < frameBytes) {
        var unused = channel.write(batch, channel.voidPromise());
        batch = null;
      }
      if (batch == null) {
        batch = channel.alloc().directBuffer(Math.max(frameBytes, BATCH_BYTES));
      }
      put(next, batch);
      written += frameBytes;
    }
    if (batch != null) {
      var unused = channel.write(batch, channel.voidPromise());
    }
    if (written > 0) {
      channel.flush();
    }
    return written;
  }

  /// Writes a small message at once, without a link's queue.
  ///
  /// @return false if the message was dropped, because the peer is not reading
  boolean tryWrite(Envelope message) {
    if (!channel.isWritable()) {
      return false;
    }
    ByteBuf frame =
        channel.alloc().directBuffer(FrameDecoder.LENGTH_BYTES + message.getSerializedSize());
    put(message, frame);
    links.listener().onBytesSent(peer, frame.readableBytes());
    var unused = channel.writeAndFlush(frame, channel.voidPromise());
    return true;
  }

  /// Returns the next message to write. A large message is fragmented, and only urgent messages can
  /// be interleaved with its fragments.
  private @Nullable Envelope next(OutgoingQueue queue) {
    if (fragments.hasNext()) {
      Envelope urgent = queue.pollUrgent();
      return urgent != null ? urgent : fragments.next();
    }
    Envelope next = queue.poll();
    int maxBytes = links.sockets().limits().inFlightBytes();
    if (next == null || next.getSerializedSize() <= maxBytes) {
      return next;
    }
    fragments = WireCodec.fragment(next, maxBytes / 2);
    return fragments.next();
  }

  private static void put(Envelope message, ByteBuf batch) {
    int size = message.getSerializedSize();
    batch.writeInt(size);
    CodedOutputStream out =
        CodedOutputStream.newInstance(batch.nioBuffer(batch.writerIndex(), size));
    try {
      message.writeTo(out);
      out.flush();
    } catch (IOException e) { // cannot happen: the buffer is sized exactly
      throw new UncheckedIOException(e);
    }
    batch.writerIndex(batch.writerIndex() + size);
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (sender != null && channel.isWritable()) {
      sender.scheduleDrain(); // deferred, since this can be called during a flush
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (isClosed) {
      return;
    }
    if (message instanceof FrameDecoder.BadFrame badFrame) {
      reject(badFrame.reason());
    } else if (message instanceof byte[] frame) {
      receivedBytes += FrameDecoder.LENGTH_BYTES + frame.length;
      if (isVerified) {
        markReceived();
        receive(WireCodec.decode(frame));
      } else {
        dropUnverified();
      }
    }
  }

  private void markReceived() {
    if (!hasReceivedMessage) {
      hasReceivedMessage = true;
      links.onFirstMessage(this);
    }
  }

  /// Drops a message from a peer whose identity was not accepted when it was dialed.
  private void dropUnverified() {
    if (!hasReceivedMessage) {
      hasReceivedMessage = true;
      LOG.atWarn().addKeyValue("peer", peer).log("ignoring messages from unverified peer");
    }
    links.listener().onIncomingDropped(peer);
  }

  private void receive(Decoded decoded) {
    if (decoded instanceof Decoded.Fragment(var totalBytes, var content)) {
      if (!reassembler.canAccept(totalBytes, content)) {
        reject(
            "member %s sent an invalid fragment with a total size of %d bytes"
                .formatted(peer, totalBytes));
        return;
      }
      byte[] reassembled = reassembler.add(totalBytes, content);
      if (reassembled != null) {
        dispatch(WireCodec.decode(reassembled));
      }
    } else {
      dispatch(decoded);
    }
  }

  private void dispatch(Decoded decoded) {
    switch (decoded) {
      case Decoded.Messages(var envelopes) -> envelopes.forEach(this::deliver);
      case Decoded.ServerMessage(var from, var to, var content) -> {
        if (hasValidRoute(from, to)) {
          links.deliver(from, content);
        }
      }
      case Decoded.PingMessage(var from, var to, var pingId) -> {
        if (hasValidRoute(from, to)) {
          links.onPing(from, pingId);
        }
      }
      case Decoded.PongMessage(var from, var to, var pingId) -> {
        if (hasValidRoute(from, to)) {
          links.onPong(from, pingId);
        }
      }
      case Decoded.SnapshotConnectionRequest(var from, var to) -> {
        if (hasValidRoute(from, to)) {
          links.onSnapshotConnectionRequest(from);
        }
      }
      case Decoded.Introduction(var from, var to, var members) -> {
        if (hasValidRoute(from, to)) {
          links.onIntroduction(this, members);
        }
      }
      case Decoded.Fragment fragment -> reject("member %s sent a nested fragment".formatted(peer));
      case Decoded.Unknown() -> links.listener().onIncomingDropped(peer);
      case Decoded.Malformed(var reason) ->
          reject("member %s sent a malformed message: %s".formatted(peer, reason));
    }
  }

  private void deliver(io.kvorum.raft.Envelope envelope) {
    if (envelope.message() instanceof SnapshotOffer) {
      links.listener().onIncomingDropped(peer); // offers are only valid on a snapshot connection
    } else if (hasValidRoute(envelope.from(), envelope.to())) {
      links.deliver(envelope);
    }
  }

  /// Whether a message is from this connection's peer and addressed to this member. Any other
  /// message is dropped.
  private boolean hasValidRoute(MemberId from, MemberId to) {
    boolean hasValidRoute = from.equals(peer) && to.equals(links.self().member());
    if (!hasValidRoute) {
      links.listener().onIncomingDropped(peer);
    }
    return hasValidRoute;
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    if (receivedBytes > 0) {
      links.listener().onBytesReceived(peer, receivedBytes);
      receivedBytes = 0;
    }
    if (isVerified && !isClosed) {
      links.onBytesReceived(peer);
    }
    links.unknownPeers().enforceLimit();
    context.fireChannelReadComplete();
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    close("the connection was closed");
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    Throwable reason = PeerSockets.unwrap(cause);
    if (PeerSockets.isRecoverable(reason)) {
      close(PeerSockets.describe(reason));
    } else {
      reject("unexpected failure: " + reason);
      links.listener().onFailure(reason);
    }
  }

  /// Closes the connection because of invalid input from the peer.
  void reject(String reason) {
    links.sockets().rejections().log(channel, reason);
    links.listener().onConnectionRejected(reason);
    close(reason);
  }

  /// Closes the connection and discards any further input. `reason` is used in log messages.
  void close(String reason) {
    if (!isClosed) {
      isClosed = true;
      decoder.discard();
      reassembler.discard();
      var unused = channel.close();
      links.onClosed(this);
      if (sender != null) {
        sender.onConnectionClosed(this, reason);
      }
    }
  }
}
