package io.kvorum.server.audit;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// What the audit log records of a request that a feature defines. It must not contain secrets.
///
/// @param arguments further fields of the line, each with a string, a long, or a boolean
/// @param isOrdinaryRead whether the request is recorded only if it is denied
public record AuditDetails(
    List<KeyOperation> keys, List<Map.Entry<String, Object>> arguments, boolean isOrdinaryRead) {
  public static final AuditDetails NONE = new AuditDetails(List.of(), List.of(), false);

  public AuditDetails {
    keys = List.copyOf(keys);
    arguments = List.copyOf(arguments);
  }

  /// Returns a copy with one more argument.
  public AuditDetails with(String field, Object value) {
    return new AuditDetails(
        keys,
        Stream.concat(arguments.stream(), Stream.of(Map.entry(field, value))).toList(),
        isOrdinaryRead);
  }
}
