package io.kvorum.cli.ctl;

import io.kvorum.cli.command.CommandContext;
import java.util.Objects;
import picocli.CommandLine.Command;

@Command(name = "version", description = "Print the client and API versions.")
record VersionCommand(CommandContext context) implements Runnable {
  @Override
  public void run() {
    String version = Ctl.class.getPackage().getImplementationVersion();
    context.println("kvorum ctl version: " + Objects.requireNonNullElse(version, "unknown"));
    context.println("API version: 3.7");
  }
}
