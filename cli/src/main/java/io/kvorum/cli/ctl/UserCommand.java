package io.kvorum.cli.ctl;

import static io.kvorum.cli.command.Rpcs.await;
import static java.util.stream.Collectors.joining;

import io.kvorum.cli.command.CommandContext;
import io.kvorum.cli.command.CommandCredentials;
import io.kvorum.cli.command.CommandException;
import io.kvorum.cli.command.ExitCode;
import io.kvorum.cli.command.InputLines;
import io.kvorum.client.core.AuthClient;
import io.kvorum.proto.etcd.AuthUserGetResponse;
import java.io.IOException;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "user", description = "Manage users.")
record UserCommand(CommandContext context) {
  @Command(description = "Add a user.")
  void add(
      @Parameters(paramLabel = "<name[:password]>") String user,
      @Option(
              names = "--new-user-password",
              paramLabel = "<password>",
              description = "The new user's password.")
          @Nullable String password,
      @Option(names = "--no-password", description = "Allow only certificate authentication.")
          boolean noPassword,
      @Mixin PasswordInput input) {
    if (noPassword) {
      context.print(auth().addUserWithoutPassword(user), "User " + user + " created");
      return;
    }
    String[] parts =
        password == null || password.isEmpty() ? user.split(":", 2) : new String[] {user, password};
    String name = parts[0];
    if (name.isEmpty()) {
      throw CommandException.badArguments("the user name must not be empty");
    }
    String secret = parts.length == 2 ? requireNonEmpty(parts[1]) : input.read(context, name);
    context.print(auth().addUser(name, secret), "User " + name + " created");
  }

  @Command(description = "Delete a user.")
  void delete(@Parameters(paramLabel = "<name>") String name) {
    context.print(auth().deleteUser(name), "User " + name + " deleted");
  }

  @Command(description = "Show a user's roles.")
  void get(
      @Parameters(paramLabel = "<name>") String name,
      @Option(names = "--detail", description = "Also show each role's permissions.")
          boolean detail) {
    AuthClient auth = auth();
    AuthUserGetResponse user = await(auth.user(name));
    if (!detail) {
      String roles = user.getRolesList().stream().map(role -> " " + role).collect(joining());
      context.printer().print(user, "User: " + name + "\nRoles:" + roles);
      return;
    }
    context.println("User: " + name);
    for (String role : user.getRolesList()) {
      context.println("");
      context.print(auth.role(role), "Role " + role);
    }
  }

  @Command(description = "List all users.")
  void list() {
    context.print(auth().users());
  }

  @Command(name = "passwd", description = "Change a user's password.")
  void changePassword(@Parameters(paramLabel = "<name>") String name, @Mixin PasswordInput input) {
    context.print(auth().changePassword(name, input.read(context, name)), "Password updated");
  }

  @Command(name = "grant-role", description = "Grant a role to a user.")
  void grantRole(
      @Parameters(paramLabel = "<name>") String name,
      @Parameters(paramLabel = "<role>") String role) {
    context.print(auth().grantRole(name, role), "Role " + role + " is granted to user " + name);
  }

  @Command(name = "revoke-role", description = "Revoke a role from a user.")
  void revokeRole(
      @Parameters(paramLabel = "<name>") String name,
      @Parameters(paramLabel = "<role>") String role) {
    context.print(auth().revokeRole(name, role), "Role " + role + " is revoked from user " + name);
  }

  private static String requireNonEmpty(String password) {
    if (password.isEmpty()) {
      throw CommandException.badArguments("the password must not be empty");
    }
    return password;
  }

  private AuthClient auth() {
    return context.client().auth();
  }

  /// Reads a new password from the terminal or from stdin.
  static final class PasswordInput {
    /// It is invisible in a file, so nobody would type it when logging in.
    private static final Pattern SURROUNDING_SPACE = Pattern.compile("^[\\h\\v]|[\\h\\v]$");

    @Option(
        names = "--interactive",
        fallbackValue = "true",
        description = "Prompt for the password (default). If false, read a line from stdin.")
    private boolean interactive = true;

    String read(CommandContext context, String user) {
      if (!interactive) {
        return requireNonEmpty(readLine(context));
      }
      String password = requireNonEmpty(prompt("Password for " + user + ": "));
      if (!password.equals(prompt("Confirm the password: "))) {
        throw CommandException.badArguments("the passwords do not match");
      }
      return password;
    }

    private static String readLine(CommandContext context) {
      try {
        String password = InputLines.readVerbatim(context.host().in());
        if (SURROUNDING_SPACE.matcher(password).find()) {
          throw CommandException.invalidInput(
              "the password on stdin begins or ends with white space; remove it");
        }
        return password;
      } catch (IOException e) {
        throw new CommandException(e);
      }
    }

    private static String prompt(String text) {
      return CommandCredentials.readPassword(text, ExitCode.BAD_ARGUMENTS);
    }
  }
}
