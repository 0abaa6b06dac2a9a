package io.kvorum.cli.ctl.flag;

import io.kvorum.cli.ctl.golang.Durations;
import io.kvorum.cli.ctl.golang.Numbers;

/// A flag of a command.
///
/// @param letter its one-letter form, or 0 if it has none
/// @param initial its value if it is not given
public record Flag(String name, char letter, Kind kind, String initial, String purpose) {
  /// The kind of value that a flag takes.
  public enum Kind {
    /// True if it is given without a value. A value must follow after `=`.
    SWITCH,
    TEXT,
    NUMBER,
    DURATION,
    /// Texts separated by commas. If the flag is given several times, its values are joined.
    LIST
  }

  public static Flag toggle(String name, String purpose) {
    return new Flag(name, (char) 0, Kind.SWITCH, "false", purpose);
  }

  public static Flag text(String name, String initial, String purpose) {
    return new Flag(name, (char) 0, Kind.TEXT, initial, purpose);
  }

  public static Flag number(String name, long initial, String purpose) {
    return new Flag(name, (char) 0, Kind.NUMBER, Long.toString(initial), purpose);
  }

  public static Flag duration(String name, String initial, String purpose) {
    return new Flag(name, (char) 0, Kind.DURATION, initial, purpose);
  }

  public Flag withLetter(char shortForm) {
    return new Flag(name, shortForm, kind, initial, purpose);
  }

  /// Throws a [BadText] if the text is not a valid value of this flag.
  public void check(String text) {
    switch (kind) {
      case SWITCH -> {
        boolean _ = Numbers.truth(text);
      }
      case NUMBER -> {
        long _ = Numbers.signed(text, 0);
      }
      case DURATION -> {
        var _ = Durations.parse(text);
      }
      case TEXT, LIST -> {}
    }
  }
}
