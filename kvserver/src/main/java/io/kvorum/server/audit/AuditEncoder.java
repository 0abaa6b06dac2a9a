package io.kvorum.server.audit;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.AuthRoleAddRequest;
import io.kvorum.proto.etcd.AuthRoleDeleteRequest;
import io.kvorum.proto.etcd.AuthRoleGetRequest;
import io.kvorum.proto.etcd.AuthRoleGrantPermissionRequest;
import io.kvorum.proto.etcd.AuthRoleRevokePermissionRequest;
import io.kvorum.proto.etcd.AuthUserAddRequest;
import io.kvorum.proto.etcd.AuthUserChangePasswordRequest;
import io.kvorum.proto.etcd.AuthUserDeleteRequest;
import io.kvorum.proto.etcd.AuthUserGetRequest;
import io.kvorum.proto.etcd.AuthUserGrantRoleRequest;
import io.kvorum.proto.etcd.AuthUserRevokeRoleRequest;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.LeaseTimeToLiveRequest;
import io.kvorum.proto.etcd.MemberAddRequest;
import io.kvorum.proto.etcd.MemberPromoteRequest;
import io.kvorum.proto.etcd.MemberRemoveRequest;
import io.kvorum.proto.etcd.MemberUpdateRequest;
import io.kvorum.proto.etcd.MoveLeaderRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.membership.JoinRequest;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.server.audit.AuditRecord.Result;
import java.io.ByteArrayOutputStream;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonWriteFeature;

/// Encodes one line of the audit log (spec/admin.md §7).
///
/// Only the fields that are named here are copied from a request, so a new field cannot leak a
/// secret. The output is ASCII, because some tools also end a line at U+0085 or U+2028.
final class AuditEncoder {
  /// The maximum number of keys in a line. It equals the default limit on a transaction's
  /// operations.
  static final int MAX_KEYS = 128;

  /// The length at which a key or a name is truncated.
  static final int MAX_STRING_BYTES = 512;

  /// No further key is added to a line of this length. Escaping can make a key six times longer.
  private static final int MAX_KEYS_BYTES = 64 << 10;

  /// Replaces [#MAX_KEYS_BYTES] for a request that had no effect. It is lower because even a client
  /// without credentials can send such requests.
  private static final int MAX_REJECTED_KEYS_BYTES = 4 << 10;

  private static final int MAX_UTF8_CONTINUATION_BYTES = 3;
  private static final JsonFactory JSON =
      JsonFactory.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();
  private static final DateTimeFormatter TIME =
      new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

  private final JsonGenerator json;
  private final ByteArrayOutputStream line;

  private AuditEncoder(JsonGenerator json, ByteArrayOutputStream line) {
    this.json = json;
    this.line = line;
  }

  @FunctionalInterface
  private interface Fields {
    void writeTo(AuditEncoder encoder);
  }

  /// Returns the line for a record, including the newline.
  static byte[] encode(Instant time, AuditRecord record) {
    return line(time, encoder -> encoder.write(record));
  }

  /// Returns the line that takes the place of dropped records.
  static byte[] encodeDropped(Instant time, long count) {
    return line(time, encoder -> encoder.json.writeNumberProperty("dropped", count));
  }

  private static byte[] line(Instant time, Fields fields) {
    ByteArrayOutputStream line = new ByteArrayOutputStream(256);
    try (JsonGenerator json = JSON.createGenerator(ObjectWriteContext.empty(), line)) {
      json.writeStartObject();
      json.writeStringProperty("time", TIME.format(time));
      fields.writeTo(new AuditEncoder(json, line));
      json.writeEndObject();
      json.writeRaw('\n');
    }
    return line.toByteArray();
  }

  private void write(AuditRecord record) {
    json.writeStringProperty("method", record.method());
    if (record.principal().isPresent()) {
      writeText("principal", record.principal().get());
    }
    json.writeStringProperty("address", record.address());
    writeKeys(
        keys(record), record.result().mayHaveEffect() ? MAX_KEYS_BYTES : MAX_REJECTED_KEYS_BYTES);
    writeArguments(record.request());
    writeArguments(record.details());
    switch (record.result()) {
      case Result.Applied(var applied) -> writeApplied(applied);
      case Result.Succeeded() -> json.writeStringProperty("result", "ok");
      case Result.Denied(var error) -> writeError("denied", error);
      case Result.Failed(var error) -> writeError("failed", error);
      case Result.Unknown(var error) -> writeError("unknown", error);
      case Result.Canceled() -> json.writeStringProperty("result", "canceled");
    }
  }

  private static List<KeyOperation> keys(AuditRecord record) {
    if (!record.details().keys().isEmpty()) {
      return record.details().keys();
    }
    return record.request() instanceof TxnRequest txn
            && record.result() instanceof Result.Applied(var applied)
        ? KeyOperation.executedBy(txn, (TxnResponse) applied.response())
        : KeyOperation.requestedBy(record.request());
  }

  private void writeKeys(List<KeyOperation> operations, int maxBytes) {
    if (operations.isEmpty()) {
      return;
    }
    json.writeArrayPropertyStart("keys");
    int count = 0;
    while (count < Math.min(operations.size(), MAX_KEYS)
        && line.size() + json.streamWriteOutputBuffered() < maxBytes) {
      KeyOperation operation = operations.get(count++);
      json.writeStartObject();
      json.writeStringProperty("op", operation.kind().name().toLowerCase(Locale.ROOT));
      writeBytes(operation.isPrefix() ? "prefix" : "key", operation.key());
      if (!operation.rangeEnd().isEmpty()) {
        writeBytes("range_end", operation.rangeEnd());
      }
      json.writeEndObject();
    }
    json.writeEndArray();
    if (operations.size() > count) {
      json.writeNumberProperty("keys_omitted", operations.size() - count);
    }
  }

