package io.kvorum.cli.ctl;

import static io.kvorum.cli.command.Rpcs.await;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.client.core.KvClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "compaction", description = "Discard the history before a revision.")
final class CompactionCommand implements Runnable {
  private final CommandContext context;

  @Parameters private long revision;

  @Option(names = "--physical", description = "Wait until the data is removed from disk.")
  private boolean physical;

  CompactionCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    KvClient kv = context.client().kv();
    await(physical ? kv.compactPhysically(revision) : kv.compact(revision));
    context.println("compacted revision " + revision);
  }
}
