package io.kvorum.cli.admin;

import java.io.StringWriter;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.PrettyPrinter;
import tools.jackson.core.TokenStreamContext;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.DefaultIndenter;
import tools.jackson.core.util.DefaultPrettyPrinter;
import tools.jackson.core.util.Separators;

/// Indents one-line JSON before comparing it, so that the diff shows only the members that changed.
final class JsonDiff {
  /// Indentation can make deeply nested JSON a thousand times larger.
  private static final int MAX_INDENTED_CHARS = 8 << 20;

  private static final JsonFactory JSON =
      JsonFactory.builder().disable(TokenStreamFactory.Feature.CANONICALIZE_PROPERTY_NAMES).build();

  private static final DefaultIndenter INDENTER = new DefaultIndenter("  ", "\n");
  private static final DefaultPrettyPrinter LAYOUT =
      new DefaultPrettyPrinter(
              Separators.createDefaultInstance()
                  .withObjectNameValueSpacing(Separators.Spacing.AFTER)
                  .withObjectEmptySeparator("")
                  .withArrayEmptySeparator(""))
          .withObjectIndenter(INDENTER)
          .withArrayIndenter(INDENTER);

  private static final class Indenting extends ObjectWriteContext.Base {
    @Override
    public PrettyPrinter getPrettyPrinter() {
      return LAYOUT.createInstance();
    }
  }

  private JsonDiff() {}

  /// Returns the hunks of a [UnifiedDiff]. The texts are compared as they are unless each is empty
  /// or a JSON object or array, and one of them is a single line.
  ///
  /// @param isKubernetes whether to fold `metadata.managedFields`, as the server does for protobuf
  static List<String> hunks(String from, String to, boolean isKubernetes) {
    if (isOneLine(from) || isOneLine(to)) {
      Optional<String> before = indent(from, isKubernetes);
      Optional<String> after = indent(to, isKubernetes);
      if (before.isPresent() && after.isPresent()) {
        return UnifiedDiff.hunks(before.get(), after.get());
      }
    }
    return UnifiedDiff.hunks(from, to);
  }

  private static boolean isOneLine(String text) {
    return !text.isEmpty() && !text.strip().contains("\n");
  }

  private static Optional<String> indent(String text, boolean isKubernetes) {
    if (text.isEmpty()) {
      return Optional.of(text);
    }
    StringWriter indented = new StringWriter();
    try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), text);
        JsonGenerator generator = JSON.createGenerator(new Indenting(), indented)) {
      JsonToken first = parser.nextToken();
      if (first == null || !first.isStructStart()) {
        return Optional.empty();
      }
      generator.copyCurrentEvent(parser);
      while (!parser.streamReadContext().inRoot()) {
        if (indented.getBuffer().length() > MAX_INDENTED_CHARS) {
          return Optional.empty();
        }
        copyNextToken(parser, generator, isKubernetes);
      }
      generator.flush();
      return parser.nextToken() == null ? Optional.of(indented.toString()) : Optional.empty();
    } catch (JacksonException _) {
      return Optional.empty();
    }
  }

  private static void copyNextToken(
      JsonParser parser, JsonGenerator generator, boolean isKubernetes) {
    JsonToken token = parser.nextToken();
    if (token.isNumeric()) {
      generator.writeNumber(parser.getString()); // Converting it could round a difference away.
    } else if (isKubernetes && token == JsonToken.START_ARRAY && isManagedFields(parser)) {
      generator.writeString("<managed by " + String.join(", ", readManagers(parser)) + ">");
    } else {
      generator.copyCurrentEvent(parser);
    }
  }

  private static boolean isManagedFields(JsonParser parser) {
    TokenStreamContext array = parser.streamReadContext();
    return array.getNestingDepth() == 3
        && "managedFields".equals(array.getParent().currentName())
        && "metadata".equals(array.getParent().getParent().currentName());
  }

  /// Consumes the current array.
  private static SortedSet<String> readManagers(JsonParser parser) {
    SortedSet<String> managers = new TreeSet<>();
    int depth = parser.streamReadContext().getNestingDepth();
    while (parser.streamReadContext().getNestingDepth() >= depth) {
      if (parser.nextToken() == JsonToken.VALUE_STRING && "manager".equals(parser.currentName())) {
        managers.add(parser.getString());
      }
    }
    return managers;
  }
}
