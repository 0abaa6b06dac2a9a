package io.kvorum.admin.inspect;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.kvorum.proto.admin.KubernetesObject;
import io.kvorum.proto.admin.Value;
import java.io.ByteArrayOutputStream;
import java.util.BitSet;
import java.util.Optional;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.JsonRecyclerPools;

/// A Kubernetes object stored as JSON, as all custom resources are. It is shown as it is, except
/// that masking replaces the values that hold a Secret's data.
final class KubernetesJson {
  /// The parsers' factory. It caches neither field names nor buffers, because any client can store
  /// a value that would make them huge.
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .disable(TokenStreamFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
          .recyclerPool(JsonRecyclerPools.nonRecyclingPool())
          .build();

  private static final Pattern SECRET_KIND_FIELD = Pattern.compile("\"kind\"\\s*+:\\s*+\"Secret\"");

  private static final byte[] QUOTED_MASK = ("\"" + ValueFormatter.MASK + "\"").getBytes(UTF_8);

  private final ByteString stored;
  private final String text;
  private final KubernetesObject.Builder identity = KubernetesObject.newBuilder();

  /// The positions in `text` of the values to mask if the object turns out to be a Secret. They are
  /// recorded for every object, because `kind` can be its last field. Values are never adjacent, so
  /// each run of set bits is one value.
  private final BitSet sensitive = new BitSet();

  private KubernetesJson(ByteString stored, String text) {
    this.stored = stored;
    this.text = text;
  }

  /// Returns empty unless the value is exactly one JSON object with an `apiVersion` and a `kind`.
  static Optional<KubernetesJson> parse(ByteString value) {
    if (!startsObject(value) || !value.isValidUtf8()) {
      return Optional.empty();
    }
    String text = value.toStringUtf8();
    if (!text.contains("\"kind\"")) {
      return Optional.empty();
    }
    KubernetesJson object = new KubernetesJson(value, text);
    try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), text.toCharArray())) {
      var unused = parser.nextToken();
      object.readObject(parser);
      return parser.nextToken() == null && object.isIdentified()
          ? Optional.of(object)
          : Optional.empty();
    } catch (JacksonException e) {
      return Optional.empty();
    }
  }

  /// Returns whether a value that does not [parse][#parse] looks like the JSON of a Secret.
  static boolean mightBeSecret(ByteString value) {
    return startsObject(value) && SECRET_KIND_FIELD.matcher(value.toString(ISO_8859_1)).find();
  }

  private static boolean startsObject(ByteString value) {
    int start = 0;
    while (start < value.size() && Character.isWhitespace(value.byteAt(start))) {
      start++;
    }
    return start < value.size() && value.byteAt(start) == '{';
  }

  private boolean isIdentified() {
    return isSecret() || !(identity.getKind().isEmpty() || identity.getApiVersion().isEmpty());
  }

  private boolean isSecret() {
    return identity.getKind().equals(KubernetesProtobuf.SECRET_KIND);
  }

  private void readObject(JsonParser parser) {
    while (parser.nextValue() != JsonToken.END_OBJECT) {
      switch (parser.currentName()) {
        case "apiVersion" -> identity.setApiVersion(readName(parser));
        case "kind" -> identity.setKind(readName(parser));
        case "metadata" -> readMembers(parser, this::readMetadata);
        case "data", "stringData" -> readMembers(parser, this::mask);
        default -> parser.skipChildren();
      }
    }
  }

  private void readMetadata(JsonParser parser) {
    switch (parser.currentName()) {
      case "name" -> identity.setName(readName(parser));
      case "namespace" -> identity.setNamespace(readName(parser));
      case "annotations" -> readMembers(parser, this::mask);
      default -> parser.skipChildren();
    }
  }

  private interface MemberReader {
    /// Consumes the current value.
    void read(JsonParser parser);
  }

  /// Reads each member of the current value, or masks that value if it is not an object.
  private void readMembers(JsonParser parser, MemberReader reader) {
    if (!parser.isExpectedStartObjectToken()) {
      mask(parser);
      return;
    }
    while (parser.nextValue() != JsonToken.END_OBJECT) {
      reader.read(parser);
    }
  }

  private void mask(JsonParser parser) {
    int start = (int) parser.currentTokenLocation().getCharOffset();
    parser.skipChildren().finishToken();
    sensitive.set(start, (int) parser.currentLocation().getCharOffset());
  }

  private static String readName(JsonParser parser) {
    String name = parser.skipChildren().hasToken(JsonToken.VALUE_STRING) ? parser.getString() : "";
    return KubernetesProtobuf.name(ByteString.copyFromUtf8(name));
  }

  /// Returns the object for display. The content can be cut short, but only after it has exceeded
  /// `wantedBytes`, so the caller can tell from its size.
  Value.Builder toValue(boolean revealsSecrets, int wantedBytes) {
    boolean masks = isSecret() && !revealsSecrets;
    ByteString content = masks ? maskedText(wantedBytes) : stored;
    return Value.newBuilder()
        .setFormat(Utf8Text.isText(content) ? Value.Format.TEXT : Value.Format.BINARY)
        .setContent(content)
        .setMasked(masks)
        .setKubernetes(identity);
  }

  /// Returns the text with each sensitive value replaced by a mask. It stops once the result
  /// exceeds `wantedBytes`, because masking many short values makes the text much longer.
  private ByteString maskedText(int wantedBytes) {
    ByteArrayOutputStream masked = new ByteArrayOutputStream();
    int position = 0;
    while (position < text.length() && masked.size() <= wantedBytes) {
      if (sensitive.get(position)) {
        masked.writeBytes(QUOTED_MASK);
        position = sensitive.nextClearBit(position);
      } else {
        int next = sensitive.nextSetBit(position);
        int end = next < 0 ? text.length() : next;
        masked.writeBytes(text.substring(position, end).getBytes(UTF_8));
        position = end;
      }
    }
    return UnsafeByteOperations.unsafeWrap(masked.toByteArray());
  }
}
