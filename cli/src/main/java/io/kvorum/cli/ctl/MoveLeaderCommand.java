package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.golang.BadText;
import io.kvorum.cli.ctl.golang.Numbers;
import io.kvorum.client.Maintenance;
import io.kvorum.proto.etcd.StatusResponse;
import java.util.List;

/// `move-leader`: finds the leader among the endpoints and asks it to hand the leadership over.
final class MoveLeaderCommand {
  private MoveLeaderCommand() {}

  static Command command() {
    return new Command(
        "move-leader",
        "<id>",
        "Makes another member the leader.",
        List.of(),
        MoveLeaderCommand::run);
  }

  private static void run(Invocation call) {
    List<String> words = call.given().words();
    if (words.size() != 1) {
      throw Failure.badArguments("move-leader command needs 1 argument");
    }
    long target;
    try {
      target = Numbers.unsigned(words.get(0), 16);
    } catch (BadText e) {
      throw Failure.badArguments(String.valueOf(e.getMessage()));
    }
    List<String> endpoints = call.endpoints();
    for (String endpoint : endpoints) {
      Maintenance maintenance = call.client(endpoint).maintenance();
      StatusResponse status = Invocation.await(maintenance.status());
      long leader = status.getLeader();
      if (status.getHeader().getMemberId() == leader) {
        call.form().leaderMoved(leader, target, Invocation.await(maintenance.moveLeader(target)));
        return;
      }
    }
    throw Failure.badArguments("no leader endpoint given at [" + String.join(" ", endpoints) + "]");
  }
}
