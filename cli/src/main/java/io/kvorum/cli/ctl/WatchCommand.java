package io.kvorum.cli.ctl;

import com.google.protobuf.ByteString;
import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.cli.ctl.flag.FlagSyntax;
import io.kvorum.cli.ctl.flag.Given;
import io.kvorum.cli.ctl.form.NoSuchForm;
import io.kvorum.cli.ctl.golang.BadText;
import io.kvorum.cli.ctl.golang.Quoted;
import io.kvorum.client.Client;
import io.kvorum.client.ClientException;
import io.kvorum.client.CompactedException;
import io.kvorum.client.WatchListener;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/// `watch`: prints the changes of keys as they happen, until it is interrupted.
///
/// With `--interactive`, each line of the input may begin another watch. Watches print from several
/// threads, so `this` guards the output.
final class WatchCommand {
  private static final List<Flag> FLAGS =
      List.of(
          Flag.toggle("interactive", "read commands `watch ...` and `progress` from the input")
              .withLetter('i'),
          Flag.toggle("prefix", "all keys that begin with <key>"),
          Flag.number("rev", 0, "begin with the changes of this revision"),
          Flag.toggle("prev-kv", "show the previous pair, too"),
          Flag.toggle("progress-notify", "report progress while nothing changes"));

  private final Invocation call;

  /// Completes with the reason when the command must end.
  private final CompletableFuture<Failure> ended = new CompletableFuture<>();

  private WatchCommand(Invocation call) {
    this.call = call;
  }

  static Command command() {
    return new Command(
        "watch",
        "<key> [range_end] [-- command ...]",
        "Prints changes of keys, and runs a command at each.",
        FLAGS,
        call -> new WatchCommand(call).run());
  }

  private void run() throws IOException {
    Map<String, String> environment = System.getenv();
    WatchArguments.refuseEndWithoutKey(environment);
    if (call.given().isOn("interactive")) {
      // This thread waits for input, so another one must end the process.
      var _ = ended.thenAccept(this::exit);
      obeyLines(environment);
    } else {
      WatchArguments arguments = WatchArguments.of(call.given(), environment);
      start(call.patientClient(), arguments, ended);
      throw ended.join();
    }
  }

  private void exit(Failure failure) {
    if (!String.valueOf(failure.getMessage()).isEmpty()) {
      complain("Error: " + failure.getMessage());
    }
    call.interruption().exit(failure.status());
  }

  private void start(Client client, WatchArguments arguments, CompletableFuture<Failure> canceled) {
    var _ = client.watch().watch(arguments.spec(), new Printer(arguments.command(), canceled));
  }

  /// Reads commands from the input, and begins a watch at each `watch`. The end of the input is an
  /// error, as in etcdctl.
  private void obeyLines(Map<String, String> environment) throws IOException {
    Client client = call.patientClient();
    InputLines lines = new InputLines(call.streams().input());
    while (true) {
      String line =
          lines
              .next()
              .orElseThrow(
                  () ->
                      new Failure(Failure.INVALID_INPUT, "error reading watch request line: EOF"));
      List<String> words = InputLines.words(line);
      switch (words.isEmpty() ? "" : words.get(0)) {
        case "" -> complain("Invalid command: " + line + " (watch and progress supported)");
        case "watch" -> obey(client, line, words.subList(1, words.size()), environment);
        case "progress" -> client.watch().requestProgress();
        default -> complain("Invalid command " + line + " (only support watch)");
      }
    }
  }

  private void obey(
      Client client, String line, List<String> words, Map<String, String> environment) {
    if (words.isEmpty() && environment.getOrDefault("ETCDCTL_WATCH_KEY", "").isEmpty()) {
      complain("Invalid command " + line + " (command type or key is not provided)");
      return;
    }
    Given given;
    try {
      given = FlagSyntax.parse(words, FLAGS);
    } catch (BadText e) {
      throw Failure.badArguments(String.valueOf(e.getMessage()));
    }
    start(client, WatchArguments.of(given, environment), new CompletableFuture<>());
  }

  private synchronized void complain(String message) {
    call.streams().errors().append(message).append('\n').flush();
  }

  private synchronized void print(WatchResponse response) {
    try {
      call.form().watch(response);
    } catch (NoSuchForm e) {
      ended.complete(new Failure(Failure.UNSUPPORTED, String.valueOf(e.getMessage())));
    }
    call.streams().flush();
  }

  /// Prints the events of one watch, and runs its command at each.
  private final class Printer implements WatchListener {
    private final List<String> command;
    private final CompletableFuture<Failure> canceled;

    Printer(List<String> command, CompletableFuture<Failure> canceled) {
      this.command = command;
      this.canceled = canceled;
    }

    @Override
    public void onEvents(List<Event> events) {
      onEvents(ResponseHeader.getDefaultInstance(), events);
    }

    @Override
    public void onEvents(ResponseHeader header, List<Event> events) {
      if (ended.isDone()) {
        return;
      }
      print(WatchResponse.newBuilder().setHeader(header).addAllEvents(events).build());
      for (Event event : events) {
        if (!command.isEmpty() && !ended.isDone()) {
          runCommand(header, event);
        }
      }
    }

    @Override
    public void onProgress(ResponseHeader header) {
      synchronized (WatchCommand.this) {
        call.streams().output().append("progress notify: " + header.getRevision() + "\n");
        print(WatchResponse.newBuilder().setHeader(header).build());
      }
    }

    @Override
    public void onError(ClientException reason) {
      complain("watch was canceled (" + Problems.text(reason) + ")");
      WatchResponse.Builder last = WatchResponse.newBuilder().setCanceled(true);
      if (reason instanceof CompactedException compacted) {
        last.setHeader(compacted.header()).setCompactRevision(compacted.compactedRevision());
      }
      print(last.build());
      canceled.complete(new Failure(Failure.INTERRUPTED, "watch is canceled by the server"));
    }

    private void runCommand(ResponseHeader header, Event event) {
      Map<String, String> variables =
          Map.of(
              "ETCD_WATCH_REVISION", Long.toString(header.getRevision()),
              "ETCD_WATCH_EVENT_TYPE", Quoted.quote(event.getType().name()),
              "ETCD_WATCH_KEY", quote(event.getKv().getKey()),
              "ETCD_WATCH_VALUE", quote(event.getKv().getValue()));
      String problem = ChildProcess.run(command, variables).problem();
      if (!problem.isEmpty()) {
        String quoted = String.join(" ", command.stream().map(Quoted::quote).toList());
        complain("command [" + quoted + "] error (" + problem + ")");
        ended.complete(Failure.silent(Failure.FAILED));
      }
    }

    private static String quote(ByteString value) {
      return Quoted.quote(value.toString(StandardCharsets.ISO_8859_1));
    }
  }
}
