package io.kvorum.server.http.gateway;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.KnownLength;
import io.grpc.Status;
import io.grpc.StatusException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.Base64Variant;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.exc.StreamReadException;
import tools.jackson.core.json.JsonFactory;

/// Transcodes a request from JSON to protobuf, following the rules of protobuf's JSON parser
/// (spec/api.md §6).
///
/// It emits wire-format bytes while parsing and builds no object tree. JSON is parsed before the
/// client is authenticated, so a tree would let anyone exhaust the heap with a few MiB of empty
/// brackets.
final class RequestTranscoder {
  /// The maximum nesting depth. The deepest valid transaction needs fewer than 400 levels.
  private static final int MAX_DEPTH = 512;

  /// The maximum length of a string, such as a name or a URL. Bytes fields can be longer because
  /// they are decoded incrementally.
  private static final int MAX_STRING_CHARS = 256 << 10;

  /// Far more than any valid number needs. Longer numbers are expensive to parse.
  private static final int MAX_NUMBER_CHARS = 100;

  /// JSON number syntax, which also applies to quoted numbers. [BigDecimal] is more lenient.
  private static final Pattern NUMBER =
      Pattern.compile("-?(?:0|[1-9][0-9]*)(?:\\.[0-9]+)?(?:[eE][+-]?[0-9]+)?");

