package io.kvorum.replica.peer;

import com.google.protobuf.Int64Value;
import com.google.protobuf.StringValue;
import io.kvorum.lease.LeaseId;
import io.kvorum.replica.proto.peer.CallResponse.RejectionReason;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/// Queues the requests for a method, which takes a lease ID, until the test responds to them.
final class ManualPeerHandler implements PeerRpc.Handler<Int64Value, StringValue> {
  static final PeerMethod<Int64Value, StringValue> METHOD =
      new PeerMethod<>("renew", Int64Value.parser(), StringValue.parser());

  final List<PendingRequest> keepAlives = new ArrayList<>();

  record PendingRequest(LeaseId lease, Executor replyExecutor, PeerRpc.Reply<StringValue> reply) {
    void respond(StringValue response) {
      replyExecutor.execute(() -> reply.respond(response));
    }

    void reject(RejectionReason reason) {
      replyExecutor.execute(() -> reply.reject(reason));
    }
  }

  @Override
  public void handle(Int64Value lease, Executor replyExecutor, PeerRpc.Reply<StringValue> reply) {
    keepAlives.add(new PendingRequest(new LeaseId(lease.getValue()), replyExecutor, reply));
  }
}
