package io.kvorum.server.http.gateway;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusException;
import io.kvorum.server.transport.net.SimpleHttpResponse;
import io.kvorum.server.transport.net.SimpleHttpResponse.Header;
import java.util.List;
import tools.jackson.core.io.JsonStringEncoder;

/// Renders gRPC errors as JSON responses (spec/api.md §6).
final class GatewayErrors {
  private GatewayErrors() {}

  /// Returns the error for a malformed request.
  static StatusException malformed(String message) {
    return Status.INVALID_ARGUMENT.withDescription(message).asException();
  }

  /// Returns the HTTP response for a call that failed before sending anything.
  ///
  /// @param json the error body, in unary or stream format
  static SimpleHttpResponse toResponse(Status status, ByteString json) {
    SimpleHttpResponse response = SimpleHttpResponse.json(httpStatus(status.getCode()), json);
    return status.getCode() == Status.Code.UNAUTHENTICATED
        ? new SimpleHttpResponse(
            response.status(),
            List.of(SimpleHttpResponse.JSON, new Header("www-authenticate", description(status))),
            json)
        : response;
  }

  /// Returns the error body for a unary call: `{"code":5,"message":"…"}`.
  static ByteString unaryError(Status status) {
    return ByteString.copyFromUtf8(toJson(status));
  }

  /// Returns the error line that terminates a stream: `{"error":{"code":5,"message":"…"}}`.
  static ByteString streamError(Status status) {
    return ByteString.copyFromUtf8("{\"error\":" + toJson(status) + "}\n");
  }

  private static String toJson(Status status) {
    StringBuilder json = new StringBuilder("{\"code\":").append(status.getCode().value());
    if (!description(status).isEmpty()) {
      json.append(",\"message\":\"");
      JsonStringEncoder.getInstance().quoteAsString(description(status), json);
      json.append('"');
    }
    return json.append('}').toString();
  }

  private static String description(Status status) {
    return status.getDescription() == null ? "" : status.getDescription();
  }

  private static int httpStatus(Status.Code code) {
    return switch (code) {
      case OK -> 200;
      case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> 400;
      case UNAUTHENTICATED -> 401;
      case PERMISSION_DENIED -> 403;
      case NOT_FOUND -> 404;
      case ALREADY_EXISTS, ABORTED -> 409;
      case RESOURCE_EXHAUSTED -> 429;
      case CANCELLED -> 499;
      case UNKNOWN, INTERNAL, DATA_LOSS -> 500;
      case UNIMPLEMENTED -> 501;
      case UNAVAILABLE -> 503;
      case DEADLINE_EXCEEDED -> 504;
    };
  }
}
