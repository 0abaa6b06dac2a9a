package io.kvorum.cli.config;

import io.kvorum.client.core.Utf8;
import io.kvorum.server.config.Setting;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Parse;
import org.snakeyaml.engine.v2.events.AliasEvent;
import org.snakeyaml.engine.v2.events.Event;
import org.snakeyaml.engine.v2.events.NodeEvent;
import org.snakeyaml.engine.v2.events.ScalarEvent;
import org.snakeyaml.engine.v2.events.SequenceStartEvent;
import org.snakeyaml.engine.v2.exceptions.ReaderException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/// Builds a tree from YAML in the dialect of etcd's parser, which is close to YAML 1.1: `yes` and
/// `off` are booleans, `010` is octal, the last of two equal keys wins, and a merge key (`<<`)
/// overrides the keys before it.
final class YamlReader {
  private static final int MAX_DEPTH = 100;

  /// Bounds the memory that merge keys can multiply a small file into.
  private static final int MAX_MERGED_KEYS = 100_000;

  private static final String TAG_PREFIX = "tag:yaml.org,2002:";
  private static final Set<String> RESOLVED_TAGS =
      Set.of(TAG_PREFIX + "bool", TAG_PREFIX + "int", TAG_PREFIX + "float", TAG_PREFIX + "null");

  /// A YAML node. An alias is the same object as its anchor.
  sealed interface Node {}

  /// @param entries sorted by key, which is the order in which etcd applies them
  /// @param replaced the entries that were written, but that an equal key or a merge has overridden
  record Mapping(NavigableMap<String, Node> entries, List<Map.Entry<String, Node>> replaced)
      implements Node {}

  record Sequence(List<Node> items) implements Node {}

  /// @param isPlain whether the text determines the type, as opposed to quotes or a tag
  record Scalar(String text, boolean isPlain) implements Node {
    private static final int MAX_NUMBER_LENGTH = 100;
    private static final Pattern FLOAT =
        Pattern.compile("[-+]?(\\.[0-9]+|[0-9]+(\\.[0-9]*)?)([eE][-+]?[0-9]+)?");

    boolean isNull() {
      return isPlain && text.matches("|~|null|Null|NULL");
    }

    Optional<Boolean> asBoolean() {
      if (isPlain && text.matches("y|Y|yes|Yes|YES|true|True|TRUE|on|On|ON")) {
        return Optional.of(true);
      }
      return isPlain && text.matches("n|N|no|No|NO|false|False|FALSE|off|Off|OFF")
          ? Optional.of(false)
          : Optional.empty();
    }

    /// Returns the value if it is a whole number, in integer or floating-point notation.
    Optional<BigInteger> asInteger() {
      if (!isPlain || text.length() > MAX_NUMBER_LENGTH) {
        return Optional.empty();
      }
      String number = text.replace("_", "");
      return Setting.Syntax.parseGoInteger(number).or(() -> parseWholeFloat(number));
    }

    private static Optional<BigInteger> parseWholeFloat(String number) {
      if (!FLOAT.matcher(number).matches()) {
        return Optional.empty();
      }
      double value = Double.parseDouble(number);
      return Double.isFinite(value) && value == Math.rint(value)
          ? Optional.of(BigDecimal.valueOf(value).toBigInteger())
          : Optional.empty();
    }
  }

  private final String text;
  private final Iterator<Event> events;
  private final Map<String, Node> anchors = new HashMap<>();
  private final Set<Node> aliased = Collections.newSetFromMap(new IdentityHashMap<>());
  private int mergedKeys;

  YamlReader(byte[] yaml) throws IOException {
    text = Utf8.decode(yaml);
    events = new Parse(LoadSettings.builder().build()).parseString(text).iterator();
  }

  /// Returns the root of each document.
  ///
  /// @throws YamlEngineException if one is malformed
  List<Node> readDocuments() {
    List<Node> documents = new ArrayList<>();
    try {
      while (events.hasNext()) {
        if (events.next() instanceof NodeEvent root) {
          documents.add(read(root, 0));
        }
      }
    } catch (ReaderException e) {
      long line =
          1 + text.chars().takeWhile(c -> c != e.getCodePoint()).filter(c -> c == '\n').count();
      throw new YamlEngineException(
          "line %d: the character U+%04X is not allowed".formatted(line, e.getCodePoint()), e);
    }
    return List.copyOf(documents);
  }

