package io.kvorum.raft.peer;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Reassembles a fragmented message. Memory is allocated as fragments arrive, not up front from the
/// declared size.
///
/// Confined to the connection's event loop.
final class MessageAssembly {
  private static final byte[] NOTHING = new byte[0];

  private final int maxBytes;
  private byte[] whole = NOTHING;
  private int filled;
  private int announcedBytes;

  /// @param maxBytes the maximum message size
  MessageAssembly(int maxBytes) {
    this.maxBytes = maxBytes;
  }

  /// The declared size of the message being reassembled, or 0 between messages.
  int announcedBytes() {
    return announcedBytes;
  }

  /// Whether this is a valid next fragment.
  boolean fits(int totalBytes, ByteString content) {
    return totalBytes > 0
        && totalBytes <= maxBytes
        && (filled == 0 || totalBytes == announcedBytes)
        && !content.isEmpty()
        && content.size() <= totalBytes - filled;
  }

  /// Adds a valid fragment. Returns the message if it is now complete, otherwise null.
  byte @Nullable [] add(int totalBytes, ByteString content) {
    announcedBytes = totalBytes;
    int end = filled + content.size();
    if (end > whole.length) {
      whole = Arrays.copyOf(whole, (int) Math.min(totalBytes, Math.max(end, 2L * whole.length)));
    }
    content.copyTo(whole, filled);
    filled = end;
    if (filled < totalBytes) {
      return null;
    }
    byte[] complete = whole;
    discard();
    return complete;
  }

  /// Releases the partial message.
  void discard() {
    whole = NOTHING;
    filled = 0;
    announcedBytes = 0;
  }
}
