package io.kvorum.cli.ctl;

import static io.kvorum.cli.command.Rpcs.await;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.Rpcs;
import io.kvorum.client.core.MaintenanceClient;
import io.kvorum.client.core.RpcException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import picocli.CommandLine.Option;

/// The `--cluster` option for commands that contact each endpoint in turn.
final class ClusterOption {
  @Option(names = "--cluster", description = "Use the endpoints of all cluster members.")
  private boolean cluster;

  List<String> endpoints(CommandContext context) {
    if (!cluster) {
      return context.endpoints();
    }
    return await(context.client().members().list()).getMembersList().stream()
        .flatMap(member -> member.getClientURLsList().stream())
        .toList();
  }

  /// Runs `action` for every endpoint, reporting failed calls on stderr instead of stopping.
  ///
  /// @return the endpoints that failed
  List<String> forEachEndpoint(
      CommandContext context, BiConsumer<String, MaintenanceClient> action) {
    List<String> failed = new ArrayList<>();
    for (String endpoint : endpoints(context)) {
      try {
        action.accept(endpoint, context.client(endpoint).maintenance());
      } catch (RpcException e) {
        context.warn(endpoint + ": " + Rpcs.describe(e));
        failed.add(endpoint);
      }
    }
    return failed;
  }

  static void requireNoFailures(List<String> failed) {
    if (!failed.isEmpty()) {
      throw new CommandException("request failed on " + String.join(", ", failed));
    }
  }
}
