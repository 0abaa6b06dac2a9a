package io.kvorum.cli.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.kvorum.cli.output.Suggestions;
import io.kvorum.cli.output.UnsupportedFormatException;
import io.kvorum.client.core.RpcException;
import io.kvorum.common.ErrorMessages;
import io.kvorum.server.config.GoDuration;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/// Runs a picocli command tree with etcdctl's conventions for syntax, environment variables and
/// exit codes.
public final class CommandRunner {
  private final CommandTree tree;
  private final CommandContext context;

  private CommandRunner(CommandTree tree, CommandContext context) {
    this.tree = tree;
    this.context = context;
  }

  /// Runs the command selected by `arguments` and returns its exit code.
  public static int run(CommandTree tree, CommandHost host, List<String> arguments) {
    try (CommandContext context = new CommandContext(host)) {
      int exitCode =
          new CommandRunner(tree, context).run(tree.create(context, arguments), arguments);
      context.printHint();
      return exitCode;
    }
  }

  private int run(CommandLine commandLine, List<String> arguments) {
    commandLine.addMixin("global", context.options());
    stopAtUnknownCommands(commandLine);
    return configureSyntax(commandLine)
        .setOut(new PrintWriter(context.host().out(), true, UTF_8))
        .setErr(new PrintWriter(context.host().err(), true, UTF_8))
        .setDefaultValueProvider(option ->
            environmentVariable(option).map(context.host().environment()::get).orElse(null))
        .setExecutionStrategy(this::execute)
        .setParameterExceptionHandler((error, _) -> reportUsageError(rootCause(error)))
        .setExecutionExceptionHandler((error, command, _) -> reportFailure(error, command))
        .execute(arguments.toArray(String[]::new));
  }

  /// Populates `command` from a line of input, such as an operation in a transaction.
  ///
  /// @throws ParameterException if the arguments are invalid
  public static <T> T parse(T command, List<String> arguments) {
    configureSyntax(new CommandLine(command)).parseArgs(arguments.toArray(String[]::new));
    return command;
  }

  /// Returns the options that every command accepts, by name.
  public static Map<String, OptionSpec> globalOptions() {
    return CommandSpec.forAnnotatedObject(new GlobalOptions()).optionsMap();
  }

  private static CommandLine configureSyntax(CommandLine commandLine) {
    return commandLine
        .registerConverter(ByteString.class, SurrogateEscape::encode)
        .registerConverter(Duration.class, CommandRunner::parseDuration)
        .registerConverter(RevisionArgument.class, RevisionArgument::parse)
        .registerConverter(boolean.class, CommandRunner::parseBoolean)
        .setAbbreviatedSubcommandsAllowed(true)
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setOverwrittenOptionsAllowed(true)
        // Keys, values and passwords are data, even if they look like "@file", "${x}" or "get".
        .setExpandAtFiles(false)
        .setInterpolateVariables(false)
        .setAllowOptionsAsOptionParameters(true)
        .setAllowSubcommandsAsOptionParameters(true);
  }

  /// Otherwise, picocli would look for a command among the arguments of a mistyped one.
  private static void stopAtUnknownCommands(CommandLine command) {
    command.getCommandSpec().parser().stopAtUnmatched(!command.getSubcommands().isEmpty());
    command.getSubcommands().values().forEach(CommandRunner::stopAtUnknownCommands);
  }

  private static Duration parseDuration(String text) {
    return GoDuration.parse(text)
        .orElseThrow(() ->
            new TypeConversionException("'" + text + "' is not a duration such as 500ms or 1m30s"));
  }

  private static boolean parseBoolean(String text) {
    return switch (text.toLowerCase(Locale.ROOT)) {
      case "true", "t", "1" -> true;
      case "false", "f", "0" -> false;
      default -> throw new TypeConversionException("'" + text + "' is not a boolean");
    };
  }

  /// The name of the environment variable for `argument`, if it is a global option and the variable
  /// is set.
  private Optional<String> environmentVariable(ArgSpec argument) {
    if (!(argument instanceof OptionSpec option)
        || option.scopeType() != ScopeType.INHERIT
        || option.hidden()
        || option.usageHelp()) {
      return Optional.empty();
    }
    String name = option.longestName().substring(2).toUpperCase(Locale.ROOT).replace('-', '_');
    return Optional.of("ETCDCTL_" + name)
        .filter(variable -> !context.host().environment().getOrDefault(variable, "").isEmpty());
  }

  private int execute(ParseResult parsed) {
    for (ParseResult level = parsed; level != null; level = level.subcommand()) {
      for (OptionSpec option : level.matchedOptions()) {
        Optional<String> variable = environmentVariable(option);
        if (variable.isPresent()) {
          return report(
              ExitCode.ERROR,
              "both " + option.longestName() + " and " + variable.get() + " are set");
        }
      }
    }
    return new CommandLine.RunLast().execute(parsed);
  }

