package io.kvorum.cli.command;

import com.google.protobuf.ByteString;
import io.kvorum.client.core.RequestRange;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The options that widen a `<key>` argument to a range.
public final class KeyRangeOptions {
  @Option(names = "--prefix", description = "Select all keys that start with <key>.")
  private boolean prefix;

  @Option(names = "--from-key", description = "Select all keys greater than or equal to <key>.")
  private boolean fromKey;

  public boolean isPrefix() {
    return prefix;
  }

  public boolean isFromKey() {
    return fromKey;
  }

  /// Returns the range that the arguments select.
  ///
  /// @throws CommandException if the options conflict with each other or with `end`
  public RequestRange toRange(ByteString key, @Nullable ByteString end) {
    if ((prefix && fromKey) || (end != null && (prefix || fromKey))) {
      throw CommandException.badArguments(
          "<range_end>, --prefix and --from-key are mutually exclusive");
    }
    if (end != null) {
      return RequestRange.between(key, end);
    }
    if (prefix) {
      return RequestRange.prefix(key);
    }
    if (fromKey) {
      return key.isEmpty() ? RequestRange.all() : RequestRange.from(key);
    }
    return RequestRange.key(key);
  }
}
