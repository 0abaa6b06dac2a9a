package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.cli.ctl.golang.BadText;
import io.kvorum.cli.ctl.golang.Numbers;
import io.kvorum.client.Kv;
import java.util.List;

/// `compaction`: discards history.
final class CompactionCommand {
  private CompactionCommand() {}

  static Command command() {
    return new Command(
        "compaction",
        "<revision>",
        "Discards the history before a revision.",
        List.of(Flag.toggle("physical", "wait until it is deleted from the disk")),
        CompactionCommand::run);
  }

  private static void run(Invocation call) {
    if (call.given().words().size() != 1) {
      throw Failure.badArguments("compaction command needs 1 argument");
    }
    long revision;
    try {
      revision = Numbers.signed(call.given().words().get(0), 10);
    } catch (BadText e) {
      throw new Failure(Failure.FAILED, String.valueOf(e.getMessage()));
    }
    Kv kv = call.client().kv();
    var _ =
        Invocation.await(
            call.given().isOn("physical") ? kv.compactPhysically(revision) : kv.compact(revision));
    call.streams().output().append("compacted revision " + revision + "\n");
  }
}
