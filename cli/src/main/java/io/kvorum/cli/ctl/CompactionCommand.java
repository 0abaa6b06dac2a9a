package io.kvorum.cli.ctl;

import static io.kvorum.cli.command.Rpcs.await;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.RevisionArgument;
import io.kvorum.client.core.KvClient;
import io.kvorum.client.core.RpcClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "compaction", description = "Discard the history before a revision.")
final class CompactionCommand implements Runnable {
  private final CommandContext context;

  @Parameters(paramLabel = "<revision>", description = "A revision, time or age.")
  private RevisionArgument target = RevisionArgument.none();

  @Option(names = "--physical", description = "Wait until the data is removed from disk.")
  private boolean physical;

  CompactionCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    RpcClient client = context.client();
    long revision = target.resolve(() -> client);
    KvClient kv = client.kv();
    await(physical ? kv.compactPhysically(revision) : kv.compact(revision));
    context.println("compacted revision " + revision);
  }
}
