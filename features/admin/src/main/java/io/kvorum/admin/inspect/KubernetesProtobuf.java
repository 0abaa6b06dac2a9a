package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import io.kvorum.proto.admin.KubernetesObject;
import io.kvorum.proto.admin.Value;
import java.util.Optional;

/// An object in Kubernetes' protobuf encoding: a magic number, followed by a `runtime.Unknown`.
///
/// ```
/// "k8s\0" | 1: TypeMeta {1: apiVersion, 2: kind} | 2: object {1: ObjectMeta, ...} | 3, 4: unused
/// ```
record KubernetesProtobuf(KubernetesObject identity, ByteString object) {
  static final String SECRET_KIND = "Secret";

  /// The longest name that Kubernetes allows.
  private static final int MAX_NAME_BYTES = 253;

  private static final ByteString MAGIC = ByteString.copyFromUtf8("k8s\0");

  /// Returns empty if the value is not in this encoding, or its envelope is damaged.
  static Optional<KubernetesProtobuf> parse(ByteString value) {
    if (!value.startsWith(MAGIC)) {
      return Optional.empty();
    }
    ByteString envelope = value.substring(MAGIC.size());
    String kind = kind(envelope);
    if (kind.isEmpty() || !ProtobufReader.isMessage(envelope)) {
      return Optional.empty();
    }
    ByteString object = ProtobufReader.find(envelope, 2);
    ByteString metadata = ProtobufReader.find(object, 1);
    KubernetesObject identity =
        KubernetesObject.newBuilder()
            .setApiVersion(name(ProtobufReader.find(ProtobufReader.find(envelope, 1), 1)))
            .setKind(kind)
            .setNamespace(name(ProtobufReader.find(metadata, 3)))
            .setName(name(ProtobufReader.find(metadata, 1)))
            .build();
    return Optional.of(new KubernetesProtobuf(identity, object));
  }

  /// Returns true if a value has the magic number, and its kind is either `Secret` or unreadable.
  static boolean mightBeSecret(ByteString value) {
    if (!value.startsWith(MAGIC)) {
      return false;
    }
    String kind = kind(value.substring(MAGIC.size()));
    return kind.isEmpty() || kind.equals(SECRET_KIND);
  }

  private static String kind(ByteString envelope) {
    return name(ProtobufReader.find(ProtobufReader.find(envelope, 1), 2));
  }

  /// Converts a name, namespace, kind, or API version to a string of bounded length. Returns an
  /// empty string if the bytes are not printable text.
  static String name(ByteString bytes) {
    return Utf8Text.isText(bytes) ? Utf8Text.truncate(bytes, MAX_NAME_BYTES).toStringUtf8() : "";
  }

  /// Returns the decoded object for display. The content can be cut short, but only after it has
  /// exceeded `wantedBytes`, so the caller can tell from its size.
  Value.Builder toValue(boolean revealsSecrets, int wantedBytes) {
    boolean isSecret = identity.getKind().equals(SECRET_KIND);
    boolean masks = isSecret && !revealsSecrets;
    FieldPrinter printer = new FieldPrinter(masks, wantedBytes);
    printer.printHeader("apiVersion", identity.getApiVersion());
    printer.printHeader("kind", identity.getKind());
    FieldSchema schema =
        isSecret
            ? FieldSchema.SECRET
            : FieldSchema.ofKind(identity.getApiVersion(), identity.getKind());
    printer.printObject(schema, object);
    return Value.newBuilder()
        .setFormat(Value.Format.KUBERNETES)
        .setContent(printer.text())
        .setMasked(masks)
        .setKubernetes(identity);
  }
}
