package io.kvorum.cli.ctl;

import java.util.List;
import java.util.Optional;

/// `version`: prints the version of this program and of the API that it uses.
final class VersionCommand {
  private static final String API_VERSION = "3.7";

  private VersionCommand() {}

  static Command command() {
    return new Command(
        "version", "", "Shows the version of this program.", List.of(), VersionCommand::run);
  }

  private static void run(Invocation call) {
    String version =
        Optional.ofNullable(Main.class.getPackage().getImplementationVersion()).orElse("unknown");
    call.streams()
        .output()
        .append("kvorum ctl version: " + version + "\nAPI version: " + API_VERSION + "\n");
  }
}
