package io.kvorum.cli.admin;

import io.kvorum.admin.client.AdminClient;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.output.Formatting;
import io.kvorum.proto.admin.LeaseInfo;
import io.kvorum.proto.admin.LeasesRequest;
import io.kvorum.proto.admin.LeasesResponse;
import java.time.Duration;
import java.util.StringJoiner;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(name = "leases", description = "List leases, with their TTLs and keys.")
final class LeasesCommand implements Runnable {
  private final CommandContext context;

  @Mixin private PrefixArgument prefix = new PrefixArgument();

  @Option(names = "--limit", description = "Show this many leases, or 0 for all (default: 100).")
  private long limit = 100;

  @Option(names = "--key-limit", description = "Show this many keys per lease (default: 3).")
  private int keyLimit = 3;

  LeasesCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    LeasesRequest request =
        LeasesRequest.newBuilder()
            .setPrefix(prefix.value())
            .setLimit(limit)
            .setKeyLimit(keyLimit)
            .build();
    AdminSession session = new AdminSession(context);
    TextTable table =
        new TextTable(context::println, "LEASE", "HOLDER", ">GRANTED TTL", ">COUNT", "KEYS");
    LeasesResponse last =
        session.printStream(
            AdminClient::leases,
            request,
            response -> {
              response.getLeasesList().forEach(lease -> add(table, lease));
              table.flush();
            });
    if (last.getNextId() != 0) {
      context.warn("There are more leases. Use --limit 0 to see them all.");
    } else if (table.isEmpty() && !session.printer().isJson()) {
      context.warn("No leases.");
    }
  }

  private static void add(TextTable table, LeaseInfo lease) {
    StringJoiner keys = new StringJoiner(" ").setEmptyValue(Humanize.NONE);
    lease.getKeysList().forEach(key -> keys.add(Escaping.key(key)));
    if (lease.getKeyCount() > lease.getKeysCount()) {
      keys.add(
          "("
              + Humanize.number(lease.getKeyCount() - lease.getKeysCount())
              + " more; see --key-limit)");
    }
    if (lease.getHasOtherKeys()) {
      keys.add("(also has keys elsewhere)");
    }
    table.add(
        Formatting.leaseId(lease.getId()),
        Humanize.name(lease.getHolder()),
        Humanize.duration(Duration.ofSeconds(lease.getGrantedTtlSeconds())),
        Humanize.number(lease.getKeyCount()),
        keys);
  }
}
