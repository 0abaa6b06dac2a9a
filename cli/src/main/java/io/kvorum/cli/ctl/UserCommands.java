package io.kvorum.cli.ctl;

import io.kvorum.cli.ctl.flag.Flag;
import io.kvorum.cli.ctl.form.Form;
import io.kvorum.cli.ctl.golang.Utf8;
import io.kvorum.client.Auth;
import io.kvorum.proto.etcd.AuthUserAddResponse;
import io.kvorum.proto.etcd.AuthUserChangePasswordResponse;
import io.kvorum.proto.etcd.AuthUserDeleteResponse;
import io.kvorum.proto.etcd.AuthUserGetResponse;
import io.kvorum.proto.etcd.AuthUserGrantRoleResponse;
import io.kvorum.proto.etcd.AuthUserRevokeRoleResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Scanner;

/// `user …`: shows and changes users.
final class UserCommands {
  private static final Flag INTERACTIVE =
      new Flag(
          "interactive",
          (char) 0,
          Flag.Kind.SWITCH,
          "true",
          "ask for the password on the terminal; else read it from the standard input");

  private UserCommands() {}

  private static List<String> words(Invocation call, int count, String usage) {
    List<String> words = call.given().words();
    if (words.size() != count) {
      throw Failure.badArguments(usage);
    }
    return words;
  }

  static Command add() {
    return new Command(
        "user add",
        "<name>[:password]",
        "Adds a user.",
        List.of(
            INTERACTIVE,
            Flag.text("new-user-password", "", "the password of the new user"),
            Flag.toggle("no-password", "the user can only be identified by a certificate")),
        UserCommands::add);
  }

  private static void add(Invocation call) {
    String word = words(call, 1, "user add command requires user name as its argument").get(0);
    if (call.given().isOn("no-password")) {
      added(call, word, Invocation.await(call.client().auth().addUserWithoutPassword(name(word))));
      return;
    }
    String given = call.given().text("new-user-password");
    String[] parts = given.isEmpty() ? word.split(":", 2) : new String[] {word, given};
    if (given.isEmpty() && parts.length == 2 && parts[0].isEmpty()) {
      throw Failure.badArguments("empty user name is not allowed");
    }
    String password = parts.length == 2 ? Utf8.decode(parts[1]) : newPassword(call, word);
    added(call, parts[0], Invocation.await(call.client().auth().addUser(name(parts[0]), password)));
  }

  private static String name(String word) {
    return Utf8.decode(word);
  }

  private static void added(Invocation call, String word, AuthUserAddResponse response) {
    call.form().authChanged("User " + word + " created", response, response.getHeader());
  }

  private static String newPassword(Invocation call, String user) {
    if (!call.given().isOn("interactive")) {
      Scanner input = new Scanner(call.streams().input(), StandardCharsets.UTF_8);
      return input.hasNext() ? input.next() : "";
    }
    String password = Credentials.ask("Password of " + name(user) + ": ", Failure.BAD_ARGUMENTS);
    if (password.isEmpty()) {
      throw Failure.badArguments("empty password");
    }
    String again =
        Credentials.ask(
            "Type password of " + name(user) + " again for confirmation: ", Failure.BAD_ARGUMENTS);
    if (!password.equals(again)) {
      throw Failure.badArguments("given passwords are different");
    }
    return password;
  }

  static Command delete() {
    return new Command("user delete", "<name>", "Deletes a user.", List.of(), UserCommands::delete);
  }

  private static void delete(Invocation call) {
    String user = words(call, 1, "user delete command requires user name as its argument").get(0);
    AuthUserDeleteResponse response = Invocation.await(call.client().auth().deleteUser(name(user)));
    call.form().authChanged("User " + user + " deleted", response, response.getHeader());
  }

  static Command get() {
    return new Command(
        "user get",
        "<name>",
        "Shows the roles of a user.",
        List.of(Flag.toggle("detail", "show the permissions of the roles")),
        UserCommands::get);
  }

  private static void get(Invocation call) {
    String user = words(call, 1, "user get command requires user name as its argument").get(0);
    Auth auth = call.client().auth();
    Form form = call.form();
    AuthUserGetResponse response = Invocation.await(auth.user(name(user)));
    if (!call.given().isOn("detail")) {
      form.user(user, response);
      return;
    }
    call.streams().output().append("User: ").append(user).append('\n');
    for (String role : response.getRolesList()) {
      call.streams().output().append('\n');
      form.role(Utf8.encode(role), Invocation.await(auth.role(role)));
    }
  }

  static Command list() {
    return new Command("user list", "", "Lists the users.", List.of(), UserCommands::list);
  }

  private static void list(Invocation call) {
    var _ = words(call, 0, "user list command requires no arguments");
    call.form().users(Invocation.await(call.client().auth().users()));
  }

  static Command changePassword() {
    return new Command(
        "user passwd",
        "<name>",
        "Changes the password of a user.",
        List.of(INTERACTIVE),
        UserCommands::changePassword);
  }

  private static void changePassword(Invocation call) {
    String user = words(call, 1, "user passwd command requires user name as its argument").get(0);
    AuthUserChangePasswordResponse response =
        Invocation.await(call.client().auth().changePassword(name(user), newPassword(call, user)));
    call.form().authChanged("Password updated", response, response.getHeader());
  }

  static Command grantRole() {
    return new Command(
        "user grant-role",
        "<name> <role>",
        "Grants a role to a user.",
        List.of(),
        UserCommands::grantRole);
  }

  private static void grantRole(Invocation call) {
    List<String> words =
        words(call, 2, "user grant command requires user name and role name as its argument");
    String user = words.get(0);
    String role = words.get(1);
    AuthUserGrantRoleResponse response =
        Invocation.await(call.client().auth().grantRole(name(user), name(role)));
    call.form()
        .authChanged(
            "Role " + role + " is granted to user " + user, response, response.getHeader());
  }

  static Command revokeRole() {
    return new Command(
        "user revoke-role",
        "<name> <role>",
        "Takes a role from a user.",
        List.of(),
        UserCommands::revokeRole);
  }

  private static void revokeRole(Invocation call) {
    List<String> words =
        words(call, 2, "user revoke-role requires user name and role name as its argument");
    String user = words.get(0);
    String role = words.get(1);
    AuthUserRevokeRoleResponse response =
        Invocation.await(call.client().auth().revokeRole(name(user), name(role)));
    call.form()
        .authChanged(
            "Role " + role + " is revoked from user " + user, response, response.getHeader());
  }
}
