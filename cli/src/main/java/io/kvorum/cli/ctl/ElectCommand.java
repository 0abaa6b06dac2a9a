package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.client.Client;
import io.kvorum.client.Get;
import io.kvorum.client.KeyRange;
import io.kvorum.client.coordination.Hold;
import io.kvorum.client.coordination.Observation;
import io.kvorum.client.coordination.Session;
import io.kvorum.proto.etcd.RangeResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// `elect`: takes part in an election and remains elected until it is interrupted, or prints who is
/// elected.
final class ElectCommand {
  private static final Duration TTL = Duration.ofSeconds(60);

  private ElectCommand() {}

  static Command command() {
    return new Command(
        "elect",
        "<name> [proposal]",
        "Takes part in an election, or prints who is elected.",
        List.of(Flag.toggle("listen", "only print who is elected").withLetter('l')),
        ElectCommand::run);
  }

  private static void run(Invocation call) {
    List<String> words = call.given().words();
    boolean listens = call.given().isOn("listen");
    if (words.size() != 1 && words.size() != 2) {
      throw Failure.badArguments(
          "elect takes one election name argument and an optional proposal argument");
    }
    if (words.size() == 1 && !listens) {
      throw Failure.badArguments("no proposal argument but -l not set");
    }
    if (words.size() == 2 && listens) {
      throw Failure.badArguments("proposal given but -l is set");
    }
    if (listens) {
      observe(call, words.get(0));
    } else {
      campaign(call, words.get(0), words.get(1));
    }
  }

  private static void campaign(Invocation call, String election, String proposal) {
    String expired = "elect: session expired";
    Client client = call.patientClient();
    try (Session session = Invocation.await(Session.open(client, TTL))) {
      CompletableFuture<Void> interrupted = call.interruption().await();
      Hold office =
          LockCommand.won(
              session.campaign(RawWords.bytes(election), RawWords.bytes(proposal)),
              interrupted,
              expired);
      call.form().get(Invocation.await(client.kv().get(Get.of(KeyRange.key(office.key())))));
      call.streams().flush();
      var _ = CompletableFuture.anyOf(interrupted, office.lost()).join();
      if (!interrupted.isDone()) {
        throw new Failure(Failure.FAILED, expired);
      }
    }
  }

  /// Prints who is elected whenever that changes, until the process is interrupted.
  private static void observe(Invocation call, String election) {
    Observation observation = new Observation(call.patientClient(), RawWords.bytes(election));
    call.interruption().endsInOrder();
    while (true) {
      RangeResponse elected = Invocation.await(observation.next());
      if (elected.getKvsCount() > 0) {
        call.form().get(elected.toBuilder().clearCount().build()); // etcdctl does not count either
        call.streams().flush();
      }
    }
  }
}