  private static final JsonFactory JSON =
      JsonFactory.builder()
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNestingDepth(MAX_DEPTH)
                  .maxStringLength(MAX_STRING_CHARS)
                  .build())
          .build();

  private static final String LETTERS_AND_DIGITS =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
  private static final Base64Variant BASE64 = base64("+/");
  private static final Base64Variant BASE64_URL = base64("-_");

  private final ByteBuffer object;
  private final JsonParser json;
  private final ProtoOutput request;
  private final int maxBytes;

  private RequestTranscoder(ByteBuffer object, JsonParser json, int maxBytes) {
    this.object = object;
    this.json = json;
    this.request = new ProtoOutput(object.limit());
    this.maxBytes = maxBytes;
  }

  /// Returns a variant that accepts both padded and unpadded input.
  private static Base64Variant base64(String lastTwoChars) {
    return new Base64Variant(
            "Base64", LETTERS_AND_DIGITS + lastTwoChars, true, '=', Integer.MAX_VALUE)
        .withPaddingAllowed();
  }

  /// Returns the encoded request.
  ///
  /// @param object a JSON object
  /// @param maxBytes the maximum size of the encoded request
  /// @throws StatusException if the JSON is malformed, does not match the request type, or is too
  ///   large
  static ByteArrayInputStream transcode(ByteBuffer object, Descriptor type, int maxBytes)
      throws StatusException {
    try (JsonParser json =
        JSON.createParser(
            ObjectReadContext.empty(), UnsafeByteOperations.unsafeWrap(object).newInput())) {
      RequestTranscoder transcoder = new RequestTranscoder(object, json, maxBytes);
      json.nextToken();
      transcoder.readMessage(type);
      return transcoder.request.encoded();
    } catch (JacksonIOException e) { // the only possible failure for in-memory input
      throw GatewayErrors.malformed("JSON input is not valid UTF-8");
    } catch (JacksonException e) {
      throw GatewayErrors.malformed(e.getOriginalMessage());
    }
  }

  /// Reads the object at the current token, ignoring unknown fields.
  private void readMessage(Descriptor type) throws StatusException {
    expect(JsonToken.START_OBJECT, type.getName());
    long seenFields = 0; // one bit per field
    while (json.nextToken() != JsonToken.END_OBJECT) {
      String name = json.currentName();
      FieldDescriptor field = findField(type, name);
      if (json.nextToken() == JsonToken.VALUE_NULL || field == null) {
        json.skipChildren();
        continue;
      }
      long bit = 1L << firstFieldOfOneof(field).getIndex();
      if ((seenFields & bit) != 0) {
        throw GatewayErrors.malformed(
            name + " is a duplicate or conflicts with another oneof field");
      }
      seenFields |= bit;
      if (field.isRepeated()) {
        expect(JsonToken.START_ARRAY, name);
        while (json.nextToken() != JsonToken.END_ARRAY) {
          readValue(field);
        }
      } else {
        readValue(field);
      }
    }
  }

  private void expect(JsonToken token, String name) throws StatusException {
    if (json.currentToken() != token) {
      throw invalidValue(name);
    }
  }

  private static StatusException invalidValue(String name) {
    return GatewayErrors.malformed("invalid value for " + name);
  }

  /// Finds a field by its proto name or its lowerCamelCase JSON name.
  private static @Nullable FieldDescriptor findField(Descriptor type, String name) {
    FieldDescriptor exact = type.findFieldByName(name);
    if (exact != null) {
      return exact;
    }
    for (FieldDescriptor field : type.getFields()) {
      if (field.getJsonName().equals(name)) {
        return field;
      }
    }
    return null;
  }

  /// Returns the first field of the enclosing oneof, or the field itself if it is not in one.
  private static FieldDescriptor firstFieldOfOneof(FieldDescriptor field) {
    OneofDescriptor oneof = field.getContainingOneof();
    return oneof == null ? field : oneof.getField(0);
  }

  private void readValue(FieldDescriptor field) throws StatusException {
    int number = field.getNumber();
    switch (field.getType()) {
      case MESSAGE -> {
        int begin = request.begin(number);
        readMessage(field.getMessageType());
        request.end(begin);
      }
      case STRING -> {
        expect(JsonToken.VALUE_STRING, field.getName());
        int begin = request.begin(number);
        request.writeBytes(json.getString().getBytes(StandardCharsets.UTF_8));
        request.end(begin);
      }
      case BYTES -> {
        expect(JsonToken.VALUE_STRING, field.getName());
        int begin = request.begin(number);
        readBase64(field);
        request.end(begin);
      }
      case BOOL -> {
        if (!json.currentToken().isBoolean()) {
          throw invalidValue(field.getName());
        }
        request.writeVarintField(number, json.getBooleanValue() ? 1 : 0);
      }
      case INT32 -> request.writeVarintField(number, readInteger(field, -0x1p31, 0x1p31));
      case INT64 -> request.writeVarintField(number, readInteger(field, -0x1p63, 0x1p63));
      case UINT32 -> request.writeVarintField(number, readInteger(field, 0, 0x1p32));
      case UINT64 -> request.writeVarintField(number, readInteger(field, 0, 0x1p64));
      case ENUM -> readEnum(field);
      case DOUBLE, FLOAT, FIXED32, FIXED64, GROUP, SFIXED32, SFIXED64, SINT32, SINT64 ->
          throw new IllegalArgumentException("unsupported field type in request: " + field);
    }
    if (request.size() > maxBytes) {
      throw Status.RESOURCE_EXHAUSTED
          .withDescription("gRPC message exceeds maximum size %d".formatted(maxBytes))
          .asException();
    }
  }

  /// Decodes standard or URL-safe Base64. The input is scanned first, because Jackson needs to know
  /// the variant and would ignore whitespace.
  private void readBase64(FieldDescriptor field) throws StatusException {
    Base64Variant variant = BASE64;
    int offset = (int) json.currentTokenLocation().getByteOffset() + 1; // skip the opening quote
    for (byte next = object.get(offset); next != '"'; next = object.get(++offset)) {
      if (next <= ' ') {
        throw invalidValue(field.getName());
      }
      if (next == '-' || next == '_') {
        variant = BASE64_URL;
      }
    }
    try {
      json.readBinaryValue(variant, request);
    } catch (StreamReadException | IllegalArgumentException e) {
      throw invalidValue(field.getName());
    }
  }

  /// Writes an enum given by name or number. An unknown name is treated as unset.
  private void readEnum(FieldDescriptor field) throws StatusException {
    if (json.currentToken() != JsonToken.VALUE_STRING) {
      request.writeVarintField(field.getNumber(), readInteger(field, -0x1p31, 0x1p31));
      return;
    }
    EnumValueDescriptor enumValue = field.getEnumType().findValueByName(json.getString());
    if (enumValue != null) {
      request.writeVarintField(field.getNumber(), enumValue.getNumber());
    }
  }

  /// Reads an integer in `[min, end)`. It can be quoted, because JavaScript numbers have only 53
  /// bits of precision, and can be written as 1.0 or 1e3.
  private long readInteger(FieldDescriptor field, double min, double end) throws StatusException {
    if (!json.currentToken().isNumeric()) {
      expect(JsonToken.VALUE_STRING, field.getName());
    }
    String text = json.getString();
    if (text.length() > MAX_NUMBER_CHARS || !NUMBER.matcher(text).matches()) {
      throw invalidValue(field.getName());
    }
    BigDecimal value;
    try {
      value = new BigDecimal(text).stripTrailingZeros();
    } catch (NumberFormatException | ArithmeticException e) { // the exponent can overflow
      throw invalidValue(field.getName());
    }
    if (value.scale() > 0
        || value.compareTo(new BigDecimal(min)) < 0
        || value.compareTo(new BigDecimal(end)) >= 0) {
      throw invalidValue(field.getName());
    }
    return value.toBigInteger().longValue(); // signed and unsigned values have the same bits
  }

  /// The protobuf message being written.
  ///
  /// A length prefix is not known until its contents have been written, so [#begin] reserves space
  /// for the longest one and [#end] backfills it. Protobuf allows varints to be longer than
  /// necessary.
  private static final class ProtoOutput extends ByteArrayOutputStream {
    private static final int VARINT = 0;
    private static final int LENGTH_DELIMITED = 2;
    private static final int LENGTH_PREFIX_BYTES = 5;

    ProtoOutput(int expectedBytes) {
      super(expectedBytes);
    }

    /// Writes a varint field: an integer, boolean or enum.
    void writeVarintField(int field, long value) {
      writeVarint(((long) field << 3) | VARINT);
      writeVarint(value);
    }

    /// Starts a length-delimited field. Subsequent writes form its contents.
    ///
    /// @return the start offset, to be passed to [#end]
    int begin(int field) {
      writeVarint(((long) field << 3) | LENGTH_DELIMITED);
      writeBytes(new byte[LENGTH_PREFIX_BYTES]);
      return size();
    }

    void end(int begin) {
      int remaining = size() - begin;
      for (int i = begin - LENGTH_PREFIX_BYTES; i < begin; i++) {
        buf[i] = (byte) ((remaining & 0x7f) | (i < begin - 1 ? 0x80 : 0));
        remaining >>>= 7;
      }
    }

    private void writeVarint(long value) {
      long remaining = value;
      while ((remaining & ~0x7fL) != 0) {
        write((int) remaining | 0x80);
        remaining >>>= 7;
      }
      write((int) remaining);
    }

    ByteArrayInputStream encoded() {
      return new KnownLengthStream(buf, size());
    }
  }

  /// Exposes its length so that an oversized message is rejected without being copied.
  private static final class KnownLengthStream extends ByteArrayInputStream implements KnownLength {
    KnownLengthStream(byte[] bytes, int length) {
      super(bytes, 0, length);
    }
  }
}