  /// Returns whether an alias refers to `node`.
  boolean isAliased(Node node) {
    return aliased.contains(node);
  }

  private Node read(NodeEvent event, int depth) {
    if (depth > MAX_DEPTH) {
      throw new YamlEngineException("nested more than " + MAX_DEPTH + " levels deep");
    }
    if (event instanceof AliasEvent alias) {
      Node target = anchors.get(alias.getAlias().getValue());
      if (target == null) {
        throw new YamlEngineException("unknown or recursive anchor: " + alias.getAlias());
      }
      aliased.add(target);
      return target;
    }
    event.getAnchor().ifPresent(anchor -> anchors.remove(anchor.getValue()));
    Node node =
        switch (event) {
          case ScalarEvent scalar -> toScalar(scalar);
          case SequenceStartEvent _ -> readSequence(depth);
          default -> readMapping(depth);
        };
    // If a nested node has reused the name, that later definition stays in effect.
    event.getAnchor().ifPresent(anchor -> anchors.putIfAbsent(anchor.getValue(), node));
    return node;
  }

  private static Scalar toScalar(ScalarEvent event) {
    String tag = event.getTag().orElse("");
    if (!tag.equals(TAG_PREFIX + "binary")) {
      return new Scalar(
          event.getValue(), tag.isEmpty() ? event.isPlain() : RESOLVED_TAGS.contains(tag));
    }
    try {
      byte[] bytes = Base64.getDecoder().decode(event.getValue().replaceAll("[\r\n]", ""));
      return new Scalar(new String(bytes, StandardCharsets.UTF_8), false);
    } catch (IllegalArgumentException e) {
      throw new YamlEngineException("a !!binary value is not valid base64", e);
    }
  }

  private Sequence readSequence(int depth) {
    List<Node> items = new ArrayList<>();
    while (events.next() instanceof NodeEvent item) {
      items.add(read(item, depth + 1));
    }
    return new Sequence(items);
  }

  @SuppressWarnings("ReferenceEquality") // comparing nodes would expand their aliases
  private Mapping readMapping(int depth) {
    NavigableMap<String, Node> entries = new TreeMap<>();
    // Overriding a merged entry is deliberate, so only these can count as replaced.
    List<Map.Entry<String, Node>> written = new ArrayList<>();
    while (events.next() instanceof NodeEvent keyEvent) {
      if (!(read(keyEvent, depth + 1) instanceof Scalar key)) {
        throw new YamlEngineException("a key must be a scalar");
      }
      Node value = read((NodeEvent) events.next(), depth + 1);
      if (isMergeKey(keyEvent)) {
        merge(value, entries);
      } else {
        entries.put(key.text(), value);
        written.add(Map.entry(key.text(), value));
      }
    }
    written.removeIf(it -> entries.get(it.getKey()) == it.getValue());
    return new Mapping(entries, written);
  }

  private static boolean isMergeKey(NodeEvent event) {
    return event instanceof ScalarEvent key
        && key.getValue().equals("<<")
        && key.getTag()
            .map(tag -> tag.equals("!") || tag.equals(TAG_PREFIX + "merge"))
            .orElse(key.isPlain());
  }

  /// Copies the entries of a mapping, or of a sequence of mappings in which the first one wins.
  private void merge(Node value, Map<String, Node> entries) {
    for (Node source : value instanceof Sequence(var items) ? items.reversed() : List.of(value)) {
      if (!(source instanceof Mapping mapping)) {
        throw new YamlEngineException("a merge key requires a mapping or a sequence of mappings");
      }
      mergedKeys += 1 + mapping.entries().size();
      if (mergedKeys > MAX_MERGED_KEYS) {
        throw new YamlEngineException("more than " + MAX_MERGED_KEYS + " keys are merged");
      }
      entries.putAll(mapping.entries());
    }
  }
}
