package io.kvorum.chain;

import java.util.ArrayList;
import java.util.List;

/// A running member, with a client.
///
/// @param isEtcd whether etcd runs it
record Node(Member member, boolean isEtcd, Program.Server server, StoreClient client) {

  /// Returns a command line that addresses this member, as root if the model has auth enabled.
  List<String> command(StoreModel model, Object... arguments) {
    return model.isAuthEnabled ? commandAsRoot(arguments) : anonymousCommand(arguments);
  }

  List<String> commandAsRoot(Object... arguments) {
    List<String> command = anonymousCommand(arguments);
    command.add("--user=" + StoreClient.ROOT_CREDENTIALS);
    return command;
  }

  private List<String> anonymousCommand(Object... arguments) {
    List<String> command = new ArrayList<>(Chain.strings(arguments));
    command.add("--endpoints=" + member.endpoint());
    command.add("--command-timeout=1m");
    return command;
  }

  void stop() {
    client.close();
    server.stop();
  }

  void kill() {
    client.close();
    server.kill();
  }
}
