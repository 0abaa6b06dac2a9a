package io.kvorum.cli.ctl.flag;

import io.kvorum.cli.ctl.golang.Durations;
import io.kvorum.cli.ctl.golang.Numbers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/// The arguments of a command after parsing.
///
/// @param flags all flags that the command has
/// @param values the values of the flags that were given
/// @param words the arguments that are not flags
/// @param dashes how many of the words stand before `--`, if there is one
public record Given(
    List<Flag> flags, Map<String, String> values, List<String> words, OptionalInt dashes) {
  public boolean has(String flag) {
    return values.containsKey(flag);
  }

  public String text(String flag) {
    String value = values.get(flag);
    return value == null ? initial(flag) : value;
  }

  private String initial(String name) {
    for (Flag flag : flags) {
      if (flag.name().equals(name)) {
        return flag.initial();
      }
    }
    throw new IllegalArgumentException("no flag " + name);
  }

  public boolean isOn(String flag) {
    return Numbers.truth(text(flag));
  }

  public long number(String flag) {
    return Numbers.signed(text(flag), 0);
  }

  public Duration duration(String flag) {
    return Durations.parse(text(flag));
  }
}
