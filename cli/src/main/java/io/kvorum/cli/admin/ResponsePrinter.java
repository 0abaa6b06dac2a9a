package io.kvorum.cli.admin;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.ExitCode;
import io.kvorum.cli.output.OutputFormat;
import io.kvorum.cli.output.UnsupportedFormatException;
import java.util.function.Consumer;

/// Prints responses as text, or with `-w json` as one line each, in the JSON gateway's encoding.
final class ResponsePrinter {
  private final CommandContext context;
  private final boolean isJson;

  ResponsePrinter(CommandContext context) {
    if (context.format() == OutputFormat.FIELDS) {
      throw new UnsupportedFormatException();
    }
    this.context = context;
    this.isJson = context.format() == OutputFormat.JSON;
  }

  boolean isJson() {
    return isJson;
  }

  /// Prints and flushes a response.
  ///
  /// @param asText prints it unless the format is JSON
  /// @throws CommandException if stdout was closed, for example by `head`
  <R extends Message> void print(R response, Consumer<R> asText) {
    if (isJson) {
      context.println(toJson(response));
    } else {
      asText.accept(response);
    }
    if (context.host().out().checkError()) {
      throw new CommandException(ExitCode.BROKEN_PIPE, "cannot write to stdout");
    }
  }

  /// Prints a message for people, which must stay out of a JSON stream.
  void note(String line) {
    if (isJson) {
      context.warn(line);
    } else {
      context.println(line);
    }
  }

  static String toJson(Message response) {
    try {
      return Escaping.json(
          JsonFormat.printer()
              .preservingProtoFieldNames()
              .alwaysPrintFieldsWithNoPresence()
              .omittingInsignificantWhitespace()
              .print(response));
    } catch (InvalidProtocolBufferException e) {
      throw new CommandException(e);
    }
  }
}
