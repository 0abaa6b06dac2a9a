package io.kvorum.cli.admin;

import static io.kvorum.cli.command.Rpcs.await;

import io.kvorum.admin.AdminFeature;
import io.kvorum.admin.client.AdminClient;
import io.kvorum.admin.client.ForwardingClient;
import io.kvorum.admin.console.ConsoleProxy;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.client.core.RpcClient;
import io.kvorum.replica.membership.ListenUrl;
import io.kvorum.server.rpc.RpcTable;
import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Prints only the URL to stdout, so that a script can open it.
@Command(name = "console", description = "Serve the web console on this machine until interrupted.")
public final class ConsoleCommand implements Callable<Integer> {
  /// Bounds heap usage. The console itself requests much less at a time.
  private static final int MAX_RESPONSE_BYTES = 32 << 20;

  private final CommandContext context;

  @Option(
      names = "--listen",
      paramLabel = "<host:port>",
      description = "Loopback address to listen on (default: 127.0.0.1 and a free port).")
  private String address = "127.0.0.1:0";

  public ConsoleCommand(CommandContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws IOException {
    ListenUrl url = listenUrl();
    RpcClient client =
        context.connect(
            context.clientBuilder(context.endpoints()).balanceLoad(), MAX_RESPONSE_BYTES);
    try (ConsoleProxy proxy =
        ConsoleProxy.start(
            url, new RpcTable(new AdminFeature().rpcs()), new ForwardingClient(client))) {
      await(
          new AdminClient(client)
              .doctor()); // checks the endpoints and credentials, even without a quorum
      CompletableFuture<Void> stop = context.host().trapSignals().get();
      context.println(proxy.url());
      context.warn(
          "Open this URL in a browser. It grants your access to the cluster until Ctrl-C.");
      stop.join();
    }
    return 0;
  }

  private ListenUrl listenUrl() {
    try {
      return ListenUrl.parse("http://" + address);
    } catch (ListenUrl.InvalidUrlException _) {
      throw CommandException.badArguments("--listen must be host:port, got " + address);
    }
  }
}
