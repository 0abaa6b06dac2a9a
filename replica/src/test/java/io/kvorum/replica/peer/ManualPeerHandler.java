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
  final List<PendingRequest<PeerResponse.TimeToLive>> ttlRequests = new ArrayList<>();

  final List<ByteString> changes = new ArrayList<>();

  final Map<Long, Reply<PeerResponse.Hash>> hashes = new TreeMap<>();

  record PendingRequest<RespT extends PeerResponse>(
      LeaseId lease, Executor replyExecutor, Reply<RespT> reply) {
    void respond(RespT response) {
      replyExecutor.execute(() -> reply.respond(response));
    }

    void reject(CallFailure.RejectionReason reason) {
      replyExecutor.execute(() -> reply.reject(reason));
    }
  }

  @Override
  public void keepAlive(
      LeaseId lease, Executor replyExecutor, Reply<PeerResponse.KeepAlive> reply) {
    keepAlives.add(new PendingRequest<>(lease, replyExecutor, reply));
  }

  @Override
  public void timeToLive(
      LeaseId lease, Executor replyExecutor, Reply<PeerResponse.TimeToLive> reply) {
    ttlRequests.add(new PendingRequest<>(lease, replyExecutor, reply));
  }

  @Override
  public void proposeChange(
      ByteString command, Executor replyExecutor, Reply<PeerResponse.Change> reply) {
    changes.add(command);
  }

  @Override
  public void hash(long revision, Executor replyExecutor, Reply<PeerResponse.Hash> reply) {
    hashes.put(revision, reply);
  }

  @Override
  public void version(Executor replyExecutor, Reply<PeerResponse.Version> reply) {
    replyExecutor.execute(() -> reply.respond(new PeerResponse.Version("3.7.0", 2)));
  }

  @Override
  public void admin(
      PeerRequest.Admin request, Executor replyExecutor, Reply<PeerResponse.Admin> reply) {
    replyExecutor.execute(() -> reply.reject(CallFailure.RejectionReason.UNSUPPORTED));
  }
}