  /// A misspelled option can leave a required one missing, and picocli then reports only that.
  private static ParameterException rootCause(ParameterException error) {
    CommandLine command = error.getCommandLine();
    var unmatched = new UnmatchedArgumentException(command, command.getUnmatchedArguments());
    return error instanceof MissingParameterException && unmatched.isUnknownOption()
        ? unmatched
        : error;
  }

  private int reportUsageError(ParameterException error) {
    String command = error.getCommandLine().getCommandSpec().qualifiedName();
    String message =
        error instanceof UnmatchedArgumentException unmatched
            ? describe(unmatched)
                + suggest(unmatched).map(System.lineSeparator()::concat).orElse("")
            : String.valueOf(error.getMessage()).replaceFirst("^Error: ", "");
    return report(exitCode(error), "%s%nRun '%s --help' for usage.".formatted(message, command));
  }

  /// Replaces picocli's message, which repeats the unmatched arguments and could reveal a password.
  private static String describe(UnmatchedArgumentException error) {
    String name = unmatchedName(error);
    if (error.isUnknownOption()) {
      boolean isShort = name.length() > 2 && !name.startsWith("--");
      return "unknown option '" + (isShort ? name.substring(0, 2) : name) + "'";
    }
    return error.getCommandLine().getSubcommands().isEmpty()
        ? "too many arguments"
        : "unknown command '" + name + "'";
  }

  private static String unmatchedName(UnmatchedArgumentException error) {
    return error.getUnmatched().getFirst().split("=", 2)[0];
  }

  private Optional<String> suggest(UnmatchedArgumentException error) {
    CommandLine command = error.getCommandLine();
    String name = unmatchedName(error);
    if (command.getCommand() instanceof UsageHints advice && advice.hints().containsKey(name)) {
      return Optional.of(advice.hints().get(name));
    }
    // The root that was parsed can lack some commands. A tree for no arguments has them all.
    CommandLine parent = command.getParent() == null ? tree.create(context, List.of()) : command;
    if (error.isUnknownOption()) {
      if (isOptionOfSubcommand(parent, name)) {
        return Optional.of("Put " + name + " after the name of the command that it belongs to.");
      }
      return Suggestions.didYouMean(
          name,
          command.getCommandSpec().options().stream()
              .filter(option -> !option.hidden())
              .map(OptionSpec::longestName)
              .toList());
    }
    return Suggestions.didYouMean(name, parent.getSubcommands().keySet());
  }

  private static boolean isOptionOfSubcommand(CommandLine parent, String name) {
    return parent.getSubcommands().values().stream()
        .anyMatch(it ->
            it.getCommandSpec().optionsMap().containsKey(name) || isOptionOfSubcommand(it, name));
  }

  /// Like etcdctl, distinguishes an invalid argument or ID from an unknown command or a malformed
  /// option.
  private static int exitCode(ParameterException error) {
    ArgSpec argument = error.getArgSpec();
    if (argument != null && argument.isOption() && argument.type().isEnum()) {
      return ExitCode.UNSUPPORTED;
    }
    boolean isBadArgument =
        switch (error) {
          case MissingParameterException missing ->
              missing.getMissing().stream().anyMatch(ArgSpec::required);
          case UnmatchedArgumentException unmatched ->
              !unmatched.isUnknownOption() && error.getCommandLine().getSubcommands().isEmpty();
          default ->
              argument != null && (argument.isPositional() || argument.converters().length > 0);
        };
    return isBadArgument ? ExitCode.BAD_ARGUMENTS : ExitCode.ERROR;
  }

  private int reportFailure(Exception error, CommandLine command) throws Exception {
    int defaultCode = command.getCommandSpec().exitCodeOnExecutionException();
    String message = String.valueOf(error.getMessage());
    return switch (error) {
      case CommandException failure when failure.exitCode() == ExitCode.BROKEN_PIPE ->
          ExitCode.BROKEN_PIPE;
      case CommandException failure -> report(failure.exitCode(), message);
      case UnsupportedFormatException _ -> report(ExitCode.UNSUPPORTED, message);
      case RpcException _ when message.startsWith("etcdserver: authentication failed") ->
          report(ExitCode.BAD_CONNECTION, message);
      case RpcException failure when Rpcs.isNotKvorum(failure) ->
          report(ExitCode.UNSUPPORTED, Rpcs.describe(failure));
      case RpcException failure -> report(defaultCode, Rpcs.describe(failure));
      case IOException _ -> report(defaultCode, ErrorMessages.of(error));
      default -> throw error;
    };
  }

  private int report(int exitCode, String message) {
    boolean isFailure = exitCode != ExitCode.ALREADY_DONE && exitCode != ExitCode.NOT_VERIFIED;
    context.warn(isFailure ? "Error: " + message : message);
    return exitCode;
  }
}
