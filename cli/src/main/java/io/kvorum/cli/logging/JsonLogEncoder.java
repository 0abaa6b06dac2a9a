package io.kvorum.cli.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.EncoderBase;
import java.io.ByteArrayOutputStream;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonWriteFeature;

/// Encodes log events as one JSON object per line: `level`, `ts`, `logger` (third-party loggers
/// only), `caller`, `msg`, the fields in insertion order, and `stacktrace`.
final class JsonLogEncoder extends EncoderBase<ILoggingEvent> {
  private static final byte[] EMPTY = {};

  /// Escapes surrogates, so that a message with an unpaired one can be encoded too.
  private final JsonFactory json =
      JsonFactory.builder().disable(JsonWriteFeature.COMBINE_UNICODE_SURROGATES_IN_UTF8).build();

  @Override
  public byte[] encode(ILoggingEvent event) {
    LogLine line = LogLine.of(event);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(256);
    try (JsonGenerator out = json.createGenerator(ObjectWriteContext.empty(), bytes)) {
      out.writeStartObject();
      out.writeStringProperty("level", line.level());
      out.writeStringProperty("ts", line.time());
      if (line.logger().isPresent()) {
        out.writeStringProperty("logger", line.logger().get());
      }
      out.writeStringProperty("caller", line.caller());
      out.writeStringProperty("msg", line.message());
      writeFields(out, line);
      out.writeEndObject();
      out.writeRaw('\n');
    }
    return bytes.toByteArray();
  }

  static void writeFields(JsonGenerator out, LogLine line) {
    for (LogLine.Field field : line.fields()) {
      out.writeName(field.key());
      switch (field.value()) {
        case Boolean flag -> out.writeBoolean(flag);
        case Integer number -> out.writeNumber(number);
        case Long number -> out.writeNumber(number);
        case Double number -> out.writeNumber(number);
        case Iterable<?> values -> {
          out.writeStartArray();
          for (Object value : values) {
            out.writeString(String.valueOf(value));
          }
          out.writeEndArray();
        }
        case Object value -> out.writeString(value.toString());
      }
    }
  }

  @Override
  public byte[] headerBytes() {
    return EMPTY;
  }

  @Override
  public byte[] footerBytes() {
    return EMPTY;
  }
}
