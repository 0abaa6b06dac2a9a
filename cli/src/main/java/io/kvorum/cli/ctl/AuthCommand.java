package io.kvorum.cli.ctl;

import static io.kvorum.cli.command.Rpcs.await;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.client.core.AuthClient;
import io.kvorum.client.core.RpcException;
import picocli.CommandLine.Command;

@Command(name = "auth", description = "Enable or disable authentication.")
record AuthCommand(CommandContext context) {
  private static final String ROOT = "root";

  @Command(description = "Enable authentication. The user 'root' must exist.")
  void enable() {
    AuthClient auth = context.client().auth();
    try {
      await(auth.enable());
    } catch (RpcException e) {
      if (!"etcdserver: root user does not have root role".equals(e.getMessage())) {
        throw e;
      }
      await(auth.addRole(ROOT));
      await(auth.grantRole(ROOT, ROOT));
      await(auth.enable());
    }
    context.println("Authentication Enabled");
  }

  @Command(description = "Disable authentication.")
  void disable() {
    await(context.client().auth().disable());
    context.println("Authentication Disabled");
  }

  @Command(description = "Show whether authentication is enabled.")
  void status() {
    context.print(context.client().auth().status());
  }
}
