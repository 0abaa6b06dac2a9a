package io.kvorum.server.response;

import com.google.protobuf.CodedOutputStream;
import java.io.IOException;

/// Writes bytes whose number is known in advance.
@FunctionalInterface
public interface Encoder {
  void writeTo(CodedOutputStream out) throws IOException;

  /// Returns an encoder for those of the bytes that are in `[from, to)`.
  default Encoder slice(long from, long to) {
    return out -> Slice.write(this, from, to, out);
  }
}
