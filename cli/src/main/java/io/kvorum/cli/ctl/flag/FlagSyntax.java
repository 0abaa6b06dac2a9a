package io.kvorum.cli.ctl.flag;

import io.kvorum.cli.ctl.golang.BadText;
import io.kvorum.cli.ctl.golang.Quoted;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/// Separates flags from other words. Flags have the forms `--name=value`, `--name value`, `-n
/// value` and `-nvalue`. A single `-` is an ordinary word, and so is everything after `--`.
public final class FlagSyntax {
  private final List<Flag> flags;
  private final Map<String, String> values = new LinkedHashMap<>();
  private final List<String> words = new ArrayList<>();

  private FlagSyntax(List<Flag> flags) {
    this.flags = flags;
  }

  /// Parses the words that follow the name of a command.
  ///
  /// @throws BadText with a message for the user if a flag is unknown or has an invalid value
  public static Given parse(List<String> arguments, List<Flag> flags) {
    FlagSyntax line = new FlagSyntax(flags);
    OptionalInt dashes = OptionalInt.empty();
    Iterator<String> rest = arguments.iterator();
    while (rest.hasNext()) {
      String argument = rest.next();
      if (argument.equals("--")) {
        dashes = OptionalInt.of(line.words.size());
        rest.forEachRemaining(line.words::add);
      } else if (argument.startsWith("--")) {
        line.longFlag(argument, rest);
      } else if (argument.startsWith("-") && argument.length() > 1) {
        line.letters(argument.substring(1), rest);
      } else {
        line.words.add(argument);
      }
    }
    return new Given(flags, line.values, List.copyOf(line.words), dashes);
  }

  private void longFlag(String argument, Iterator<String> rest) {
    int equals = argument.indexOf('=');
    String name = argument.substring(2, equals < 0 ? argument.length() : equals);
    if (name.isEmpty() || name.startsWith("-")) {
      throw new BadText("bad flag syntax: " + argument);
    }
    Flag flag = find(flags, name);
    if (flag == null) {
      throw new BadText("unknown flag: --" + name);
    }
    if (equals >= 0) {
      set(flag, argument.substring(equals + 1));
    } else if (flag.kind() == Flag.Kind.SWITCH) {
      set(flag, "true");
    } else if (rest.hasNext()) {
      set(flag, rest.next());
    } else {
      throw new BadText("flag needs an argument: --" + name);
    }
  }

  /// Parses one or more one-letter flags. All of them except the last must be switches.
  private void letters(String letters, Iterator<String> rest) {
    for (int i = 0; i < letters.length(); i++) {
      Flag flag = find(flags, letters.charAt(i));
      String following = letters.substring(i + 1);
      if (flag == null) {
        throw new BadText(
            "unknown shorthand flag: '" + letters.charAt(i) + "' in -" + letters.substring(i));
      }
      if (following.length() > 1 && following.startsWith("=")) {
        set(flag, following.substring(1));
        return;
      }
      if (flag.kind() == Flag.Kind.SWITCH) {
        set(flag, "true");
      } else if (!following.isEmpty()) {
        set(flag, following);
        return;
      } else if (rest.hasNext()) {
        set(flag, rest.next());
      } else {
        throw new BadText(
            "flag needs an argument: '" + flag.letter() + "' in -" + letters.substring(i));
      }
    }
  }

  private void set(Flag flag, String value) {
    try {
      flag.check(value);
    } catch (BadText e) {
      String forms = (flag.letter() == 0 ? "" : "-" + flag.letter() + ", ") + "--" + flag.name();
      throw new BadText(
          "invalid argument "
              + Quoted.quote(value)
              + " for "
              + Quoted.quote(forms)
              + " flag: "
              + e.getMessage());
    }
    if (flag.kind() == Flag.Kind.LIST && values.containsKey(flag.name())) {
      values.merge(flag.name(), value, (before, more) -> before + "," + more);
    } else {
      values.put(flag.name(), value);
    }
  }

  /// The position of the first word that is neither a flag nor the value of one, or -1 if there is
  /// none. An unknown flag is assumed to take a value.
  public static int firstWord(List<String> arguments, List<Flag> flags) {
    for (int i = 0; i < arguments.size(); i++) {
      String argument = arguments.get(i);
      if (argument.equals("--")) {
        return -1;
      }
      if (!argument.startsWith("-")) {
        return i;
      }
      if (takesNextWord(argument, flags)) {
        i++;
      }
    }
    return -1;
  }

  private static @Nullable Flag find(List<Flag> flags, String name) {
    for (Flag flag : flags) {
      if (flag.name().equals(name)) {
        return flag;
      }
    }
    return null;
  }

  private static @Nullable Flag find(List<Flag> flags, char letter) {
    for (Flag flag : flags) {
      if (flag.letter() == letter) {
        return flag;
      }
    }
    return null;
  }

  private static boolean takesNextWord(String argument, List<Flag> flags) {
    if (argument.contains("=") || (!argument.startsWith("--") && argument.length() != 2)) {
      return false;
    }
    Flag flag =
        argument.startsWith("--")
            ? find(flags, argument.substring(2))
            : find(flags, argument.charAt(1));
    return flag == null || flag.kind() != Flag.Kind.SWITCH;
  }
}
