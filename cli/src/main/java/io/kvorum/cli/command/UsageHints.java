package io.kvorum.cli.command;

import java.util.Map;

/// A command with advice for mistakes that are not misspellings, such as another command's option.
public interface UsageHints {
  /// Returns the advice, by the name of the unknown option or subcommand.
  Map<String, String> hints();
}
