package io.kvorum.raft.scenario;

import com.google.protobuf.ByteString;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.membership.MemberId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// A parsed scenario line: positional words and `key=value` arguments.
final class ScenarioLine {
  private final List<String> positional = new ArrayList<>();
  private final Map<String, String> named = new LinkedHashMap<>();
  private final String text;

  private ScenarioLine(String text) {
    this.text = text;
  }

  static ScenarioLine of(String line) {
    ScenarioLine scenarioLine = new ScenarioLine(line);
    for (String word : line.strip().split("\\s+", -1)) {
      int equals = word.indexOf('=');
      if (equals > 0) {
        scenarioLine.named.put(word.substring(0, equals), word.substring(equals + 1));
      } else {
        scenarioLine.positional.add(word);
      }
    }
    return scenarioLine;
  }

  int size() {
    return positional.size();
  }

  String at(int position) {
    if (position >= positional.size()) {
      throw new IllegalArgumentException("word " + position + " is missing in: " + text);
    }
    return positional.get(position);
  }

  boolean has(String word) {
    return positional.contains(word);
  }

  MemberId member(int position) {
    return member(at(position));
  }

  long number(int position) {
    return Long.parseLong(at(position));
  }

  /// The word at `position` as `from>to`.
  Link link(int position) {
    String[] ends = at(position).split(">", -1);
    return new Link(member(ends[0]), member(ends[1]));
  }

  Optional<String> named(String key) {
    return Optional.ofNullable(named.get(key));
  }

  long named(String key, long defaultValue) {
    return named(key).map(Long::parseLong).orElse(defaultValue);
  }

  boolean isEnabled(String key, boolean defaultValue) {
    return named(key).map(word -> word.equals("on") || word.equals("yes")).orElse(defaultValue);
  }

  Map<String, String> named() {
    return named;
  }

  /// The rest of the line from the word at `position` on, as it was written.
  ScenarioLine from(int position) {
    return of(text.strip().split("\\s+", position + 1)[position]);
  }

  /// The text from the word at `position` on; empty if the line ends before.
  String textFrom(int position) {
    String[] words = text.strip().split("\\s+", position + 1);
    return words.length > position ? words[position] : "";
  }

  /// The entries that follow `=`.
  List<EntryId> entriesFrom(int position) {
    return positional.subList(position, positional.size()).stream()
        .filter(word -> word.contains("/"))
        .map(ScenarioLine::entry)
        .toList();
  }

  /// The entries that follow `=`. The payload is either a membership change, as in
  /// `3/4:+v4_explicit`, or the entry's ID.
  List<Entry> logFrom(int position) {
    return positional.subList(position, positional.size()).stream()
        .filter(word -> word.contains("/"))
        .map(ScenarioLine::logEntry)
        .toList();
  }

  static Entry logEntry(String word) {
    int colon = word.indexOf(':');
    if (colon < 0) {
      return new Entry(entry(word), EntryKind.NORMAL, ByteString.copyFromUtf8("old " + word));
    }
    ByteString change = ByteString.copyFromUtf8(word.substring(colon + 1).replace('_', ' '));
    return new Entry(entry(word.substring(0, colon)), EntryKind.CONFIGURATION, change);
  }

  static MemberId member(String word) {
    return new MemberId(Long.parseLong(word));
  }

  static List<MemberId> members(String word) {
    List<MemberId> members = new ArrayList<>();
    for (String each : word.split(",", -1)) {
      members.add(member(each));
    }
    return members;
  }

  static EntryId entry(String word) {
    String[] parts = word.split("/", -1);
    return new EntryId(Long.parseLong(parts[0]), Long.parseLong(parts[1]));
  }

  @Override
  public String toString() {
    return text;
  }
}
