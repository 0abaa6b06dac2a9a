package io.kvorum.cli.ctl;

import static io.kvorum.cli.command.Rpcs.await;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.StatusResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

@Command(
    name = "leave",
    description = "Remove the member at the endpoint from its cluster and wait for it to exit.")
record LeaveCommand(CommandContext context) implements Callable<Integer> {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final Duration UNHEALTHY_TIMEOUT = Duration.ofSeconds(10);

  @Override
  public Integer call() throws InterruptedException {
    List<String> endpoints = context.endpoints();
    if (endpoints.size() != 1) {
      throw CommandException.badArguments("--endpoints must specify only the member to remove");
    }
    RpcClient client = context.client(endpoints.getFirst());
    StatusResponse status = await(client.maintenance().status());
    long id = status.getHeader().getMemberId();
    if (status.getLeader() == id) {
      transferLeadership(client, id);
    }
    remove(client, id);
    awaitExit(client);
    context.println(
        "Member %x has left cluster %x".formatted(id, status.getHeader().getClusterId()));
    return 0;
  }

  /// Avoids the election timeout that clients would otherwise see after the leader's removal.
  private static void transferLeadership(RpcClient client, long id) {
    Optional<Member> transferee =
        await(client.members().list()).getMembersList().stream()
            .filter(member -> member.getID() != id)
            .filter(member -> !member.getIsLearner() && !member.getName().isEmpty())
            .findFirst();
    try {
      transferee.ifPresent(member -> await(client.maintenance().moveLeader(member.getID())));
    } catch (RpcException _) {
      // The transferee may be down, in which case the remaining members hold an election.
    }
  }

  /// Retries while the cluster is reported as unhealthy: after a membership change, a peer is not
  /// considered healthy until it has been connected for five seconds.
  private static void remove(RpcClient client, long id) throws InterruptedException {
    long startNanos = System.nanoTime();
    while (true) {
      try {
        await(client.members().remove(id));
        return;
      } catch (RpcException e) {
        if (!"etcdserver: unhealthy cluster".equals(e.getMessage())
            || System.nanoTime() - startNanos > UNHEALTHY_TIMEOUT.toNanos()) {
          throw e;
        }
        Thread.sleep(POLL_INTERVAL);
      }
    }
  }

  /// A removed member keeps running until its peers have learned of the removal.
  private static void awaitExit(RpcClient client) throws InterruptedException {
    while (client.maintenance().status().handle((_, error) -> error == null).join()) {
      Thread.sleep(POLL_INTERVAL);
    }
  }
}
