package io.kvorum.replica.peer;

import com.google.protobuf.ByteString;
import io.kvorum.lease.LeaseId;
import java.util.concurrent.Executor;

/// Answers questions from other members, with one method for each. The event loop of the peers'
/// connections calls them, so they must not block.
///
/// Every question gets exactly one reply, which any thread may give. The executor `replies` runs a
/// task at once, and sends all replies that the task gives in one note.
public interface PeerHandler {
  void keepAlive(LeaseId lease, Executor replies, Reply<PeerAnswer.KeepAlive> reply);

  void timeToLive(LeaseId lease, Executor replies, Reply<PeerAnswer.TimeToLive> reply);

  void change(ByteString command, Executor replies, Reply<PeerAnswer.Change> reply);

  void hash(long revision, Executor replies, Reply<PeerAnswer.Hash> reply);

  void version(Executor replies, Reply<PeerAnswer.Version> reply);

  /// Answers one question. Exactly one of its methods must be called, and only once.
  interface Reply<A extends PeerAnswer> {
    void answer(A answer);

    void refuse(CallFailure.Refusal why);
  }
}
