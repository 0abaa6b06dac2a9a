package io.kvorum.chain;

import java.io.IOException;
import java.util.List;

/// A way to run a server and its commands: one build of Kvorum, or etcd.
interface Program {
  /// Starts a member, and returns once it serves clients.
  Server start(Member member) throws IOException;

  /// Runs `kvorum snapshot`, or `etcdutl snapshot`.
  ///
  /// @throws IOException if the command fails; the message includes its output
  void snapshot(List<String> arguments) throws IOException;

  /// Like [#snapshot], for `kvorum ctl` or `etcdctl`.
  void ctl(List<String> arguments) throws IOException;

  /// A running member. Both methods can be called again once it has stopped.
  interface Server {
    /// Shuts it down gracefully.
    void stop();

    /// Stops it without letting it flush its store.
    void kill();
  }
}
