package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.cli.ctl.flag.FlagSyntax;
import io.kvorum.cli.ctl.flag.Given;
import io.kvorum.cli.ctl.form.NoSuchForm;
import io.kvorum.cli.ctl.golang.BadText;
import io.kvorum.cli.ctl.golang.Quoted;
import io.kvorum.client.ClientException;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.LogManager;

/// The entry point of `kvorum ctl`: runs one command and exits with its status.
public final class Main {
  private Main() {}

  public static void main(String[] arguments) {
    DnsCache.disable();
    Interruption interruption = new Interruption();
    interruption.exit(run(RawWords.of(arguments), interruption));
  }

  /// Switches off features of libraries that take longer to start than most commands run, or that
  /// would print messages.
  private static void prepareLibraries() {
    System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
    System.setProperty("slf4j.internal.verbosity", "ERROR");
    System.setProperty("io.netty.jfr.enabled", "false");
    System.setProperty("io.netty.transport.noNative", "true");
    LogManager.getLogManager().reset(); // gRPC logs a stack trace if a name is not found
  }

  /// Runs one command on the standard streams of this process.
  ///
  /// @param words the command line, as bytes
  /// @return the exit status
  static int run(List<String> words, Interruption interruption) {
    prepareLibraries();
    Streams streams =
        new Streams(System.in, stream(FileDescriptor.out), stream(FileDescriptor.err));
    try {
      return run(words, streams, interruption);
    } finally {
      streams.flush();
    }
  }

  private static PrintStream stream(FileDescriptor descriptor) {
    return new PrintStream(
        new BufferedOutputStream(new FileOutputStream(descriptor)),
        false,
        StandardCharsets.ISO_8859_1);
  }

  private static int run(List<String> words, Streams streams, Interruption interruption) {
    Commands.Found found = Commands.find(words, GlobalFlags.ALL);
    if (!found.isCommand()) {
      return runNone(found, streams);
    }
    Command command = Commands.named(found.name());
    List<Flag> flags = new ArrayList<>(command.flags());
    flags.addAll(GlobalFlags.ALL);
    Given given;
    try {
      given = FlagSyntax.parse(found.arguments(), flags);
    } catch (BadText e) {
      int status = failed(Failure.FAILED, String.valueOf(e.getMessage()), streams);
      streams.errors().append(Help.of(command)).append('\n');
      return status;
    }
    if (given.isOn("help")) {
      streams.output().append(Help.of(command));
      return 0;
    }
    try (Invocation call = new Invocation(given, streams, interruption)) {
      return run(command, call);
    }
  }

  private static int run(Command command, Invocation call) {
    Streams streams = call.streams();
    try {
      command.action().run(call);
      return 0;
    } catch (Failure e) {
      return failed(e.status(), String.valueOf(e.getMessage()), streams);
    } catch (NoSuchForm e) {
      return failed(Failure.UNSUPPORTED, String.valueOf(e.getMessage()), streams);
    } catch (BadText e) {
      return failed(Failure.INVALID_INPUT, String.valueOf(e.getMessage()), streams);
    } catch (ClientException e) {
      return failed(Problems.status(e), Problems.text(e), streams);
    } catch (IOException e) {
      return failed(Failure.FAILED, String.valueOf(e.getMessage()), streams);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return failed(Failure.INTERRUPTED, "interrupted", streams);
    }
  }

  private static int failed(int status, String message, Streams streams) {
    if (!message.isEmpty()) {
      streams.output().flush();
      streams.errors().append("Error: ").append(message).append('\n');
    }
    return status;
  }

  /// Handles a command line without a known command: reports an unknown word, or prints the help.
  private static int runNone(Commands.Found found, Streams streams) {
    int unknown = FlagSyntax.firstWord(found.arguments(), GlobalFlags.ALL);
    if (found.name().isEmpty() && unknown >= 0) {
      streams
          .errors()
          .append("Error: unknown command ")
          .append(Quoted.quote(found.arguments().get(unknown)))
          .append(" for \"kvorum ctl\"\nRun 'kvorum ctl --help' for usage.\n");
      return Failure.FAILED;
    }
    streams.output().append(Help.ofFamily(found.name()));
    return 0;
  }
}
