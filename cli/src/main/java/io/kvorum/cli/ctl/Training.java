package io.kvorum.cli.ctl;

import java.util.List;

/// Runs ordinary commands in one process while the JVM records the AOT cache of `kvorum ctl`, so
/// that the cache contains the classes of all of them. Needs a server at the endpoint that
/// `ETCDCTL_ENDPOINTS` names.
public final class Training {
  private static final List<String> COMMANDS =
      List.of(
          "put training/key value",
          "get --prefix training/",
          "get training/key -w json",
          "get training/key -w fields",
          "watch training/key --rev 1 -- false",
          "del training/key",
          "lease grant 1",
          "lease list",
          "member list",
          "member list -w table",
          "endpoint health",
          "endpoint status -w json",
          "endpoint status -w table",
          "alarm list");

  private Training() {}

  public static void main(String[] arguments) {
    Interruption interruption = new Interruption();
    for (String command : COMMANDS) {
      int _ = Main.run(InputLines.words(command), interruption);
    }
    interruption.exit(0);
  }
}
