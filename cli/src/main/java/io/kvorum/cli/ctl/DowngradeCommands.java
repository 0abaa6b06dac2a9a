package io.kvorum.cli.ctl;

import io.kvorum.proto.etcd.DowngradeRequest.DowngradeAction;
import java.util.List;

/// `downgrade …`: asks whether the cluster can be downgraded. Kvorum answers a request to do so
/// with the way back to an older version; an etcd cluster begins with it.
final class DowngradeCommands {
  private DowngradeCommands() {}

  static Command validate() {
    return new Command(
        "downgrade validate",
        "<version>",
        "Tells whether a downgrade to this version is allowed.",
        List.of(),
        call -> run(call, DowngradeAction.VALIDATE, target(call)));
  }

  static Command enable() {
    return new Command(
        "downgrade enable",
        "<version>",
        "Starts a downgrade to this version.",
        List.of(),
        call -> run(call, DowngradeAction.ENABLE, target(call)));
  }

  static Command cancel() {
    return new Command(
        "downgrade cancel",
        "",
        "Cancels a downgrade.",
        List.of(),
        call -> run(call, DowngradeAction.CANCEL, ""));
  }

  private static String target(Invocation call) {
    List<String> words = call.given().words();
    if (words.isEmpty()) {
      throw Failure.badArguments("TARGET_VERSION not provided");
    }
    if (words.size() > 1) {
      throw Failure.badArguments("too many arguments");
    }
    if (words.get(0).isEmpty()) {
      throw Failure.badArguments("target version not provided");
    }
    return words.get(0);
  }

  private static void run(Invocation call, DowngradeAction action, String version) {
    call.form()
        .downgrade(
            action, Invocation.await(call.client().maintenance().downgrade(action, version)));
  }
}
