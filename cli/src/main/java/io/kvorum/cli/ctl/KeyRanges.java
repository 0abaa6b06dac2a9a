package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Given;
import io.kvorum.client.KeyRange;
import java.util.List;

/// The keys that a command line selects by `<key> [range_end]`, `--prefix` and `--from-key`.
final class KeyRanges {
  private KeyRanges() {}

  static void refuseTwoKinds(Given given) {
    if (given.isOn("prefix") && given.isOn("from-key")) {
      throw Failure.badArguments(
          "`--prefix` and `--from-key` cannot be set at the same time, choose one");
    }
  }

  static KeyRange of(Given given) {
    List<String> words = given.words();
    var key = RawWords.bytes(words.get(0));
    if (words.size() > 1) {
      if (given.isOn("prefix") || given.isOn("from-key")) {
        throw Failure.badArguments(
            "too many arguments, only accept one argument when `--prefix` or `--from-key` is set");
      }
      return KeyRange.between(key, RawWords.bytes(words.get(1)));
    }
    if (given.isOn("prefix")) {
      return KeyRange.prefix(key);
    }
    if (given.isOn("from-key")) {
      return key.isEmpty() ? KeyRange.all() : KeyRange.from(key);
    }
    return KeyRange.key(key);
  }
}
