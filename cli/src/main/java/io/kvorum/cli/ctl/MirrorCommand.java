package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.cli.ctl.flag.Given;
import io.kvorum.cli.mirror.Mirror;
import io.kvorum.cli.mirror.MirrorFailure;
import io.kvorum.client.Client;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// `mirror`: copies another cluster to this one, and follows it until it is interrupted. etcdctl
/// has no such command.
///
/// The standard output gets a single line in the end, for scripts. Everything else goes to the
/// standard error.
final class MirrorCommand {
  private static final List<Flag> FLAGS =
      List.of(
          new Flag("from", (char) 0, Flag.Kind.LIST, "", "client addresses of the cluster to copy"),
          Flag.text("prefix", "", "copy only keys with this prefix"),
          Flag.number(
              "from-revision",
              0,
              "go on after this revision, of whose snapshot this cluster was restored"),
          Flag.toggle("overwrite", "replace keys here that no mirror has written"),
          Flag.number("max-txn-ops", 128, "largest number of operations in one transaction"));

  private static final String OTHER = "from-";

  private MirrorCommand() {}

  static Command command() {
    return new Command(
        "mirror",
        "",
        "Copies another cluster to this one, with its leases, and follows it until Ctrl-C.",
        Stream.of(FLAGS, TlsFlags.flagsOfOther(OTHER, "the other cluster"))
            .flatMap(List::stream)
            .toList(),
        MirrorCommand::run);
  }

  private static void run(Invocation call) throws InterruptedException {
    Given given = call.given();
    if (!given.words().isEmpty()) {
      throw Failure.badArguments("mirror command needs no argument");
    }
    if (given.text("from").isEmpty()) {
      throw Failure.badArguments("--from must name the cluster to copy");
    }
    Mirror mirror =
        new Mirror(
            source(call),
            call.copyingClient(),
            new Mirror.Settings(
                RawWords.bytes(given.text("prefix")),
                given.number("from-revision"),
                given.isOn("overwrite"),
                Math.toIntExact(given.number("max-txn-ops"))),
            line -> call.streams().errors().append(line).append('\n').flush(),
            call.interruption().await());
    try {
      Mirror.Equality equality = mirror.run();
      call.streams()
          .output()
          .append("source_revision=" + equality.sourceRevision())
          .append(" revision=" + equality.revision() + "\n");
    } catch (MirrorFailure e) {
      throw new Failure(Failure.FAILED, String.valueOf(e.getMessage()));
    }
  }

  private static Client source(Invocation call) {
    List<String> endpoints = new ArrayList<>();
    for (String endpoint : call.given().text("from").split(",", -1)) {
      endpoints.add(endpoint.strip());
    }
    return call.copyingClient(
        Credentials.ofOther(call.given(), OTHER, "Password of the other cluster: ")
            .addTo(TlsFlags.ofOther(call.given(), OTHER).client(endpoints)));
  }
}
