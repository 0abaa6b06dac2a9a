package io.kvorum.cli.ctl;

import static io.kvorum.cli.command.Rpcs.await;
import static java.util.stream.Collectors.joining;

import io.grpc.Status;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.Rpcs;
import io.kvorum.cli.output.CommandReport;
import io.kvorum.cli.output.CommandReport.EndpointHashReport;
import io.kvorum.cli.output.CommandReport.EndpointHealth;
import io.kvorum.cli.output.CommandReport.EndpointHealthReport;
import io.kvorum.cli.output.CommandReport.EndpointResponse;
import io.kvorum.cli.output.CommandReport.EndpointStatusReport;
import io.kvorum.client.core.MaintenanceClient;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.proto.etcd.HashKVResponse;
import io.kvorum.server.config.GoDuration;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(name = "endpoint", description = "Inspect individual members.")
record EndpointCommand(CommandContext context) {
  @Command(description = "Check whether members can serve requests.")
  void health(@Mixin ClusterOption cluster) {
    List<CompletableFuture<EndpointHealth>> checks = new ArrayList<>();
    for (String endpoint : cluster.endpoints(context)) {
      RpcClient client = context.client(endpoint);
      checks.add(CompletableFuture.supplyAsync(() -> check(endpoint, client), client.executor()));
    }
    List<EndpointHealth> results = checks.stream().map(Rpcs::await).toList();
    context.printer().print(new EndpointHealthReport(results));
    if (!results.stream().allMatch(EndpointHealth::isHealthy)) {
      throw new CommandException("unhealthy cluster");
    }
  }

  /// Performs a linearizable read, then checks for alarms. "Permission denied" counts as healthy,
  /// because a member authorizes the read only after it has reached a quorum.
  private static EndpointHealth check(String endpoint, RpcClient client) {
    long startNanos = System.nanoTime();
    String error = "";
    try {
      await(client.kv().get("health"));
    } catch (RpcException e) {
      error = e.code() == Status.Code.PERMISSION_DENIED ? "" : Rpcs.describe(e);
    }
    String took = GoDuration.format(Duration.ofNanos(System.nanoTime() - startNanos));
    return new EndpointHealth(endpoint, took, error.isEmpty() ? checkAlarms(client) : error);
  }

  private static String checkAlarms(RpcClient client) {
    try {
      String alarms =
          await(client.maintenance().alarms()).getAlarmsList().stream()
              .map(alarm -> alarm.getAlarm() + " ")
              .collect(joining());
      return alarms.isEmpty() ? "" : "Active Alarm(s): " + alarms;
    } catch (RpcException _) {
      return "Unable to fetch the alarm list";
    }
  }

  @Command(description = "Show each member's version, size and Raft status.")
  void status(@Mixin ClusterOption cluster) {
    report(cluster, (_, member) -> member.status(), EndpointStatusReport::new);
  }

  @Command(name = "hashkv", description = "Show a hash of each member's key-value history.")
  void hashKv(
      @Mixin ClusterOption cluster,
      @Option(names = "--rev", paramLabel = "<revision>", description = "Hash up to this revision.")
          long revision) {
    report(
        cluster, (endpoint, member) -> hash(endpoint, member, revision), EndpointHashReport::new);
  }

  /// A hash takes longer the larger the store is, so the default timeout applies only to a first
  /// call, which shows that the member is up.
  private CompletableFuture<HashKVResponse> hash(
      String endpoint, MaintenanceClient member, long revision) {
    if (context.explicitTimeout().isPresent()) {
      return member.hashKv(revision);
    }
    var _ = await(member.status());
    return context.clientWithoutTimeout(endpoint).maintenance().hashKv(revision);
  }

  private <T> void report(
      ClusterOption cluster,
      BiFunction<String, MaintenanceClient, CompletableFuture<T>> request,
      Function<List<EndpointResponse<T>>, CommandReport> toReport) {
    List<EndpointResponse<T>> responses = new ArrayList<>();
    List<String> failed =
        cluster.forEachEndpoint(
            context,
            (endpoint, member) ->
                responses.add(
                    new EndpointResponse<>(endpoint, await(request.apply(endpoint, member)))));
    context.printer().print(toReport.apply(responses));
    ClusterOption.requireNoFailures(failed);
  }
}
