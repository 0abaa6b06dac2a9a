package io.kvorum.server.response;

import com.google.protobuf.MessageLite;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.SparePool;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The bytes that a [ResponseSource] contributes in one step, and the memory for them, which is
/// held until they have been sent. A piece can end anywhere, and can have several messages.
///
/// A source asks how much [#room] there is, and never waits. A lone client thus gets megabytes at a
/// time, and each of thousands of slow ones a few kilobytes. Whatever exceeds the spare memory that
/// the piece has taken is charged to the connection.
///
/// One thread at a time fills a piece. The call can end meanwhile.
public final class Piece {
  /// What precedes a gRPC message: a flag for compression, and the length.
  public static final int PREFIX_BYTES = 5;

  /// There is always room for this much. A value is read again for each piece that has a part of
  /// it, which makes much smaller pieces too expensive.
  public static final int MIN_BYTES = 8 << 10;

  /// Holds all but the largest pages. Much more would let a few slow readers of long lists take all
  /// of the spare memory.
  private static final int MAX_AHEAD_BYTES = 16 << 20;

  /// The heap that a queued buffer takes, which dominates for small messages.
  private static final int BUFFER_OVERHEAD_BYTES = 384;

  /// The bytes of a piece that belong to one message.
  ///
  /// @param messageBytes the length of the whole message if it begins here, and otherwise -1. The
  ///   first buffer then starts with its prefix, and is not shared
  /// @param keyValues an upper bound on the key-values in the whole message. The JSON gateway needs
  ///   it to bound the size of a streamed message that is not all in this part
  public record Part(int messageBytes, long keyValues, List<ByteBuf> buffers) {
    public boolean beginsMessage() {
      return messageBytes >= 0;
    }

    public int sizeBytes() {
      int bytes = 0;
      for (ByteBuf buffer : buffers) {
        bytes += buffer.readableBytes();
      }
      return bytes;
    }
  }

  /// Bytes that were encoded before their place in the piece was known.
  public static final class Ahead {
    private final List<ByteBuf> buffers;

    private Ahead(List<ByteBuf> buffers) {
      this.buffers = buffers;
    }
  }

  private final ResponseStream stream;
  private final List<Part> parts = new ArrayList<>(1);
  private final List<Ahead> ahead = new ArrayList<>(0);
  private final List<Runnable> sharedReleases = new ArrayList<>(0);

  // These are guarded by `this`.
  private SparePool.@Nullable Grant spare; // null while the piece is small
  private long spareBytes;
  private long allocatedBytes;
  private long chargedBytes;
  private boolean isCanceled;

  Piece(ResponseStream stream) {
    this.stream = stream;
  }

  /// Returns how many of `wantedBytes` can be added, after taking spare memory for them.
  public synchronized long room(long wantedBytes) {
    if (allocatedBytes + wantedBytes > Math.max(spareBytes, MIN_BYTES) && !isCanceled) {
      if (spare == null) {
        spare = account().takeResponseMemory();
      }
      resize(allocatedBytes + wantedBytes);
    }
    return Math.clamp(Math.max(spareBytes, MIN_BYTES) - allocatedBytes, 0, wantedBytes);
  }

  /// Returns whether there is room to [encode][#encodeAhead] this much more. A message can be
  /// compressed only as a whole, so it may then take all that is spare.
  public synchronized boolean canEncodeAhead(int length) {
    return (allocatedBytes + length <= MAX_AHEAD_BYTES || isCompressed()) && room(length) == length;
  }

  boolean isCompressed() {
    return stream.compressionPool().isPresent();
  }

  CallAccount account() {
    return stream.account();
  }

  /// Adds a whole message.
  public void add(MessageLite message) {
    int length = message.getSerializedSize();
    beginMessage(length, 0, length, message::writeTo);
  }

  /// Begins a message with its first `length` bytes.
  ///
  /// @param keyValues see [Part]
  public void beginMessage(int messageBytes, long keyValues, int length, Encoder encoder) {
    List<ByteBuf> buffers =
        allocate(
            PREFIX_BYTES + length,
            out -> {
              out.writeRawByte(0);
              out.writeFixed32NoTag(Integer.reverseBytes(messageBytes)); // big-endian
              encoder.writeTo(out);
            });
    parts.add(new Part(messageBytes, keyValues, buffers));
  }

  /// Continues the message with `length` bytes.
  public void append(int length, Encoder encoder) {
    buffers().addAll(allocate(length, encoder));
  }

  /// Encodes bytes that will be [appended][#append(Ahead)] to this piece later, or not at all.
  public Ahead encodeAhead(int length, Encoder encoder) {
    ahead.add(new Ahead(allocate(length, encoder)));
    return ahead.getLast();
  }

  /// Returns views of buffers whose memory is accounted for elsewhere.
  ///
  /// @param onRelease runs when the piece no longer needs them
  Ahead share(List<ByteBuf> buffers, Runnable onRelease) {
    sharedReleases.add(onRelease);
    account().pin();
    count((long) buffers.size() * BUFFER_OVERHEAD_BYTES);
    List<ByteBuf> views = new ArrayList<>(buffers);
    views.replaceAll(ByteBuf::retainedDuplicate);
    ahead.add(new Ahead(views));
    return ahead.getLast();
  }

  public void append(Ahead bytes) {
    buffers().addAll(bytes.buffers);
    bytes.buffers.clear();
  }

  private List<ByteBuf> buffers() {
    if (parts.isEmpty()) {
      parts.add(new Part(-1, 0, new ArrayList<>()));
    }
    return parts.getLast().buffers();
  }

  private List<ByteBuf> allocate(int length, Encoder encoder) {
    count((long) length + BUFFER_OVERHEAD_BYTES);
    return NetworkBuffers.encode(length, encoder);
  }

  private synchronized void count(long bytes) {
    allocatedBytes += bytes;
    charge(allocatedBytes - spareBytes);
  }

  private void resize(long bytes) {
    if (spare != null) {
      spareBytes = spare.resize(bytes);
    }
  }

  private void charge(long bytes) {
    long charge = Math.max(0, bytes);
    if (charge != chargedBytes) {
      account().connection().chargeBuffer(charge - chargedBytes);
      chargedBytes = charge;
    }
  }

  /// Gives back the memory that has not been used. A source calls this before it waits for a
  /// thread.
  public synchronized void trim() {
    resize(allocatedBytes);
    charge(allocatedBytes - spareBytes);
  }

  /// Compresses the messages that are all in this piece. The others stay as they are, which gRPC
  /// allows, because a message begins with its compressed length.
  void compress() {
    for (int i = 0; i < parts.size(); i++) {
      Part part = parts.get(i);
      if (part.beginsMessage() && part.sizeBytes() - PREFIX_BYTES == part.messageBytes()) {
        List<ByteBuf> buffers = NetworkBuffers.gzipMessage(part.buffers());
        int length = buffers.getFirst().getInt(1);
        parts.set(i, new Part(length, part.keyValues(), buffers));
      }
    }
  }

  List<Part> parts() {
    return parts;
  }

  /// Takes no more spare memory, because the call has ended while the piece is being filled.
  synchronized void cancel() {
    isCanceled = true;
    trim();
  }

  /// Releases the memory, and the buffers of the parts that have not been removed.
  void release() {
    parts.forEach(part -> part.buffers().forEach(ByteBuf::release));
    ahead.forEach(bytes -> bytes.buffers.forEach(ByteBuf::release));
    for (Runnable release : sharedReleases) {
      release.run();
      account().unpin();
    }
    synchronized (this) {
      resize(0);
      charge(0);
    }
  }
}
