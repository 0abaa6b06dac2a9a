package io.kvorum.server.response;

import com.google.protobuf.CodedOutputStream;
import java.io.IOException;

/// Writes bytes whose number is known in advance.
@FunctionalInterface
public interface Encoder {
  void writeTo(CodedOutputStream out) throws IOException;
}
