package io.kvorum.e2e.differential;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.Status;
import java.util.Optional;

/// The result of sending one command to a server.
sealed interface Answer {

  /// A response message.
  record Replied(Message message) implements Answer {}

  /// An error with its status code and message.
  record Failed(Status.Code code, String text) implements Answer {}

  /// The command has no response.
  record Silent() implements Answer {}

  static Answer failed(Throwable cause) {
    Status status = Status.fromThrowable(cause);
    return new Failed(
        status.getCode(), Optional.ofNullable(status.getDescription()).orElse(cause.toString()));
  }

  /// Formats the result as one line of a failure report.
  default String line() {
    return switch (this) {
      case Replied(var message) ->
          message.getDescriptorForType().getName()
              + " { "
              + shortened(TextFormat.printer().emittingSingleLine(true).printToString(message))
              + " }";
      case Failed(var code, var text) -> code + " `" + text + "`";
      case Silent _ -> "(no answer)";
    };
  }

  static String shortened(String text) {
    int limit = 2_000;
    return text.length() <= limit
        ? text
        : text.substring(0, limit) + "... (" + text.length() + " characters)";
  }
}
