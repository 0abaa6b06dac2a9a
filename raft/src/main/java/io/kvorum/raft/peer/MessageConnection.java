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

/// A connection for messages whose handshake was accepted. The member that has opened it sends over
/// it. The other member does so too if it cannot open a connection itself (decision 8).
///
/// Owned by the event loop. It passes the peer's messages on to [PeerLinks], and writes those of
/// the [PeerLink] that uses it.
final class MessageConnection extends ChannelInboundHandlerAdapter {
  private static final Logger LOG = LoggerFactory.getLogger(MessageConnection.class);

  /// Small messages share buffers of this size.
  private static final int BATCH_BYTES = 16 << 10;

  /// The size of a long message's parts. A heartbeat waits for one part, besides what is in flight.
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
  private @Nullable PeerLink sender; // null while this member sends nothing over the connection
  private Iterator<Envelope> parts = Collections.emptyIterator(); // of a message that is being sent
  private boolean hasEnded;

  /// @param dialled where this member has connected to; empty if the peer has opened the connection
  /// @param isTwoWay whether the member that has accepted the connection may send over it, too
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

  /// Where this member has connected to; empty if the peer has opened the connection.
  Optional<PeerAddress> dialled() {
    return dialled;
  }

  boolean isEncrypted() {
    return PeerSockets.isEncrypted(channel);
  }

  /// Whether this member may send over the connection.
  boolean isWritable() {
    return !hasEnded && (dialled.isPresent() || isTwoWay);
  }

  /// Whether a message of the peer has arrived.
  boolean hasReceived() {
    return hasReceived;
  }

  /// The memory that the peer's incomplete frame and message will take when they are complete.
  long announcedBytes() {
    return frames.announcedBytes() + assembly.announcedBytes();
  }

  /// Tells `link` from now on when there is room for its messages, and when the connection ends.
  void carry(PeerLink link) {
    sender = link;
  }

  /// Writes queued messages as far as the water mark allows, and flushes once.
  ///
  /// @return bytes written; 0 if there was nothing to write, or no room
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

  /// The next message to write. A message that is longer than a frame is written in parts, and only
  /// urgent messages may come between them.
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
    } catch (IOException e) { // the buffer has room for exactly this message
      throw new UncheckedIOException(e);
    }
    batch.writerIndex(batch.writerIndex() + size);
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (sender != null && channel.isWritable()) {
      sender.wake(); // as a task: this may be called from within a flush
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

  /// The peer's identity was not accepted when this member connected to it.
  private void ignore() {
    if (!hasReceived) {
      hasReceived = true;
      LOG.atWarn().addKeyValue("peer", peer).log("ignoring what an unaccepted peer sends");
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
      case Decoded.Part part -> refuse("member %s sent parts of a part".formatted(peer));
      case Decoded.Unknown() -> links.listener().droppedIncoming(peer);
      case Decoded.Malformed(var reason) ->
          refuse("member %s sent a malformed message: %s".formatted(peer, reason));
    }
  }

  private void handOn(io.kvorum.raft.Envelope envelope) {
    if (envelope.message() instanceof SnapshotOffer) {
      links.listener().droppedIncoming(peer); // an offer comes with its files, not here
    } else if (isAddressed(envelope.from(), envelope.to())) {
      links.deliver(envelope);
    }
  }

  /// Whether a message goes from the peer of this connection to this member. All others are
  /// dropped.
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
      refuse("an unexpected failure: " + reason);
      links.listener().failed(reason);
    }
  }

  /// Closes the connection because of what the peer has sent.
  void refuse(String reason) {
    links.sockets().rejections().log(channel, reason);
    links.listener().refusedConnection(reason);
    end(reason);
  }

  /// Closes the connection, and passes on nothing more, though bytes may still arrive. `reason`
  /// completes a log line.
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
