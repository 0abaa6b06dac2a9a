package io.kvorum.cli.ctl;

import io.kvorum.client.Client;
import io.kvorum.client.ClientException;
import io.kvorum.proto.etcd.Member;
import io.kvorum.proto.etcd.StatusResponse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// `leave`: removes the member at the endpoint from its cluster, and waits until its process has
/// ended. etcdctl has no such command.
final class LeaveCommand {
  private static final int POLL_MILLIS = 100;
  private static final int SETTLING_SECONDS = 10;

  private LeaveCommand() {}

  static Command command() {
    return new Command(
        "leave",
        "",
        "Removes the member at the endpoint from its cluster and ends its process.",
        List.of(),
        LeaveCommand::run);
  }

  private static void run(Invocation call) throws InterruptedException {
    if (!call.given().words().isEmpty()) {
      throw Failure.badArguments("leave command needs no argument");
    }
    List<String> endpoints = call.endpoints();
    if (endpoints.size() != 1) {
      throw Failure.badArguments("--endpoints must name the one member that leaves");
    }
    Client client = call.client(endpoints.get(0));
    StatusResponse status = Invocation.await(client.maintenance().status());
    long self = status.getHeader().getMemberId();
    if (status.getLeader() == self) {
      handOver(client, self);
    }
    remove(client, self);
    awaitEnd(client);
    call.streams()
        .output()
        .append("Member " + Long.toHexString(self) + " has left cluster ")
        .append(Long.toHexString(status.getHeader().getClusterId()) + "\n");
  }

  /// Makes another member the leader before this one leaves. Otherwise clients would have to wait
  /// for an election.
  private static void handOver(Client client, long self) {
    Optional<Member> next =
        Invocation.await(client.members().list()).getMembersList().stream()
            .filter(member -> member.getID() != self)
            .filter(member -> !member.getIsLearner() && !member.getName().isEmpty())
            .findFirst();
    if (next.isPresent()) {
      try {
        var _ = Invocation.await(client.maintenance().moveLeader(next.get().getID()));
      } catch (ClientException e) {
        // That member may be down. The others will then elect a leader.
      }
    }
  }

  /// Removes the member. Repeats a request that was refused because of an unhealthy cluster: after
  /// a change, members count as healthy only when they have been connected for five seconds.
  private static void remove(Client client, long self) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(SETTLING_SECONDS);
    while (true) {
      try {
        var _ = Invocation.await(client.members().remove(self));
        return;
      } catch (ClientException e) {
        boolean mayPass = "etcdserver: unhealthy cluster".equals(e.getMessage());
        if (!mayPass || System.nanoTime() > deadlineNanos) {
          throw e;
        }
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
    }
  }

  /// Waits until the member no longer answers. It runs on until the others know that it was
  /// removed.
  private static void awaitEnd(Client client) throws InterruptedException {
    try {
      while (true) {
        var _ = Invocation.await(client.maintenance().status());
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
    } catch (ClientException e) {
      // The member has ended.
    }
  }
}
