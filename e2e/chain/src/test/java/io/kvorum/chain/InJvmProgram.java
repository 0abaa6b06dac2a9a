package io.kvorum.chain;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kvorum.cli.command.CommandHost;
import io.kvorum.cli.command.CommandRunner;
import io.kvorum.cli.command.CommandTree;
import io.kvorum.cli.ctl.Ctl;
import io.kvorum.cli.features.Features;
import io.kvorum.cli.snapshot.SnapshotCommand;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.member.StartupException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/// Runs this build's servers and commands in the test's JVM, which saves a second for each.
final class InJvmProgram implements Program {
  @Override
  public Server start(Member member) throws IOException {
    KvorumServer server;
    try {
      server = KvorumServer.builder().features(Features.ALL).setAll(member.settings()).start();
    } catch (StartupException e) {
      throw new IOException(e);
    }
    return new Server() {
      @Override
      public void stop() {
        server.close();
      }

      @Override
      public void kill() {
        server.admin().crash();
      }
    };
  }

  @Override
  public void snapshot(List<String> arguments) throws IOException {
    run(SnapshotCommand::commands, arguments);
  }

  @Override
  public void ctl(List<String> arguments) throws IOException {
    run(Ctl::commands, arguments);
  }

  private static void run(CommandTree command, List<String> arguments) throws IOException {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream stream = new PrintStream(output, true, UTF_8);
    CommandHost host =
        new CommandHost(
            InputStream.nullInputStream(),
            stream,
            stream,
            Map.of(),
            () -> false,
            CompletableFuture::new,
            UnaryOperator.identity());
    int status = CommandRunner.run(command, host, arguments);
    if (status != 0) {
      throw new IOException(
          "%s exited with status %d:%n%s".formatted(arguments, status, output.toString(UTF_8)));
    }
  }
}
