package io.kvorum.cli.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.EncoderBase;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

/// Encodes log events as human-readable, tab-separated lines: time, level, caller, message, and any
/// fields as JSON.
final class ConsoleLogEncoder extends EncoderBase<ILoggingEvent> {
  private static final byte[] EMPTY = {};

  private final JsonFactory json = new JsonFactory();

  @Override
  public byte[] encode(ILoggingEvent event) {
    LogLine line = LogLine.of(event);
    StringBuilder text = new StringBuilder(160);
    text.append(line.time()).append('\t').append(line.level()).append('\t');
    text.append(line.caller()).append('\t').append(line.message());
    if (!line.fields().isEmpty()) {
      text.append('\t').append(fields(line));
    }
    return text.append('\n').toString().getBytes(StandardCharsets.UTF_8);
  }

  private String fields(LogLine line) {
    StringWriter text = new StringWriter();
    try (JsonGenerator out = json.createGenerator(ObjectWriteContext.empty(), text)) {
      out.writeStartObject();
      JsonLogEncoder.writeFields(out, line);
      out.writeEndObject();
    }
    return text.toString();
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
