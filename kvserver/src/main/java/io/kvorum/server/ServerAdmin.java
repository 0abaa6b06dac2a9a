package io.kvorum.server;

import io.kvorum.common.ErrorMessages;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.raft.node.RaftStatus;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.proto.command.LogCommand;
import io.kvorum.replica.read.LinearizableReads;
import io.kvorum.replica.read.ReadFailure;
import io.kvorum.replica.state.ClusterState;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/// In-process access to a member for `kvorum-embedded`, which bypasses the client port and
/// authentication (decision 23). A standalone server never uses it.
///
/// Every future completes within about the [request timeout][KvorumServer#requestTimeout], on one
/// of the member's threads, so dependent actions must not block. While the server repairs or
/// replaces its data, it behaves like one that has stopped. Thread-safe.
public final class ServerAdmin {
  /// A constant, because the read barrier keeps state for each executor that it sees.
  private static final Executor DIRECT = Runnable::run;

  private final KvorumServer server;

  /// A request failed because the member has no quorum, is overloaded, or has stopped.
  public static final class UnavailableException extends Exception {
    private static final long serialVersionUID = 1;

    UnavailableException(String message) {
      super(message);
    }
  }

  ServerAdmin(KvorumServer server) {
    this.server = server;
  }

  private Replica replica() {
    return server.member().replica();
  }

  /// Returns this member's ID, role, term, and leader.
  public RaftStatus status() {
    return replica().raft().status();
  }

  /// Returns the members and alarms that this member has applied.
  public ClusterState clusterState() {
    return replica().clusterState();
  }

  /// Returns the store, which must only be read. Once the member has stopped, reads throw
  /// [IllegalStateException].
  public MvccStore store() {
    return replica().storage().store();
  }

  /// Proposes a command on behalf of the member itself, and completes once this member has applied
  /// it. The command must be well formed: it skips the gRPC services' validation, including the
  /// quorum checks for membership changes.
  ///
  /// The future fails with [UnavailableException], in which case the command may still take effect.
  public CompletableFuture<ApplyResult> propose(LogCommand.Builder command) {
    return replica()
        .proposals()
        .propose("execute a request of the embedded server", command)
        .exceptionallyCompose(failure ->
            CompletableFuture.failedFuture(new UnavailableException(ErrorMessages.of(failure))));
  }

  /// Completes once this member has applied everything that was committed before this call, which
  /// also proves that a quorum follows its leader. The future fails with [UnavailableException].
  public CompletableFuture<Void> readBarrier() {
    CompletableFuture<Void> ready = new CompletableFuture<>();
    replica()
        .reads()
        .whenReady(
            DIRECT,
            new LinearizableReads.Callback() {
              @Override
              public void onReadReady() {
                ready.complete(null);
              }

              @Override
              public void onFailure(ReadFailure failure) {
                ready.completeExceptionally(new UnavailableException("read failed: " + failure));
              }
            });
    return ready;
  }

  /// Asks the leader to transfer leadership to this member. The request can be dropped without
  /// notice, and it is safe to repeat.
  public void requestLeadership() {
    replica().transfers().requestLeadership();
  }

  /// Stops the member as if its process had been killed: resets its client connections, keeps
  /// in-flight requests from getting a response, and neither transfers leadership nor flushes the
  /// store. In all other respects, this method behaves like [KvorumServer#close], and only the
  /// first call to either has an effect.
  public void crash() {
    server.crash();
  }
}
