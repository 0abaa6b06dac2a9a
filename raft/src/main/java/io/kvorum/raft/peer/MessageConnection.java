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
/// member does so only if it cannot dial out itself (decision 8).
///
/// Delivers inbound messages to [PeerLinks] and writes outbound messages for the attached
/// [PeerLink]. Confined to the event loop.
final class MessageConnection extends ChannelInboundHandlerAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(MessageConnection.class);

  /// Small messages are coalesced into buffers of this size.
  private static final int BATCH_BYTES = 16 << 10;

  /// The fragment size for large messages. A heartbeat is delayed by at most one fragment plus the
  /// bytes in flight.
  private static final int PART_BYTES = 128 << 10;

  private final PeerLinks links;
  private final MemberId peer;
  private final Channel channel;
  private final Optional<PeerAddress> dialled;
  private final boolean isTwoWay;
  private final FrameDecoder frames;
  private final MessageAssembly assembly;
  private long receivedBytes;
  private boolean hasReceived;
  private @Nullable PeerLink sender; // null unless used for sending
  private Iterator<Envelope> parts = Collections.emptyIterator(); // of the message being sent
  private boolean hasEnded;

  /// @param dialled the dialed address, or empty for an inbound connection
  /// @param isTwoWay whether the accepting member can also send on this connection
  MessageConnection(
      PeerLinks links,
      MemberId peer,
      Channel channel,
      FrameDecoder frames,
      Optional<PeerAddress> dialled,
      boolean isTwoWay) {
    this.links = links;
    this.peer = peer;
    this.channel = channel;
    this.frames = frames;
    this.dialled = dialled;
    this.isTwoWay = isTwoWay;
    this.assembly = new MessageAssembly(links.sockets().limits().messageBytes());
  }

  MemberId peer() {
    return peer;
  }

  /// The dialed address, or empty for an inbound connection.
  Optional<PeerAddress> dialled() {
    return dialled;
  }

  boolean isEncrypted() {
    return PeerSockets.isEncrypted(channel);
  }

  /// Whether this member can send on the connection.
  boolean isWritable() {
    return !hasEnded && (dialled.isPresent() || isTwoWay);
  }

  /// Whether any message has been received from the peer.
  boolean hasReceived() {
    return hasReceived;
  }

  /// The total declared size of the partially received frame and message.
  long announcedBytes() {
    return frames.announcedBytes() + assembly.announcedBytes();
  }

  /// Attaches `link`, which is then notified when the connection becomes writable or closes.
  void carry(PeerLink link) {
    sender = link;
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

  /// Returns the next message to write. A message larger than a frame is fragmented, and only
  /// urgent messages can be interleaved with its fragments.
  private @Nullable Envelope next(OutgoingQueue queue) {
    if (parts.hasNext()) {
      Envelope urgent = queue.pollUrgent();
      return urgent != null ? urgent : parts.next();
    }
    Envelope next = queue.poll();
    if (next == null || next.getSerializedSize() <= links.sockets().limits().frameBytes()) {
      return next;
    }
    parts = WireCodec.parts(next, PART_BYTES);
    return parts.next();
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
      sender.wake(); // deferred, since this can be called during a flush
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (hasEnded) {
      return;
    }
    if (message instanceof FrameDecoder.BadFrame bad) {
      refuse(bad.reason());
    } else if (message instanceof byte[] frame) {
      receivedBytes += FrameDecoder.LENGTH_BYTES + frame.length;
      if (dialled.isEmpty() || isTwoWay) {
        noteFirst();
        receive(WireCodec.decode(frame));
      } else {
        ignore();
      }
    }
  }

  private void noteFirst() {
    if (!hasReceived) {
      hasReceived = true;
      links.heard(this);
    }
  }

  /// Drops a message from a peer whose identity was not accepted when it was dialed.
  private void ignore() {
    if (!hasReceived) {
      hasReceived = true;
      LOG.atWarn().addKeyValue("peer", peer).log("ignoring messages from unverified peer");
    }
    links.listener().droppedIncoming(peer);
  }

  private void receive(Decoded said) {
    if (said instanceof Decoded.Part(var totalBytes, var content)) {
      if (!assembly.fits(totalBytes, content)) {
        refuse("member %s sent a part of %d bytes".formatted(peer, totalBytes));
        return;
      }
      byte[] whole = assembly.add(totalBytes, content);
      if (whole != null) {
        take(WireCodec.decode(whole));
      }
    } else {
      take(said);
    }
  }

  private void take(Decoded said) {
    switch (said) {
      case Decoded.Messages(var envelopes) -> envelopes.forEach(this::handOn);
      case Decoded.Note(var from, var to, var content) -> {
        if (isAddressed(from, to)) {
          links.deliver(from, content);
        }
      }
      case Decoded.Pinged(var from, var to, var number) -> {
        if (isAddressed(from, to)) {
          links.pinged(from, number);
        }
      }
      case Decoded.Ponged(var from, var to, var number) -> {
        if (isAddressed(from, to)) {
          links.ponged(from, number);
        }
      }
      case Decoded.Invited(var from, var to) -> {
        if (isAddressed(from, to)) {
          links.invited(from);
        }
      }
      case Decoded.Part part -> refuse("member %s sent a nested fragment".formatted(peer));
      case Decoded.Unknown() -> links.listener().droppedIncoming(peer);
      case Decoded.Malformed(var reason) ->
          refuse("member %s sent a malformed message: %s".formatted(peer, reason));
    }
  }

  private void handOn(io.kvorum.raft.Envelope envelope) {
    if (envelope.message() instanceof SnapshotOffer) {
      links.listener().droppedIncoming(peer); // offers are only valid on a snapshot connection
    } else if (isAddressed(envelope.from(), envelope.to())) {
      links.deliver(envelope);
    }
  }

  /// Whether a message is from this connection's peer and addressed to this member. Any other
  /// message is dropped.
  private boolean isAddressed(MemberId from, MemberId to) {
    boolean isAddressed = from.equals(peer) && to.equals(links.self().member());
    if (!isAddressed) {
      links.listener().droppedIncoming(peer);
    }
    return isAddressed;
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    if (receivedBytes > 0) {
      links.listener().received(peer, receivedBytes);
      receivedBytes = 0;
    }
    links.unknownPeers().enforceLimit();
    context.fireChannelReadComplete();
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    end("the connection was closed");
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    Throwable reason = PeerSockets.reasonOf(cause);
    if (PeerSockets.isRecoverable(reason)) {
      end(String.valueOf(reason.getMessage()));
    } else {
      refuse("unexpected failure: " + reason);
      links.listener().failed(reason);
    }
  }

  /// Closes the connection because of invalid input from the peer.
  void refuse(String reason) {
    links.sockets().rejections().log(channel, reason);
    links.listener().refusedConnection(reason);
    end(reason);
  }

  /// Closes the connection and discards any further input. `reason` is used in log messages.
  void end(String reason) {
    if (!hasEnded) {
      hasEnded = true;
      frames.discard();
      assembly.discard();
      var unused = channel.close();
      links.ended(this);
      if (sender != null) {
        sender.ended(this, reason);
      }
    }
  }
}
