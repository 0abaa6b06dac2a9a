package io.kvorum.cli.ctl;

import static io.kvorum.cli.command.Rpcs.await;
import static io.kvorum.cli.output.Formatting.leaseId;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.ExitCode;
import io.kvorum.cli.ctl.HexIds.LeaseIdConverter;
import io.kvorum.cli.output.OutputFormat;
import io.kvorum.client.core.LeaseClient;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "lease", description = "Manage leases.")
record LeaseCommand(CommandContext context) {
  @Command(description = "Grant a lease.")
  void grant(@Parameters(paramLabel = "<ttl>", description = "In seconds.") long ttlSeconds) {
    context.print(context.client().lease().grant(Duration.ofSeconds(ttlSeconds)));
  }

  @Command(description = "Revoke a lease and delete its keys.")
  void revoke(@Parameters(paramLabel = "<id>", converter = LeaseIdConverter.class) long id) {
    context.print(context.client().lease().revoke(id), "lease " + leaseId(id) + " revoked");
  }

  @Command(
      name = "timetolive",
      description = "Show a lease's remaining TTL.",
      exitCodeOnExecutionException = ExitCode.BAD_CONNECTION)
  void timeToLive(
      @Parameters(paramLabel = "<id>", converter = LeaseIdConverter.class) long id,
      @Option(names = "--keys", description = "Also list the attached keys.") boolean keys) {
    LeaseClient leases = context.clientWithoutTimeout().lease();
    if (keys) {
      context.printer().printWithKeys(await(leases.timeToLiveWithKeys(id)));
    } else {
      context.print(leases.timeToLive(id));
    }
  }

  @Command(description = "List all leases.", exitCodeOnExecutionException = ExitCode.BAD_CONNECTION)
  void list() {
    context.print(context.clientWithoutTimeout().lease().list());
  }

  @Command(
      name = "keep-alive",
      description = "Renew a lease until interrupted.",
      exitCodeOnExecutionException = ExitCode.BAD_CONNECTION)
  void keepAlive(
      @Parameters(paramLabel = "<id>", converter = LeaseIdConverter.class) long id,
      @Option(names = "--once", description = "Renew the lease once and exit.") boolean once)
      throws InterruptedException {
    LeaseClient leases = context.clientWithoutTimeout().lease();
    LeaseKeepAliveResponse renewal = await(leases.renew(id));
    if (once) {
      if (renewal.getTTL() <= 0) {
        throw new CommandException(
            ExitCode.BAD_CONNECTION, "etcdserver: requested lease not found");
      }
      context.printer().print(renewal);
      return;
    }
    LeaseKeepAliveResponse expired = LeaseKeepAliveResponse.getDefaultInstance();
    while (renewal.getTTL() > 0) {
      context.printer().print(renewal);
      context.host().out().flush();
      Thread.sleep(Duration.ofSeconds(renewal.getTTL()).dividedBy(3));
      renewal =
          await(leases.renew(id).completeOnTimeout(expired, renewal.getTTL(), TimeUnit.SECONDS));
    }
    if (context.format() == OutputFormat.SIMPLE) {
      context.println("lease " + leaseId(id) + " expired or revoked.");
    }
  }
}
