package io.kvorum.raft.peer;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Reassembles a fragmented message. Memory is allocated as fragments arrive, not up front from the
/// declared size.
///
/// Confined to the connection's event loop.
final class MessageReassembler {
  private static final byte[] EMPTY = new byte[0];

  private final int maxBytes;
  private byte[] buffer = EMPTY;
  private int receivedBytes;
  private int declaredBytes;

  /// @param maxBytes the maximum message size
  MessageReassembler(int maxBytes) {
    this.maxBytes = maxBytes;
  }

  /// The declared size of the message being reassembled, or 0 between messages.
  int declaredBytes() {
    return declaredBytes;
  }

  /// Whether this is a valid next fragment.
  boolean canAccept(int totalBytes, ByteString content) {
    return totalBytes > 0
        && totalBytes <= maxBytes
        && (receivedBytes == 0 || totalBytes == declaredBytes)
        && !content.isEmpty()
        && content.size() <= totalBytes - receivedBytes;
  }

  /// Adds a valid fragment. Returns the message if it is now complete, otherwise null.
  byte @Nullable [] add(int totalBytes, ByteString content) {
    declaredBytes = totalBytes;
    int end = receivedBytes + content.size();
    if (end > buffer.length) {
      buffer = Arrays.copyOf(buffer, (int) Math.min(totalBytes, Math.max(end, 2L * buffer.length)));
    }
    content.copyTo(buffer, receivedBytes);
    receivedBytes = end;
    if (receivedBytes < totalBytes) {
      return null;
    }
    byte[] message = buffer;
    discard();
    return message;
  }

  /// Releases the partial message.
  void discard() {
    buffer = EMPTY;
    receivedBytes = 0;
    declaredBytes = 0;
  }
}
