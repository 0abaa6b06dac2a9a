package io.kvorum.cli.admin;

import com.google.protobuf.ByteString;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.KeyRangeOptions;
import io.kvorum.cli.command.RevisionArgument;
import io.kvorum.cli.command.SurrogateEscape;
import io.kvorum.client.core.RequestRange;
import io.kvorum.proto.admin.KeySelector;
import io.kvorum.proto.admin.KeySpan;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/// The arguments with which `get` selects keys, for commands in which they are optional: a key,
/// followed by a range end, or with `--prefix` or `--from-key`.
final class KeyArguments {
  @Parameters(arity = "0..1", paramLabel = "<key>", description = "Select this key.")
  private @Nullable ByteString key;

  @Parameters(
      arity = "0..1",
      paramLabel = "<range_end>",
      description = "Select all keys from <key> up to, but not including, this one.")
  private @Nullable ByteString end;

  @Mixin private KeyRangeOptions options = new KeyRangeOptions();

  private final String revisionOption;

  /// @param revisionOption the option with which the command takes a revision
  KeyArguments(String revisionOption) {
    this.revisionOption = revisionOption;
  }

  /// Returns the selected range, or nothing if no key was given.
  ///
  /// @throws CommandException if the arguments conflict
  Optional<RequestRange> range() {
    // An unset shell variable must not turn `--prefix $DIRECTORY` into all keys.
    if (key == null && (options.isPrefix() || options.isFromKey())) {
      throw CommandException.badArguments(
          "--prefix and --from-key require a key; --prefix '' selects all keys");
    }
    // Digits sort after the slash, so `/app/color 3` would select most of the store.
    if (key != null && end != null && resemblesRevision(end) && !resemblesRevision(key)) {
      throw CommandException.badArguments(
          "a second argument ends a range of keys, but '%s' looks like a revision or a time; to select a revision, use %s"
              .formatted(Escaping.key(end), revisionOption));
    }
    return Optional.ofNullable(key).map(start -> options.toRange(start, end));
  }

  private static boolean resemblesRevision(ByteString argument) {
    String text = argument.toStringUtf8();
    try {
      var _ = RevisionArgument.parse(text);
      return true;
    } catch (TypeConversionException _) {
      return RevisionSpan.resemblesList(text);
    }
  }

  boolean hasRangeEnd() {
    return range().isPresent() && end != null;
  }

  Optional<KeySpan> span() {
    return range().map(it -> KeySpan.newBuilder().setKey(it.key()).setRangeEnd(it.end()).build());
  }

  /// Returns the key if it is the only one selected.
  Optional<ByteString> singleKey() {
    return range().filter(it -> it.end().isEmpty()).map(RequestRange::key);
  }

  boolean selectsAll() {
    return range().filter(RequestRange.all()::equals).isPresent();
  }

  /// Uses the most specific field of the selector, because that is what the audit log shows.
  void addTo(KeySelector.Builder selector) {
    if (singleKey().isPresent()) {
      selector.addKeys(singleKey().get());
    } else if (key != null && options.isPrefix()) {
      selector.addPrefixes(key);
    } else {
      span().ifPresent(selector::addSpans);
    }
  }

  /// Describes the keys for use in a sentence.
  Optional<String> describe() {
    return Optional.ofNullable(key).map(Escaping::key).map(this::describeRangeFrom);
  }

  private String describeRangeFrom(String start) {
    if (end != null) {
      return "the keys from " + start + " to just before " + Escaping.key(end);
    }
    return options.isFromKey() ? "the keys from " + start + " onward" : start;
  }

  /// Returns arguments that select the same keys. They must end the command line, because they
  /// include `--` if a key looks like an option.
  List<String> arguments() {
    List<String> keys =
        Stream.of(key, end).filter(Objects::nonNull).map(SurrogateEscape::decode).toList();
    List<String> words = new ArrayList<>();
    if (options.isPrefix()) {
      words.add("--prefix");
    }
    if (options.isFromKey()) {
      words.add("--from-key");
    }
    if (keys.stream().anyMatch(it -> it.startsWith("-"))) {
      words.add("--");
    }
    words.addAll(keys);
    return words;
  }
}
