package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.cli.ctl.flag.FlagSyntax;
import io.kvorum.cli.ctl.golang.BadText;
import io.kvorum.client.Client;
import io.kvorum.client.Guard;
import io.kvorum.client.Op;
import io.kvorum.client.Txn;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// `txn`: reads conditions and two lists of commands from the standard input, and runs them as one
/// transaction. An empty line ends each of the three parts.
final class TxnCommand {
  private final Invocation call;
  private final InputLines lines;

  private TxnCommand(Invocation call) {
    this.call = call;
    this.lines = new InputLines(call.streams().input());
  }

  static Command command() {
    return new Command(
        "txn",
        "",
        "Runs a transaction that it reads from the input.",
        List.of(Flag.toggle("interactive", "prompt for each part").withLetter('i')),
        call -> new TxnCommand(call).run());
  }

  private void run() throws IOException, InterruptedException {
    if (!call.given().words().isEmpty()) {
      throw Failure.badArguments("txn command does not accept argument");
    }
    Client client = call.patientClient();
    prompt("compares:");
    List<Guard> guards = new ArrayList<>();
    for (String line = nextLine(); !line.isEmpty(); line = nextLine()) {
      guards.add(TxnGuards.parse(line));
    }
    Txn txn = Txn.when(guards.toArray(Guard[]::new));
    prompt("success requests (get, put, del):");
    txn = txn.then(operations());
    prompt("failure requests (get, put, del):");
    txn = txn.otherwise(operations());
    call.form().txn(Invocation.await(client.kv().txn(txn)));
  }

  private void prompt(String text) {
    if (call.given().isOn("interactive")) {
      call.streams().output().append(text).append('\n').flush();
    }
  }

  private Op[] operations() throws IOException, InterruptedException {
    List<Op> operations = new ArrayList<>();
    for (String line = nextLine(); !line.isEmpty(); line = nextLine()) {
      operations.add(operation(line));
    }
    return operations.toArray(Op[]::new);
  }

  private String nextLine() throws IOException {
    return lines.next().orElseThrow(() -> new Failure(Failure.INVALID_INPUT, "EOF")).strip();
  }

  private Op operation(String line) throws IOException, InterruptedException {
    List<String> words = InputLines.words(line);
    if (words.size() < 2) {
      throw new Failure(Failure.INVALID_INPUT, "invalid txn compare request: " + line);
    }
    List<String> arguments = words.subList(1, words.size());
    try {
      return switch (words.get(0)) {
        case "get" -> GetCommand.request(FlagSyntax.parse(arguments, GetCommand.FLAGS));
        case "put" ->
            PutCommand.request(
                FlagSyntax.parse(arguments, PutCommand.FLAGS), call.streams().input());
        case "del" ->
            DelCommand.request(FlagSyntax.parse(arguments, DelCommand.FLAGS), call.streams());
        default -> throw new BadText("unknown command");
      };
    } catch (BadText e) {
      throw new Failure(Failure.INVALID_INPUT, "invalid txn request: " + line);
    }
  }
}
