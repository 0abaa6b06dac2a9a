package io.kvorum.cli.ctl;

import io.kvorum.client.Auth;
import io.kvorum.client.ClientException;
import java.util.List;

/// `auth …`: turns access control on and off.
final class AuthCommands {
  private static final String ROOT = "root";

  private AuthCommands() {}

  static Command enable() {
    return new Command(
        "auth enable",
        "",
        "Turns access control on. There must be a user `root`.",
        List.of(),
        AuthCommands::enable);
  }

  private static void enable(Invocation call) {
    refuseWords(call, "auth enable command does not accept any arguments");
    Auth auth = call.client().auth();
    try {
      var _ = Invocation.await(auth.enable());
    } catch (ClientException e) {
      if (!"etcdserver: root user does not have root role".equals(e.getMessage())) {
        throw e;
      }
      addRootRole(auth);
      var _ = Invocation.await(auth.enable());
    }
    call.streams().output().append("Authentication Enabled\n");
  }

  private static void addRootRole(Auth auth) {
    var _ = Invocation.await(auth.addRole(ROOT));
    var _ = Invocation.await(auth.grantRole(ROOT, ROOT));
  }

  private static void refuseWords(Invocation call, String usage) {
    if (!call.given().words().isEmpty()) {
      throw Failure.badArguments(usage);
    }
  }

  static Command disable() {
    return new Command(
        "auth disable", "", "Turns access control off.", List.of(), AuthCommands::disable);
  }

  private static void disable(Invocation call) {
    refuseWords(call, "auth disable command does not accept any arguments");
    var _ = Invocation.await(call.client().auth().disable());
    call.streams().output().append("Authentication Disabled\n");
  }

  static Command status() {
    return new Command(
        "auth status", "", "Tells whether access control is on.", List.of(), AuthCommands::status);
  }

  private static void status(Invocation call) {
    refuseWords(call, "auth status command does not accept any arguments");
    call.form().authStatus(Invocation.await(call.client().auth().status()));
  }
}
