package io.kvorum.cli.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.EncoderBase;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;

/// Encodes log events as one JSON object per line: `level`, `ts`, `logger` (third-party loggers
/// only), `caller`, `msg`, the fields in insertion order, and `stacktrace`.
final class JsonLogEncoder extends EncoderBase<ILoggingEvent> {
  private static final byte[] EMPTY = {};

  private final JsonFactory json = new JsonFactory();

  @Override
  public byte[] encode(ILoggingEvent event) {
    LogLine line = LogLine.of(event);
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(256);
    try (JsonGenerator out = json.createGenerator(bytes)) {
      out.writeStartObject();
      out.writeStringField("level", line.level());
      out.writeStringField("ts", line.time());
      if (line.logger().isPresent()) {
        out.writeStringField("logger", line.logger().get());
      }
      out.writeStringField("caller", line.caller());
      out.writeStringField("msg", line.message());
      writeFields(out, line);
      out.writeEndObject();
      out.writeRaw('\n');
    } catch (IOException e) {
      throw new UncheckedIOException("failed to encode log event", e);
    }
    return bytes.toByteArray();
  }

  static void writeFields(JsonGenerator out, LogLine line) throws IOException {
    for (LogLine.Field field : line.fields()) {
      out.writeFieldName(field.key());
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
