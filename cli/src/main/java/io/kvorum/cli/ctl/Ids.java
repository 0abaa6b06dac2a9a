package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.golang.BadText;
import io.kvorum.cli.ctl.golang.Numbers;

/// Parses ids, which are hexadecimal in the words of a command.
final class Ids {
  private Ids() {}

  static long lease(String word) {
    try {
      return Numbers.signed(word, 16);
    } catch (BadText e) {
      throw Failure.badArguments("bad lease ID arg (" + e.getMessage() + "), expecting ID in Hex");
    }
  }

  static long member(String word) {
    try {
      return Numbers.unsigned(word, 16);
    } catch (BadText e) {
      throw Failure.badArguments("bad member ID arg (" + e.getMessage() + "), expecting ID in Hex");
    }
  }
}
