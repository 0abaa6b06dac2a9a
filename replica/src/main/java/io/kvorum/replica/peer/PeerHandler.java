package io.kvorum.replica.peer;

import com.google.protobuf.ByteString;
import io.kvorum.lease.LeaseId;
import java.util.concurrent.Executor;

/// Serves requests from other members. Methods are called on the peer event loop and must not
/// block.
///
/// Every request must get exactly one reply, which may be sent from any thread. `replyExecutor`
/// runs a task inline and then sends all the replies it produced in a single message.
public interface PeerHandler {
  void keepAlive(LeaseId lease, Executor replyExecutor, Reply<PeerResponse.KeepAlive> reply);

  void timeToLive(LeaseId lease, Executor replyExecutor, Reply<PeerResponse.TimeToLive> reply);

  void proposeChange(ByteString command, Executor replyExecutor, Reply<PeerResponse.Change> reply);

  void hash(long revision, Executor replyExecutor, Reply<PeerResponse.Hash> reply);

  void version(Executor replyExecutor, Reply<PeerResponse.Version> reply);

  void admin(PeerRequest.Admin request, Executor replyExecutor, Reply<PeerResponse.Admin> reply);

  /// Completes one request. Call exactly one method, once.
  interface Reply<RespT extends PeerResponse> {
    void respond(RespT response);

    void reject(CallFailure.RejectionReason reason);
  }
}
