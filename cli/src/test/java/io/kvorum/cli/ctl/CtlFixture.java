package io.kvorum.cli.ctl;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.kvorum.cli.command.CommandHost;
import io.kvorum.cli.command.CommandRunner;
import io.kvorum.cli.command.FakeServer;
import io.kvorum.cli.command.InputLines;
import io.kvorum.client.core.RpcClient;
import java.io.PrintStream;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/// Runs `kvorum ctl` in memory against a [FakeServer].
final class CtlFixture implements AutoCloseable {
  final FakeServer server = new FakeServer();
  final Map<String, String> environment = new HashMap<>();
  final CompletableFuture<Void> signal = new CompletableFuture<>();
  private ByteString stdin = ByteString.EMPTY;
  private boolean isTerminal;
  private UnaryOperator<RpcClient.Builder> transport = server::route;

  record CtlResult(int exitCode, ByteString stdout, String stderr) {
    /// The text on stdout, provided that the command succeeded.
    String output() {
      assertThat(exitCode).as(stderr).isZero();
      return stdout.toStringUtf8();
    }
  }

  CtlFixture withStdin(String text) {
    return withStdin(copyFromUtf8(text));
  }

  CtlFixture withStdin(ByteString bytes) {
    stdin = bytes;
    return this;
  }

  CtlFixture onTerminal() {
    isTerminal = true;
    return this;
  }

  /// Bypasses the fake server.
  CtlFixture connectedTo(String endpoints) {
    environment.put("ETCDCTL_ENDPOINTS", endpoints);
    transport = UnaryOperator.identity();
    return this;
  }

  /// Runs a command line, which is split and unquoted like a line of a transaction.
  CtlResult run(String commandLine) {
    ByteString.Output out = ByteString.newOutput();
    ByteString.Output err = ByteString.newOutput();
    CommandHost host =
        new CommandHost(
            stdin.newInput(),
            new PrintStream(out, false, UTF_8),
            new PrintStream(err, true, UTF_8),
            environment,
            () -> isTerminal,
            () -> signal,
            transport);
    int exitCode = CommandRunner.run(Ctl::commands, host, InputLines.split(commandLine));
    return new CtlResult(exitCode, out.toByteString(), err.toByteString().toStringUtf8());
  }

  /// Runs a command line and checks that the server receives exactly one such request.
  void assertSends(String commandLine, Message.Builder type, String expected) {
    CtlResult result = run(commandLine);

    assertThat(result.exitCode()).as(result.stderr()).isZero();
    assertThat(server.requests(Message.class)).containsExactly(FakeServer.proto(type, expected));
  }

  @Override
  public void close() {
    server.close();
  }
}