  /// Writes what a request refers to, apart from keys.
  private void writeArguments(MessageLite request) {
    switch (request) {
      case PutRequest put -> writeId("lease", put.getLease());
      case CompactionRequest compact ->
          json.writeNumberProperty("to_revision", compact.getRevision());
      case LeaseGrantRequest grant -> writeId("lease", grant.getID());
      case LeaseRevokeRequest revoke -> writeId("lease", revoke.getID());
      case LeaseKeepAliveRequest keepAlive -> writeId("lease", keepAlive.getID());
      case LeaseTimeToLiveRequest timeToLive -> writeId("lease", timeToLive.getID());

      case MemberAddRequest add -> writeText("peer_urls", String.join(",", add.getPeerURLsList()));
      case MemberUpdateRequest update -> {
        writeId("member", update.getID());
        writeText("peer_urls", String.join(",", update.getPeerURLsList()));
      }
      case JoinRequest join -> {
        if (join.getReplacedId() != 0) {
          writeId("member", join.getReplacedId());
        }
        writeText("peer_urls", String.join(",", join.getPeerUrlsList()));
      }
      case MemberRemoveRequest remove -> writeId("member", remove.getID());
      case MemberPromoteRequest promote -> writeId("member", promote.getID());
      case MoveLeaderRequest move -> writeId("member", move.getTargetID());
      case AlarmRequest alarm -> {
        json.writeStringProperty("action", alarm.getAction().name());
        json.writeStringProperty("alarm", alarm.getAlarm().name());
        writeId("member", alarm.getMemberID());
      }

      case AuthenticateRequest authenticate -> writeText("user", authenticate.getName());
      case AuthUserAddRequest add -> writeText("user", add.getName());
      case AuthUserGetRequest get -> writeText("user", get.getName());
      case AuthUserDeleteRequest delete -> writeText("user", delete.getName());
      case AuthUserChangePasswordRequest change -> writeText("user", change.getName());
      case AuthUserGrantRoleRequest grant -> {
        writeText("user", grant.getUser());
        writeText("role", grant.getRole());
      }
      case AuthUserRevokeRoleRequest revoke -> {
        writeText("user", revoke.getName());
        writeText("role", revoke.getRole());
      }
      case AuthRoleAddRequest add -> writeText("role", add.getName());
      case AuthRoleGetRequest get -> writeText("role", get.getRole());
      case AuthRoleDeleteRequest delete -> writeText("role", delete.getRole());
      case AuthRoleGrantPermissionRequest grant -> {
        writeText("role", grant.getName());
        json.writeStringProperty("permission", grant.getPerm().getPermType().name());
      }
      case AuthRoleRevokePermissionRequest revoke -> writeText("role", revoke.getRole());

      default -> {}
    }
  }

  private void writeArguments(AuditDetails details) {
    for (Map.Entry<String, Object> argument : details.arguments()) {
      switch (argument.getValue()) {
        case Long number -> json.writeNumberProperty(argument.getKey(), number);
        case Boolean flag -> json.writeBooleanProperty(argument.getKey(), flag);
        case Object text -> writeText(argument.getKey(), text.toString());
      }
    }
  }

  private void writeApplied(ApplyResult.Applied applied) {
    json.writeStringProperty("result", "ok");
    json.writeNumberProperty("revision", applied.revision());
    if (applied.response() instanceof TxnResponse txn) {
      json.writeBooleanProperty("succeeded", txn.getSucceeded());
    } else if (applied.response() instanceof DeleteRangeResponse delete) {
      json.writeNumberProperty("deleted", delete.getDeleted());
    }
  }

  private void writeError(String result, String error) {
    json.writeStringProperty("result", result);
    writeText("error", error);
  }

  /// Writes an ID in hexadecimal, as `kvorum ctl` prints it. 0 means that there is none.
  private void writeId(String field, long id) {
    if (id != 0) {
      json.writeStringProperty(field, Long.toHexString(id));
    }
  }

  private void writeText(String field, String text) {
    writeBytes(field, ByteString.copyFromUtf8(text));
  }

  /// Writes UTF-8 as a string, and anything else in Base64 under a different name.
  private void writeBytes(String field, ByteString bytes) {
    ByteString shown = truncate(bytes);
    if (shown.isValidUtf8()) {
      json.writeStringProperty(field, shown.toStringUtf8());
    } else {
      json.writeBinaryProperty(field + "_base64", shown.toByteArray());
    }
    if (shown.size() < bytes.size()) {
      json.writeNumberProperty(field + "_size", bytes.size());
    }
  }

  /// Truncates at a character boundary, so that text remains text.
  private static ByteString truncate(ByteString bytes) {
    if (bytes.size() <= MAX_STRING_BYTES) {
      return bytes;
    }
    int end = MAX_STRING_BYTES;
    while (end > MAX_STRING_BYTES - MAX_UTF8_CONTINUATION_BYTES
        && (bytes.byteAt(end) & 0xc0) == 0x80) {
      end--;
    }
    return bytes.substring(0, end);
  }
}
