package io.kvorum.cli.ctl;

import static io.kvorum.cli.command.Rpcs.await;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.client.core.MaintenanceClient;
import io.kvorum.server.config.GoDuration;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(name = "defrag", description = "Reclaim unused disk space, one member at a time.")
final class DefragCommand implements Runnable {
  private final CommandContext context;

  @Mixin private ClusterOption cluster = new ClusterOption();

  DefragCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    ClusterOption.requireNoFailures(cluster.forEachEndpoint(context, this::defragment));
  }

  private void defragment(String endpoint, MaintenanceClient member) {
    long startNanos = System.nanoTime();
    await(member.defragment());
    String took = GoDuration.format(Duration.ofNanos(System.nanoTime() - startNanos));
    context.println("Finished defragmenting etcd member[" + endpoint + "]. took " + took);
  }
}
