package io.kvorum.cli.admin;

import com.google.protobuf.ByteString;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The argument of a command that lists what is under a prefix, such as `ls`.
final class PrefixArgument {
  @Parameters(arity = "0..1", description = "Consider only the keys that start with this.")
  private ByteString prefix = ByteString.EMPTY;

  /// Accepted so that a prefix can be written in the same way for every command.
  @Option(names = "--prefix", description = "No effect: the argument is always a prefix.")
  boolean ignored;

  ByteString value() {
    return prefix;
  }
}
