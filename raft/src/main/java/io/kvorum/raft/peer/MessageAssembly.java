package io.kvorum.raft.peer;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Assembles a long message from its parts. It allocates memory for what has arrived, and not for
/// what was announced.
///
/// Owned by the connection's event loop.
final class MessageAssembly {
  private static final byte[] NOTHING = new byte[0];

  private final int maxBytes;
  private byte[] whole = NOTHING;
  private int filled;
  private int announcedBytes;

  /// @param maxBytes longest message
  MessageAssembly(int maxBytes) {
    this.maxBytes = maxBytes;
  }

  /// The length of the message that is being assembled; 0 between messages.
  int announcedBytes() {
    return announcedBytes;
  }

  /// Whether a part can be the next one.
  boolean fits(int totalBytes, ByteString content) {
    return totalBytes > 0
        && totalBytes <= maxBytes
        && (filled == 0 || totalBytes == announcedBytes)
        && !content.isEmpty()
        && content.size() <= totalBytes - filled;
  }

  /// Adds a part that fits. Returns the message if this was its last part, else null.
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

  /// Frees the incomplete message.
  void discard() {
    whole = NOTHING;
    filled = 0;
    announcedBytes = 0;
  }
}
