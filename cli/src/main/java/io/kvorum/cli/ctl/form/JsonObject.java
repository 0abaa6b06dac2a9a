package io.kvorum.cli.ctl.form;

import com.google.protobuf.ByteString;
import io.kvorum.cli.ctl.golang.Utf8;
import java.util.Base64;
import java.util.List;

/// Builds a JSON object as Go's `encoding/json` writes it: without spaces, with bytes in Base64,
/// and with 64-bit integers as numbers. The methods `some…` leave a member out if its value is
/// empty, as Go does for such fields.
final class JsonObject {
  private final StringBuilder text = new StringBuilder("{");

  /// Adds a value that already is JSON.
  JsonObject raw(String name, String json) {
    if (text.length() > 1) {
      text.append(',');
    }
    text.append('"').append(name).append("\":").append(json);
    return this;
  }

  JsonObject object(String name, JsonObject object) {
    return raw(name, object.toString());
  }

  JsonObject number(String name, long value) {
    return raw(name, Long.toString(value));
  }

  JsonObject truth(String name, boolean value) {
    return raw(name, value ? "true" : "false");
  }

  JsonObject text(String name, String value) {
    return raw(name, quote(value));
  }

  JsonObject someNumber(String name, long value) {
    return value == 0 ? this : number(name, value);
  }

  JsonObject someUnsigned(String name, long value) {
    return value == 0 ? this : raw(name, Long.toUnsignedString(value));
  }

  JsonObject someTruth(String name, boolean value) {
    return value ? truth(name, true) : this;
  }

  JsonObject someText(String name, String value) {
    return value.isEmpty() ? this : text(name, value);
  }

  JsonObject someBytes(String name, ByteString value) {
    return value.isEmpty() ? this : raw(name, base64(value));
  }

  /// Adds texts as an answer has them, with characters and not yet with bytes.
  JsonObject someTexts(String name, List<String> values) {
    return someList(name, values.stream().map(Utf8::encode).map(JsonObject::quote).toList());
  }

  /// Adds a list of values that already are JSON.
  JsonObject someList(String name, List<?> values) {
    return values.isEmpty() ? this : raw(name, list(values));
  }

  static String list(List<?> values) {
    return "[" + String.join(",", values.stream().map(Object::toString).toList()) + "]";
  }

  static String base64(ByteString value) {
    return '"' + Base64.getEncoder().encodeToString(value.toByteArray()) + '"';
  }

  /// Quotes a text. All texts of this API are ASCII or valid UTF-8.
  private static String quote(String value) {
    StringBuilder quoted = new StringBuilder(value.length() + 2).append('"');
    for (int i = 0; i < value.length(); i++) {
      char character = value.charAt(i);
      switch (character) {
        case '"', '\\' -> quoted.append('\\').append(character);
        case '\n' -> quoted.append("\\n");
        case '\r' -> quoted.append("\\r");
        case '\t' -> quoted.append("\\t");
        case '\b' -> quoted.append("\\b");
        case '\f' -> quoted.append("\\f");
        case '<', '>', '&' -> quoted.append("\\u").append(Texts.hex(character, 4, '0'));
        default -> {
          if (character < ' ') {
            quoted.append("\\u").append(Texts.hex(character, 4, '0'));
          } else {
            quoted.append(character);
          }
        }
      }
    }
    return quoted.append('"').toString();
  }

  @Override
  public String toString() {
    return text + "}";
  }
}
