package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.cli.ctl.flag.Given;
import io.kvorum.cli.ctl.golang.Quoted;
import io.kvorum.client.Delete;
import java.util.List;

/// `del`: deletes a key or a range.
final class DelCommand {
  static final List<Flag> FLAGS =
      List.of(
          Flag.toggle("prefix", "all keys that begin with <key>"),
          Flag.toggle("from-key", "all keys from <key> on"),
          Flag.toggle("range", "delete a range without a pause to interrupt it"),
          Flag.toggle("prev-kv", "show the deleted pairs"));

  /// How long the command waits before it deletes a range, so that the user can interrupt it.
  private static final long SECOND_THOUGHT_MILLIS = 2000;

  private DelCommand() {}

  static Command command() {
    return new Command(
        "del", "<key> [range_end]", "Deletes a key or a range of keys.", FLAGS, DelCommand::run);
  }

  private static void run(Invocation call) throws InterruptedException {
    Delete delete = request(call.given(), call.streams());
    var response = Invocation.await(call.client().kv().delete(delete));
    call.form().delete(response);
  }

  static Delete request(Given given, Streams streams) throws InterruptedException {
    List<String> words = given.words();
    if (words.isEmpty() || words.size() > 2) {
      throw Failure.badArguments(
          "del command needs one argument as key and an optional argument as range_end");
    }
    KeyRanges.refuseTwoKinds(given);
    Delete delete = Delete.of(KeyRanges.of(given));
    if (words.size() == 2 && !given.isOn("range")) {
      streams
          .errors()
          .append("Warning: Keys between ")
          .append(Quoted.quote(words.get(0)))
          .append(" and ")
          .append(Quoted.quote(words.get(1)))
          .append(" will be deleted. Please interrupt the command within next 2 seconds to cancel.")
          .append(" You can provide `--range` flag to avoid the delay.\n")
          .flush();
      Thread.sleep(SECOND_THOUGHT_MILLIS);
    }
    return given.isOn("prev-kv") ? delete.withPrevious() : delete;
  }
}
