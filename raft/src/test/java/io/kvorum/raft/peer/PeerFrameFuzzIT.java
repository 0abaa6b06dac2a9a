package io.kvorum.raft.peer;

import static io.kvorum.raft.peer.PeerFixture.FIRST;
import static io.kvorum.raft.peer.PeerFixture.FIRST_IDENTITY;
import static io.kvorum.raft.peer.PeerFixture.SECOND;
import static io.kvorum.raft.peer.PeerFixture.SECOND_IDENTITY;

import com.google.protobuf.ByteString;
import io.kvorum.common.fuzz.FuzzTarget;
import io.kvorum.raft.peer.WireCodec.Decoded;
import io.kvorum.raft.recovery.TermHistory;
import io.kvorum.raft.snapshot.SnapshotMessage;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Feeds an input to every decoder of the peer protocol, both as one frame and as a stream of them.
class PeerFrameFuzzIT implements FuzzTarget {
  private static final int MAX_BYTES = 1 << 20;
  private static final ByteBufAllocator ALLOCATOR = new UnpooledByteBufAllocator(false);

  @Override
  public List<byte[]> seeds() throws IOException {
    List<byte[]> seeds = new ArrayList<>();
    RandomMessages messages = new RandomMessages(1);
    for (int kind = 0; kind < RandomMessages.KINDS; kind++) {
      seeds.add(WireCodec.encode(messages.next(kind)).toByteArray());
    }
    ByteString content = ByteString.copyFromUtf8("content");
    var message = WireCodec.encodeServerMessage(SECOND, FIRST, content);
    ByteBuf fragments = Unpooled.buffer();
    WireCodec.fragment(message, 8)
        .forEachRemaining(
            it -> fragments.writeInt(it.getSerializedSize()).writeBytes(it.toByteArray()));
    seeds.add(ByteBufUtil.getBytes(fragments));
    seeds.add(WireCodec.encodePing(SECOND, FIRST, 1).toByteArray());
    List<PeerAddress> addresses = List.of(PeerAddress.parse("http://127.0.0.1:1").orElseThrow());
    seeds.add(WireCodec.encodeIntroduction(SECOND, FIRST, Map.of(SECOND, addresses)).toByteArray());
    seeds.add(RawPeer.handshakeBytes(HandshakeValidator.MAX_VERSION, SECOND_IDENTITY));
    seeds.add(
        body(
            HandshakeCodec.encodeReply(
                SECOND_IDENTITY,
                HandshakeValidator.HandshakeResult.ACCEPTED,
                Set.of(),
                /* isSenderUnknown= */ true,
                ALLOCATOR)));
    for (SnapshotMessage snapshotMessage :
        List.of(
            new SnapshotMessage.Resume(List.of(1, 2)),
            new SnapshotMessage.Chunk(1, 2, content, 3),
            new SnapshotMessage.FileEnd(1, 2))) {
      seeds.add(body(SnapshotCodec.encode(snapshotMessage, ALLOCATOR)));
    }
    return seeds;
  }

  private static byte[] body(ByteBuf frame) {
    byte[] bytes = ByteBufUtil.getBytes(frame.skipBytes(FrameDecoder.LENGTH_BYTES));
    frame.release();
    return bytes;
  }

  @Override
  public void fuzz(byte[] input) {
    decode(input, new MessageReassembler(MAX_BYTES));

    FrameDecoder decoder = new FrameDecoder();
    decoder.setMaxFrameBytes(MAX_BYTES);
    EmbeddedChannel channel = new EmbeddedChannel(decoder);
    int half = input.length / 2;
    channel.writeInbound(
        Unpooled.wrappedBuffer(input, 0, half),
        Unpooled.wrappedBuffer(input, half, input.length - half));
    MessageReassembler reassembler = new MessageReassembler(MAX_BYTES);
    for (Object decoded : channel.inboundMessages()) {
      if (decoded instanceof byte[] frame) {
        decode(frame, reassembler);
      }
    }
    channel.finishAndReleaseAll();
  }

  private static void decode(byte[] frame, MessageReassembler reassembler) {
    if (WireCodec.decode(frame) instanceof Decoded.Fragment(var totalBytes, var content)
        && reassembler.canAccept(totalBytes, content)) {
      byte[] message = reassembler.add(totalBytes, content);
      if (message != null) {
        var _ = WireCodec.decode(message);
      }
    }
    var _ = HandshakeCodec.decodeRequest(frame);
    HandshakeCodec.decodeReply(frame)
        .ifPresent(reply -> {
          var _ = HandshakeCodec.validateReply(reply, FIRST_IDENTITY, TermHistory.EMPTY, SECOND);
          var _ = HandshakeCodec.extractIdentity(reply);
        });
    try {
      var _ = SnapshotCodec.decode(frame);
    } catch (IOException _) {
      // rejected
    }
  }
}
