package io.kvorum.server.health.metrics;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseRevokeRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.TxnRequest;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Describes a request for the log, in etcd's notation: `key:"a" range_end:"b" limit:500`. A value
/// appears only as its size. The work is bounded, however large the request is.
final class RequestText {
  private static final int MAX_KEY_BYTES = 256;
  private static final int MAX_CHARS = 2_000;

  private final StringBuilder text = new StringBuilder();

  private RequestText() {}

  /// Returns an empty string for any request that is not known to be free of other secrets.
  static String of(@Nullable Object request) {
    boolean isLoggable =
        request instanceof RangeRequest
            || request instanceof PutRequest
            || request instanceof DeleteRangeRequest
            || request instanceof TxnRequest
            || request instanceof CompactionRequest
            || request instanceof LeaseGrantRequest
            || request instanceof LeaseRevokeRequest;
    RequestText printer = new RequestText();
    if (isLoggable && request instanceof Message message) {
      printer.addFields(message);
    }
    return printer.text.toString();
  }

  private void addFields(Message message) {
    String separator = "";
    for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
      Object content = field.getValue();
      for (Object element : content instanceof List<?> list ? list : List.of(content)) {
        text.append(separator);
        if (text.length() >= MAX_CHARS) {
          text.append("...");
          return;
        }
        addField(field.getKey().getName(), element);
        separator = " ";
      }
    }
  }

  private void addField(String name, Object content) {
    text.append(name);
    switch (content) {
      case ByteString value when name.equals("value") -> text.append("_size:").append(value.size());
      case ByteString key ->
          text.append(":\"")
              .append(TextFormat.escapeBytes(key.substring(0, Math.min(key.size(), MAX_KEY_BYTES))))
              .append(key.size() > MAX_KEY_BYTES ? "\"..." : "\"");
      case Message nested -> {
        text.append(":<");
        addFields(nested);
        text.append('>');
      }
      default -> text.append(':').append(content);
    }
  }
}
