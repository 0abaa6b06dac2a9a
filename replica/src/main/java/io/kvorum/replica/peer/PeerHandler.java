package io.kvorum.replica.peer;

import com.google.protobuf.ByteString;
import io.kvorum.lease.LeaseId;
import java.util.concurrent.Executor;

/// Serves requests from other members. Methods are called on the peer event loop and must not
/// block.
///
/// Every request must get exactly one reply, from any thread. The `replies` executor runs a task
/// inline and then sends all the replies it produced in a single message.
public interface PeerHandler {
  void keepAlive(LeaseId lease, Executor replies, Reply<PeerResponse.KeepAlive> reply);

  void timeToLive(LeaseId lease, Executor replies, Reply<PeerResponse.TimeToLive> reply);

  void change(ByteString command, Executor replies, Reply<PeerResponse.Change> reply);

  void hash(long revision, Executor replies, Reply<PeerResponse.Hash> reply);

  void version(Executor replies, Reply<PeerResponse.Version> reply);

  /// Completes one request. Call exactly one method, once.
  interface Reply<A extends PeerResponse> {
    void respond(A response);

    void reject(CallFailure.RejectionReason reason);
  }
}
