package io.kvorum.server.audit;

import com.google.protobuf.MessageLite;
import io.kvorum.replica.command.ApplyResult;
import java.util.Optional;

/// A request and its outcome.
///
/// @param method the full name of the method that the client called
/// @param principal the authenticated user, if any
/// @param address the client's address
/// @param request the request, or a write made on its behalf. It can contain secrets, which
///   [AuditEncoder] leaves out
public record AuditRecord(
    String method,
    Optional<String> principal,
    String address,
    MessageLite request,
    AuditDetails details,
    AuditRecord.Result result) {

  /// The outcome of a request. Errors must not quote the request.
  public sealed interface Result {
    /// Returns false if the request is known to have been rejected or canceled.
    default boolean mayHaveEffect() {
      return !(this instanceof Denied || this instanceof Failed || this instanceof Canceled);
    }

    /// A write took effect.
    record Applied(ApplyResult.Applied applied) implements Result {}

    /// A call that is not a write succeeded.
    record Succeeded() implements Result {}

    /// Authentication or authorization failed.
    record Denied(String error) implements Result {}

    /// The request failed for another reason. If it was a write, it had no effect.
    record Failed(String error) implements Result {}

    /// A write may have taken effect, or still might.
    record Unknown(String error) implements Result {}

    /// The client left before the call was complete.
    record Canceled() implements Result {}
  }
}
