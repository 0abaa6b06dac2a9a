package io.kvorum.replica.peer;

import com.google.protobuf.ByteString;
import io.kvorum.lease.LeaseId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;

/// Queues peer requests until the test responds to them.
final class ManualPeerHandler implements PeerHandler {
  final List<PendingRequest<PeerResponse.KeepAlive>> keepAlives = new ArrayList<>();
  final List<PendingRequest<PeerResponse.TimeToLive>> timesToLive = new ArrayList<>();

  final List<ByteString> changes = new ArrayList<>();

  final Map<Long, Reply<PeerResponse.Hash>> hashes = new TreeMap<>();

  record PendingRequest<A extends PeerResponse>(LeaseId lease, Executor replies, Reply<A> reply) {
    void respond(A response) {
      replies.execute(() -> reply.respond(response));
    }

    void reject(CallFailure.RejectionReason why) {
      replies.execute(() -> reply.reject(why));
    }
  }

  @Override
  public void keepAlive(LeaseId lease, Executor replies, Reply<PeerResponse.KeepAlive> reply) {
    keepAlives.add(new PendingRequest<>(lease, replies, reply));
  }

  @Override
  public void timeToLive(LeaseId lease, Executor replies, Reply<PeerResponse.TimeToLive> reply) {
    timesToLive.add(new PendingRequest<>(lease, replies, reply));
  }

  @Override
  public void change(ByteString command, Executor replies, Reply<PeerResponse.Change> reply) {
    changes.add(command);
  }

  @Override
  public void hash(long revision, Executor replies, Reply<PeerResponse.Hash> reply) {
    hashes.put(revision, reply);
  }

  @Override
  public void version(Executor replies, Reply<PeerResponse.Version> reply) {
    replies.execute(() -> reply.respond(new PeerResponse.Version("3.7.0", 2)));
  }
}
