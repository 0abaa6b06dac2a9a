package io.kvorum.server.http.gateway;

import io.grpc.StatusException;
import java.nio.ByteBuffer;
import java.util.OptionalInt;

/// Splits a request body into consecutive JSON objects, with optional whitespace between them. It
/// only matches brackets; [RequestTranscoder] validates the contents.
///
/// Scanning is incremental, because the body can arrive one byte at a time. Not thread-safe.
final class JsonObjectSplitter {
  private int position;
  private int depth;
  private boolean inString;
  private boolean isEscaped;

  /// Returns the end offset of the next object, or empty if there is no complete object yet. In
  /// that case, call again with the same bytes followed by more.
  ///
  /// @param body starts right after the previous object
  /// @param endOfInput whether the end of input has been reached
  /// @throws StatusException if the input is not an object or is truncated
  OptionalInt next(ByteBuffer body, boolean endOfInput) throws StatusException {
    while (position < body.limit()) {
      byte next = body.get(position++);
      if (inString) {
        inString = isEscaped || next != '"';
        isEscaped = !isEscaped && next == '\\';
      } else if (depth == 0 && next != '{') {
        if (next != ' ' && next != '\n' && next != '\r' && next != '\t') {
          throw GatewayErrors.malformed("expected a JSON object");
        }
      } else if (endsObject(next)) {
        OptionalInt end = OptionalInt.of(position);
        position = 0;
        return end;
      }
    }
    if (endOfInput && depth > 0) {
      throw GatewayErrors.malformed("unexpected end of JSON");
    }
    return OptionalInt.empty();
  }

  /// Processes a byte outside of a string.
  private boolean endsObject(byte next) {
    switch (next) {
      case '"' -> inString = true;
      case '{', '[' -> depth++;
      case '}', ']' -> depth--;
      default -> {}
    }
    return depth == 0;
  }
}
