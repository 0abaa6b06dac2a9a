package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Flag;
import java.io.IOException;
import java.util.List;

/// A command of `kvorum ctl`.
///
/// @param name one word, or two if the command belongs to a family such as `lease`
/// @param operands what follows the name, as the help shows it
record Command(String name, String operands, String purpose, List<Flag> flags, Action action) {
  /// What a command does. It throws a [Failure] if it does not succeed.
  interface Action {
    void run(Invocation call) throws IOException, InterruptedException;
  }
}
