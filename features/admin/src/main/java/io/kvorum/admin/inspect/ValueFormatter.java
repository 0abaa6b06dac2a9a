package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.mvcc.StoredVersion;
import io.kvorum.proto.admin.KeyVersion;
import io.kvorum.proto.admin.Value;
import io.kvorum.proto.admin.ValueOptions;
import java.util.Optional;

/// Prepares stored values for display (spec/admin.md §2). It decodes Kubernetes objects, masks the
/// data of Secrets, and truncates the result, in time linear in the value's size. Thread-safe.
final class ValueFormatter {
  /// Replaces the data of a Secret.
  static final String MASK = "<masked>";

  /// The most content that is returned for one value, whatever the request asks for.
  private static final int MAX_CONTENT_BYTES = 2 << 20;

  /// A search covers the decoded text of a Kubernetes object up to this multiple of its stored
  /// size, or up to [#MAX_CONTENT_BYTES] if that is more. Without a limit, indentation alone could
  /// make the text 40 times larger than the value.
  private static final int MAX_EXPANSION = 2;

  private static final ByteString SECRETS = ByteString.copyFromUtf8("/registry/secrets/");
  private static final ByteString ENCRYPTED = ByteString.copyFromUtf8("k8s:enc:");

  private final int maxContentBytes;
  private final boolean revealsSecrets;

  /// @throws io.grpc.StatusRuntimeException if the options are invalid
  ValueFormatter(ValueOptions options) {
    if (options.getMaxBytes() < 0) {
      throw StoreScan.invalid("max_bytes is negative");
    }
    this.maxContentBytes = Math.min(options.getMaxBytes(), MAX_CONTENT_BYTES);
    this.revealsSecrets = options.getRevealSecrets();
  }

  /// Formats a put. If no content is wanted, reports only the size, without loading the value.
  KeyVersion format(StoredVersion version) {
    return maxContentBytes == 0
        ? toVersion(
            version.metadata(),
            Value.newBuilder().setSize(version.valueSize()).setTruncated(version.valueSize() > 0))
        : format(version.load());
  }

  KeyVersion format(StoredKeyValue kv) {
    Value.Builder value = decode(kv, maxContentBytes).setSize(kv.value().size());
    ByteString content = value.getContent();
    if (content.size() > maxContentBytes) {
      ByteString start =
          value.getFormat() == Value.Format.BINARY
              ? content.substring(0, maxContentBytes)
              : Utf8Text.truncate(content, maxContentBytes);
      // A substring would keep the whole value in memory.
      value.setContent(ByteString.copyFrom(start.asReadOnlyByteBuffer())).setTruncated(true);
    }
    return toVersion(kv, value);
  }

  private static KeyVersion toVersion(StoredKeyValue kv, Value.Builder value) {
    return KeyVersion.newBuilder()
        .setCreateRevision(kv.createRevision())
        .setModRevision(kv.modRevision())
        .setVersion(kv.version())
        .setLease(kv.lease())
        .setValue(value)
        .build();
  }

  /// Returns the text to search, which is the content, truncated only if decoding has expanded it
  /// greatly. Invalid UTF-8 becomes U+FFFD.
  String searchableText(StoredKeyValue kv) {
    int maxBytes = Math.clamp((long) MAX_EXPANSION * kv.value().size(), MAX_CONTENT_BYTES, 1 << 30);
    return Utf8Text.truncate(decode(kv, maxBytes).getContent(), maxBytes).toStringUtf8();
  }

  /// Returns the value with its content decoded and masked. Decoding can stop early, but only once
  /// the content exceeds `wantedBytes`. The caller truncates it to the exact size.
  private Value.Builder decode(StoredKeyValue kv, int wantedBytes) {
    ByteString stored = kv.value();
    Optional<Value.Builder> object =
        KubernetesProtobuf.parse(stored)
            .map(parsed -> parsed.toValue(revealsSecrets, wantedBytes))
            .or(() ->
                KubernetesJson.parse(stored)
                    .map(parsed -> parsed.toValue(revealsSecrets, wantedBytes)));
    if (object.isPresent()) {
      return object.get();
    }
    if (!revealsSecrets && mightBeSecret(kv)) {
      return Value.newBuilder()
          .setFormat(Value.Format.TEXT)
          .setContent(ByteString.copyFromUtf8(MASK))
          .setMasked(true);
    }
    return Value.newBuilder()
        .setFormat(Utf8Text.isText(stored) ? Value.Format.TEXT : Value.Format.BINARY)
        .setContent(stored);
  }

  /// Returns whether a value that does not parse as a Kubernetes object could be a damaged Secret.
  private static boolean mightBeSecret(StoredKeyValue kv) {
    return KubernetesProtobuf.mightBeSecret(kv.value())
        || KubernetesJson.mightBeSecret(kv.value())
        || (kv.key().startsWith(SECRETS) && !kv.value().startsWith(ENCRYPTED));
  }
}
