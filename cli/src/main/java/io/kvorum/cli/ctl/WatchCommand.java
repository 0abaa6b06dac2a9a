package io.kvorum.cli.ctl;

import static io.kvorum.cli.command.Rpcs.await;
import static io.kvorum.cli.output.Formatting.quote;

import io.kvorum.cli.command.ChildProcess;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.CommandRunner;
import io.kvorum.cli.command.ExitCode;
import io.kvorum.cli.command.InputLines;
import io.kvorum.cli.command.Rpcs;
import io.kvorum.cli.output.UnsupportedFormatException;
import io.kvorum.client.core.RpcClient;
import io.kvorum.client.core.RpcException;
import io.kvorum.client.core.WatchCompactedException;
import io.kvorum.client.core.WatchObserver;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/// Events are printed from the client's threads, so stdout is guarded by `this`.
@Command(
    name = "watch",
    customSynopsis = "kvorum ctl watch [OPTIONS] <key> [<range_end>] [-- <command>...]",
    description = "Print events as they happen, and optionally run a command for each.")
final class WatchCommand implements Runnable {
  private final CommandContext context;

  /// Never completes normally: a watch runs until it fails or the process is killed.
  private final CompletableFuture<Void> failure = new CompletableFuture<>();

  @SuppressWarnings("NullAway.Init") // injected by picocli
  @Spec
  private CommandSpec spec;

  @Mixin private WatchOptions options = new WatchOptions();

  @Option(
      names = {"-i", "--interactive"},
      description = "Read 'watch ...' and 'progress' requests from stdin.")
  private boolean interactive;

  WatchCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public void run() {
    RpcClient client = context.clientWithoutTimeout();
    if (interactive) {
      Thread.ofPlatform().daemon().name("stdin").start(() -> readRequests(client));
    } else {
      start(client, options, spec.root().commandLine().getParseResult().originalArgs());
    }
    await(failure);
  }

  private void start(RpcClient client, WatchOptions watch, List<String> arguments) {
    WatchOptions.Subscription subscription =
        watch.resolve(arguments, context.host().environment(), client);
    client.watch().watch(subscription.spec(), new EventPrinter(subscription.command()));
  }

  private void readRequests(RpcClient client) {
    try {
      while (!failure.isDone()) {
        handleRequest(client, InputLines.read(context.host().in()));
      }
    } catch (ParameterException e) {
      failure.completeExceptionally(CommandException.badArguments(String.valueOf(e.getMessage())));
    } catch (IOException | RuntimeException e) {
      failure.completeExceptionally(e);
    }
  }

  private void handleRequest(RpcClient client, String line) {
    List<String> tokens = InputLines.split(line);
    String request = tokens.isEmpty() ? "" : tokens.getFirst();
    boolean hasKey =
        tokens.size() > 1 || context.host().environment().containsKey(WatchOptions.KEY_VARIABLE);
    if (request.equals("watch") && hasKey) {
      List<String> arguments = tokens.subList(1, tokens.size());
      start(client, CommandRunner.parse(new WatchOptions(), arguments), arguments);
    } else if (request.equals("progress")) {
      client.watch().requestProgress();
    } else {
      context.warn("Invalid request '" + line + "': expected 'watch <key>' or 'progress'");
    }
  }

  private synchronized void print(WatchResponse.Builder response) {
    try {
      context.printer().print(response.build());
      context.host().out().flush();
    } catch (UnsupportedFormatException e) {
      failure.completeExceptionally(e);
    }
  }

  /// Prints the events of one watch and runs its command for each.
  private final class EventPrinter implements WatchObserver {
    private final List<String> command;

    EventPrinter(List<String> command) {
      this.command = command;
    }

    @Override
    public void onEvents(List<Event> events) {
      onEvents(ResponseHeader.getDefaultInstance(), events);
    }

    @Override
    public void onEvents(ResponseHeader header, List<Event> events) {
      if (failure.isDone()) {
        return;
      }
      print(WatchResponse.newBuilder().setHeader(header).addAllEvents(events));
      if (!command.isEmpty() && !failure.isDone()) {
        try {
          events.forEach(event -> runCommand(header, event));
        } catch (CommandException e) {
          failure.completeExceptionally(e);
        }
      }
    }

    @Override
    public void onProgress(ResponseHeader header) {
      synchronized (WatchCommand.this) {
        context.println("progress notify: " + header.getRevision());
        print(WatchResponse.newBuilder().setHeader(header));
      }
    }

    @Override
    public void onError(RpcException reason) {
      if (failure.isDone()) {
        return; // the command is exiting, and has closed the client
      }
      WatchResponse.Builder canceled = WatchResponse.newBuilder().setCanceled(true);
      if (reason instanceof WatchCompactedException compacted) {
        canceled.setHeader(compacted.header()).setCompactRevision(compacted.compactedRevision());
      }
      context.warn("watch was canceled: " + Rpcs.describe(reason));
      print(canceled);
      if (!interactive) { // in interactive mode, the other watches keep running
        failure.completeExceptionally(
            new CommandException(ExitCode.INTERRUPTED, "watch was canceled by the server"));
      }
    }

    private void runCommand(ResponseHeader header, Event event) {
      int exitCode =
          ChildProcess.run(
              command,
              Map.of(
                  "ETCD_WATCH_REVISION", Long.toString(header.getRevision()),
                  "ETCD_WATCH_EVENT_TYPE", quote(event.getType().name()),
                  "ETCD_WATCH_KEY", quote(event.getKv().getKey()),
                  "ETCD_WATCH_VALUE", quote(event.getKv().getValue())));
      if (exitCode != 0) {
        throw new CommandException(command.getFirst() + " exited with code " + exitCode);
      }
    }
  }
}
