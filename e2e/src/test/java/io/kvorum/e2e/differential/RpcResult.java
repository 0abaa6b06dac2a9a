package io.kvorum.e2e.differential;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.Status;
import java.util.Optional;

/// The result of sending one command to a server.
sealed interface RpcResult {

  /// A response message.
  record Success(Message message) implements RpcResult {}

  /// An error with its status code and message.
  record Failed(Status.Code code, String text) implements RpcResult {}

  /// The command has no response.
  record NoResponse() implements RpcResult {}

  static RpcResult failed(Throwable cause) {
    Status status = Status.fromThrowable(cause);
    return new Failed(
        status.getCode(), Optional.ofNullable(status.getDescription()).orElse(cause.toString()));
  }

  /// Formats the result as one line of a failure report.
  default String line() {
    return switch (this) {
      case Success(var message) ->
          message.getDescriptorForType().getName()
              + " { "
              + abbreviate(TextFormat.printer().emittingSingleLine(true).printToString(message))
              + " }";
      case Failed(var code, var text) -> code + " `" + text + "`";
      case NoResponse _ -> "(no response)";
    };
  }

  static String abbreviate(String text) {
    int limit = 2_000;
    return text.length() <= limit
        ? text
        : text.substring(0, limit) + "... (" + text.length() + " characters)";
  }
}
