package io.kvorum.cli.ctl;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.CommandRunner;
import io.kvorum.cli.command.InputLines;
import io.kvorum.cli.command.SurrogateEscape;
import io.kvorum.client.core.Guard;
import io.kvorum.client.core.KvClient;
import io.kvorum.client.core.Op;
import io.kvorum.client.core.RequestRange;
import io.kvorum.client.core.Txn;
import io.kvorum.proto.etcd.Compare.CompareResult;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

@Command(
    name = "txn",
    description = {
      "Run a transaction read from stdin.",
      "The input has three sections, each terminated by a blank line: comparisons such as mod(\"key\") > \"5\", the get, put and del requests to run if all of them hold, and those to run otherwise."
    })
final class TransactionCommand implements Callable<Integer> {
  private static final Pattern COMPARISON =
      Pattern.compile(
          "(?<target>\\w+)\\(\\s*(?<key>"
              + InputLines.QUOTED
              + ")\\)\\s*(?<operator>=|!=|<|>)\\s*(?<value>"
              + InputLines.QUOTED
              + ")");

  private final CommandContext context;

  @Option(
      names = {"-i", "--interactive"},
      description = "Prompt for each section.")
  private boolean interactive;

  TransactionCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    KvClient kv = context.clientWithoutTimeout().kv();
    prompt("compares:");
    Txn txn = Txn.when(readComparisons());
    prompt("success requests (get, put, del):");
    txn = txn.then(readRequests());
    prompt("failure requests (get, put, del):");
    txn = txn.otherwise(readRequests());
    context.print(kv.txn(txn));
    return 0;
  }

  private void prompt(String text) {
    if (interactive) {
      context.println(text);
      context.host().out().flush();
    }
  }

  private String readLine() throws IOException {
    return InputLines.read(context.host().in());
  }

  private Guard[] readComparisons() throws IOException {
    List<Guard> comparisons = new ArrayList<>();
    for (String line = readLine(); !line.isEmpty(); line = readLine()) {
      comparisons.add(parseComparison(line));
    }
    return comparisons.toArray(Guard[]::new);
  }

  private Op[] readRequests() throws IOException, InterruptedException {
    List<Op> requests = new ArrayList<>();
    for (String line = readLine(); !line.isEmpty(); line = readLine()) {
      requests.add(parseRequest(line));
    }
    return requests.toArray(Op[]::new);
  }

  private static Guard parseComparison(String line) {
    Matcher match = COMPARISON.matcher(line);
    if (!match.matches()) {
      throw invalid(line, "expected a comparison such as mod(\"key\") > \"5\"");
    }
    RequestRange key =
        RequestRange.key(SurrogateEscape.encode(InputLines.unquote(match.group("key"))));
    String value = InputLines.unquote(match.group("value"));
    CompareResult operator =
        switch (match.group("operator")) {
          case "<" -> CompareResult.LESS;
          case ">" -> CompareResult.GREATER;
          case "=" -> CompareResult.EQUAL;
          default -> CompareResult.NOT_EQUAL;
        };
    try {
      return switch (match.group("target")) {
        case "ver", "version" -> Guard.version(key, operator, Long.parseLong(value));
        case "c", "create" -> Guard.createRevision(key, operator, Long.parseLong(value));
        case "m", "mod" -> Guard.modRevision(key, operator, Long.parseLong(value));
        case "val", "value" -> Guard.value(key, operator, SurrogateEscape.encode(value));
        case "lease" -> Guard.lease(key, operator, Long.parseLong(value, 16));
        default -> throw invalid(line, "expected version, create, mod, value or lease");
      };
    } catch (NumberFormatException _) {
      throw invalid(line, "expected a number");
    }
  }

  private Op parseRequest(String line) throws IOException, InterruptedException {
    List<String> tokens = InputLines.split(line);
    List<String> arguments = tokens.stream().skip(1).toList();
    try {
      return switch (tokens.isEmpty() ? "" : tokens.getFirst()) {
        case "get" -> CommandRunner.parse(new GetCommand(context), arguments).request();
        case "put" -> CommandRunner.parse(new PutCommand(context), arguments).request();
        case "del" -> CommandRunner.parse(new DelCommand(context), arguments).request();
        default -> throw invalid(line, "expected get, put or del");
      };
    } catch (ParameterException e) {
      throw invalid(line, String.valueOf(e.getMessage()));
    }
  }

  private static CommandException invalid(String line, String reason) {
    return CommandException.invalidInput("invalid line '" + line + "': " + reason);
  }
}
