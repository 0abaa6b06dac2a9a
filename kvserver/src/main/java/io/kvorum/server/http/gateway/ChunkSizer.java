package io.kvorum.server.http.gateway;

import com.google.protobuf.Descriptors.Descriptor;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/// Computes the HTTP/1.1 chunk size for one stream message without buffering its JSON (decision
/// 12). The size is exact if the whole message was counted, and an upper bound otherwise.
final class ChunkSizer {
  /// The maximum JSON overhead of a key-value pair and its event, beyond the Base64 length of their
  /// encoding: 115 bytes of field names and punctuation, 28 for the digits of four numbers, and 6
  /// of Base64 padding.
  private static final int KEY_VALUE_OVERHEAD_BYTES = 150;

  /// Covers the name of the events array and the closing brackets.
  private static final int MESSAGE_OVERHEAD_BYTES = 32;

  private ChunkSizer() {}

  /// @param start the encoded message, up to any byte
  /// @param encodedBytes the size of the whole message, including its length prefix
  /// @param keyValues the maximum number of key-values in the bytes that are not in `start`
  static long chunkBytes(Descriptor type, InputStream start, long encodedBytes, long keyValues) {
    ResponseTranscoder transcoder = new ResponseTranscoder(type, true);
    try {
      long uncountedBytes = encodedBytes - start.available();
      long jsonBytes = 0;
      while (start.available() > 0) {
        jsonBytes += transcoder.convert(start).size();
      }
      return uncountedBytes == 0
          ? jsonBytes
          : jsonBytes
              + Math.ceilDiv(4 * (uncountedBytes + transcoder.bufferedBytes()), 3)
              + keyValues * KEY_VALUE_OVERHEAD_BYTES
              + MESSAGE_OVERHEAD_BYTES;
    } catch (IOException e) {
      throw new UncheckedIOException("unexpected I/O error transcoding a message", e);
    }
  }
}
