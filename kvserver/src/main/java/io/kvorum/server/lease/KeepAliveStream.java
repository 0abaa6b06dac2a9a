package io.kvorum.server.lease;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.auth.RequiredAccess.Right;
import io.kvorum.replica.lease.LeaseFailure;
import io.kvorum.replica.lease.Lessor;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.rpc.AccessControl;
import io.kvorum.server.rpc.GrpcErrors;
import io.kvorum.server.rpc.ResponseHeaders;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Executor;

/// Serves one keep-alive stream, responding to every request in order (spec/api.md §3.4). Up to
/// [#MAX_OPEN_REQUESTS] requests are in flight at a time, and another is read only after a response
/// is sent, which applies backpressure to slow consumers. Renewing a lease requires write
/// permission on all its attached keys.
///
/// Confined to the call's event loop.
final class KeepAliveStream implements StreamObserver<LeaseKeepAliveRequest> {
  /// Clients renew all their leases together, so renewals must be pipelined.
  static final int MAX_OPEN_REQUESTS = 256;

  /// The heap footprint of an in-flight request.
  private static final int OPEN_REQUEST_BYTES = 512;

  private final CallAccount account = CallAccount.current();
  private final ServerCallStreamObserver<LeaseKeepAliveResponse> call;
  private final Lessor lessor;
  private final ResponseHeaders headers;
  private final AccessControl access;
  private final Executor checks;
  private final Executor loop;
  private final Queue<OpenRequest> openRequests = new ArrayDeque<>();
  private boolean clientDone;
  private boolean ended;

  /// @param checks runs authorization for leases with many keys
  KeepAliveStream(
      ServerCallStreamObserver<LeaseKeepAliveResponse> call,
      Lessor lessor,
      ResponseHeaders headers,
      AccessControl access,
      Executor checks,
      Executor loop) {
    this.checks = checks;
    this.call = call;
    this.lessor = lessor;
    this.headers = headers;
    this.access = access;
    this.loop = loop;
    call.disableAutoRequest();
    call.setOnCancelHandler(() -> ended = true);
    call.setOnReadyHandler(this::sendAnswers);
    call.request(MAX_OPEN_REQUESTS);
  }

  @Override
  public void onNext(LeaseKeepAliveRequest request) {
    if (ended) {
      return;
    }
    LeaseId lease = new LeaseId(request.getID());
    OpenRequest open = new OpenRequest(request.getID(), access.head());
    openRequests.add(open);
    account.charge(OPEN_REQUEST_BYTES);
    access.authorizeLeases(
        new RequiredAccess.Leases(Right.WRITE, List.of(lease)),
        checks,
        loop,
        () -> lessor.keepAlive(lease, loop, open),
        this::end);
  }

  @Override
  public void onError(Throwable gone) {
    ended = true;
  }

  @Override
  public void onCompleted() {
    clientDone = true;
    sendAnswers();
  }

  /// Sends responses in request order, until the next one is not available yet or the call is not
  /// ready.
  private void sendAnswers() {
    while (!ended && call.isReady() && !openRequests.isEmpty()) {
      Optional<LeaseKeepAliveResponse> answer = openRequests.peek().answer;
      if (answer.isEmpty()) {
        return;
      }
      openRequests.remove();
      account.charge(-OPEN_REQUEST_BYTES);
      call.onNext(answer.get());
      call.request(1);
    }
    if (!ended && clientDone && openRequests.isEmpty()) {
      ended = true;
      call.onCompleted();
    }
  }

  private void end(Status status) {
    if (!ended) {
      ended = true;
      call.onError(status.asRuntimeException());
    }
  }

  private final class OpenRequest implements Lessor.Callback<KeepAliveResult> {
    private final long id;
    private final long revision;
    private Optional<LeaseKeepAliveResponse> answer = Optional.empty();

    /// @param revision the store revision before the renewal. A concurrent revoke has a higher one,
    ///   so the client can tell that the renewal came first
    OpenRequest(long id, long revision) {
      this.id = id;
      this.revision = revision;
    }

    @Override
    public void answered(KeepAliveResult keepAlive) {
      long ttlSeconds =
          switch (keepAlive) {
            case KeepAliveResult.Renewed(var seconds) -> seconds;
            case KeepAliveResult.NotFound() -> 0;
          };
      answer =
          Optional.of(
              LeaseKeepAliveResponse.newBuilder()
                  .setHeader(headers.at(revision))
                  .setID(id)
                  .setTTL(ttlSeconds)
                  .build());
      sendAnswers();
    }

    @Override
    public void failed(LeaseFailure failure) {
      end(GrpcErrors.statusOf(failure));
    }
  }
}
