package io.kvorum.cli.command;

import io.kvorum.client.core.RpcClient;
import java.io.Console;
import java.util.Optional;

/// How a client authenticates. As in etcdctl, credentials are sent even over plaintext connections.
public interface CommandCredentials {
  RpcClient.Builder applyTo(RpcClient.Builder builder);

  /// Resolves the user and password options, prompting if neither contains the password.
  ///
  /// @param user `name`, `name:password`, or empty for anonymous access
  static CommandCredentials of(String user, String password) {
    if (user.isEmpty()) {
      return builder -> builder;
    }
    String[] parts = password.isEmpty() ? user.split(":", 2) : new String[] {user, password};
    String secret = parts.length == 2 ? parts[1] : readPassword("Password: ", ExitCode.ERROR);
    return builder -> builder.credentials(parts[0], secret).allowPlaintextCredentials();
  }

  static CommandCredentials fromToken(String token) {
    return builder -> builder.token(token).allowPlaintextCredentials();
  }

  /// Reads a password from the terminal without echoing it.
  ///
  /// @param exitCode the exit code if there is no terminal
  static String readPassword(String prompt, int exitCode) {
    return Optional.ofNullable(System.console())
        .filter(Console::isTerminal)
        .map(console -> console.readPassword("%s", prompt))
        .map(String::new)
        .orElseThrow(() ->
            new CommandException(exitCode, "cannot prompt for a password without a terminal"));
  }
}
