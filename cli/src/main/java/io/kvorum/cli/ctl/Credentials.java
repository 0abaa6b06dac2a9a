package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Given;
import io.kvorum.cli.ctl.golang.Utf8;
import io.kvorum.client.Client;
import java.io.Console;
import java.util.Arrays;
import java.util.Optional;

/// Who runs a command, according to `--user`, `--password` and `--auth-jwt-token`. The other
/// cluster of `make-mirror` and `mirror` has `--dest-user` and `--dest-password`, or `--from-user`
/// and `--from-password`.
interface Credentials {
  /// Completes the settings of a client. As with etcdctl, secrets are sent without TLS if the
  /// connection has none.
  Client.Builder addTo(Client.Builder client);

  /// Evaluates the flags. Asks for the password if they do not have it.
  static Credentials of(Given flags) {
    String token = flags.text("auth-jwt-token");
    if (!token.isEmpty()) {
      return client -> client.token(token).sendSecretsUnencrypted();
    }
    return of(flags, "", "Password: ");
  }

  /// Like [#of], for another cluster.
  ///
  /// @param prefix the beginning of the flags' names
  /// @param prompt asks for the password
  static Credentials ofOther(Given flags, String prefix, String prompt) {
    return of(flags, prefix, prompt);
  }

  private static Credentials of(Given flags, String prefix, String prompt) {
    String user = Utf8.decode(flags.text(prefix + "user"));
    if (user.isEmpty()) {
      return client -> client;
    }
    String password = Utf8.decode(flags.text(prefix + "password"));
    if (!password.isEmpty()) {
      return ofUser(user, password);
    }
    String[] parts = user.split(":", 2);
    return parts.length == 2
        ? ofUser(parts[0], parts[1])
        : ofUser(user, ask(prompt, Failure.FAILED));
  }

  private static Credentials ofUser(String name, String password) {
    return client -> client.credentials(name, password).sendSecretsUnencrypted();
  }

  /// Reads a password from the terminal, which does not show it.
  ///
  /// @param status the exit status if there is no terminal
  static String ask(String prompt, int status) {
    char[] typed =
        Optional.ofNullable(System.console())
            .filter(Console::isTerminal)
            .map(console -> console.readPassword("%s", prompt))
            .orElseThrow(
                () ->
                    new Failure(
                        status, "failed to ask password: the standard input is no terminal"));
    String password = new String(typed);
    Arrays.fill(typed, ' ');
    return password;
  }
}
