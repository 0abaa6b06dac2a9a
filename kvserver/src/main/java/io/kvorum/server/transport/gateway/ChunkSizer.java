package io.kvorum.server.transport.gateway;

import com.google.protobuf.Descriptors.Descriptor;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;

/// Computes the HTTP/1.1 chunk size for one stream message without buffering its JSON (decision
/// 12). The size is exact if the whole message was counted, and an upper bound otherwise.
///
/// Not thread-safe.
final class ChunkSizer {
  /// The maximum JSON overhead of a key-value pair and its event, beyond the Base64 length of their
  /// encoding: 115 bytes of field names and punctuation, 28 for the digits of four numbers, and 6
  /// of Base64 padding.
  private static final int KEY_VALUE_OVERHEAD_BYTES = 150;

  /// Covers the name of the events array and the closing brackets.
  private static final int MESSAGE_OVERHEAD_BYTES = 32;

  private final ResponseTranscoder transcoder;
  private long uncountedBytes;
  private long jsonBytes;

  /// @param encodedBytes the size of the whole message, including its length prefix
  ChunkSizer(Descriptor type, long encodedBytes) {
    this.transcoder = new ResponseTranscoder(type, true);
    this.uncountedBytes = encodedBytes;
  }

  /// Counts the next bytes of the encoded message.
  void count(byte[] bytes, int offset, int length) throws IOException {
    uncountedBytes -= length;
    InputStream in = new ByteArrayInputStream(bytes, offset, length);
    while (in.available() > 0) {
      jsonBytes += transcoder.convert(in).size();
    }
  }

  /// @param pendingKeyValues the maximum number of key-values in the bytes that were not counted
  long chunkBytes(long pendingKeyValues) {
    return uncountedBytes == 0
        ? jsonBytes
        : jsonBytes
            + Math.ceilDiv(4 * uncountedBytes, 3)
            + pendingKeyValues * KEY_VALUE_OVERHEAD_BYTES
            + MESSAGE_OVERHEAD_BYTES;
  }
}
