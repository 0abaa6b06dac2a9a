package io.kvorum.server.service.lease;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.lease.KeepAliveResult;
import io.kvorum.lease.LeaseId;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.replica.auth.RequiredAccess;
import io.kvorum.replica.auth.RequiredAccess.AccessType;
import io.kvorum.replica.lease.LeaseFailure;
import io.kvorum.replica.lease.Lessor;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.pipeline.AccessControl;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.ResponseHeaders;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.Executor;

/// Serves one keep-alive stream, responding to every request in order (spec/api.md §3.4). Up to
/// [#MAX_IN_FLIGHT] requests are in flight at a time, and another is read only after a response is
/// sent, which applies backpressure to slow consumers. Renewing a lease requires write permission
/// on all its attached keys.
///
/// Confined to the call's event loop.
final class KeepAliveStream implements StreamObserver<LeaseKeepAliveRequest> {
  /// Clients renew all their leases together, so renewals must be pipelined.
  static final int MAX_IN_FLIGHT = 256;

  /// The heap footprint of an in-flight request.
  private static final int REQUEST_FOOTPRINT_BYTES = 512;

  private final CallAccount account = CallAccount.current();
  private final ServerCallStreamObserver<LeaseKeepAliveResponse> call;
  private final Lessor lessor;
  private final ResponseHeaders headers;
  private final AccessControl access;
  private final Executor authExecutor;
  private final Executor loop;
  private final Queue<PendingRequest> pendingRequests = new ArrayDeque<>();
  private boolean halfClosed;
  private boolean closed;

  /// @param authExecutor runs authorization for leases with many keys
  KeepAliveStream(
      ServerCallStreamObserver<LeaseKeepAliveResponse> call,
      Lessor lessor,
      ResponseHeaders headers,
      AccessControl access,
      Executor authExecutor,
      Executor loop) {
    this.authExecutor = authExecutor;
    this.call = call;
    this.lessor = lessor;
    this.headers = headers;
    this.access = access;
    this.loop = loop;
    call.disableAutoRequest();
    call.setOnCancelHandler(() -> closed = true);
    call.setOnReadyHandler(this::sendResponses);
    call.request(MAX_IN_FLIGHT);
  }

  @Override
  public void onNext(LeaseKeepAliveRequest request) {
    if (closed) {
      return;
    }
    LeaseId lease = new LeaseId(request.getID());
    PendingRequest pending = new PendingRequest(request.getID(), access.currentRevision());
    pendingRequests.add(pending);
    account.charge(REQUEST_FOOTPRINT_BYTES);
    access.authorizeLeases(
        new RequiredAccess.Leases(AccessType.WRITE, List.of(lease)),
        authExecutor,
        loop,
        () -> lessor.keepAlive(lease, loop, pending),
        this::fail);
  }

  @Override
  public void onError(Throwable error) {
    closed = true;
  }

  @Override
  public void onCompleted() {
    halfClosed = true;
    sendResponses();
  }

  /// Sends responses in request order while the next one is available and the call is ready.
  private void sendResponses() {
    while (!closed && call.isReady() && !pendingRequests.isEmpty()) {
      Optional<LeaseKeepAliveResponse> response = pendingRequests.peek().response;
      if (response.isEmpty()) {
        return;
      }
      pendingRequests.remove();
      account.charge(-REQUEST_FOOTPRINT_BYTES);
      call.onNext(response.get());
      call.request(1);
    }
    if (!closed && halfClosed && pendingRequests.isEmpty()) {
      closed = true;
      call.onCompleted();
    }
  }

  private void fail(Status status) {
    if (!closed) {
      closed = true;
      call.onError(status.asRuntimeException());
    }
  }

  private final class PendingRequest implements Lessor.Callback<KeepAliveResult> {
    private final long id;
    private final long revision;
    private Optional<LeaseKeepAliveResponse> response = Optional.empty();

    /// @param revision the store revision before the renewal. A concurrent revoke has a higher one,
    ///   so the client can tell that the renewal came first
    PendingRequest(long id, long revision) {
      this.id = id;
      this.revision = revision;
    }

    @Override
    public void onSuccess(KeepAliveResult keepAlive) {
      long ttlSeconds =
          switch (keepAlive) {
            case KeepAliveResult.Renewed(var seconds) -> seconds;
            case KeepAliveResult.NotFound() -> 0;
          };
      if (keepAlive instanceof KeepAliveResult.Renewed) {
        account.connection().activity().recordLease(id);
      }
      response =
          Optional.of(
              LeaseKeepAliveResponse.newBuilder()
                  .setHeader(headers.at(revision))
                  .setID(id)
                  .setTTL(ttlSeconds)
                  .build());
      sendResponses();
    }

    @Override
    public void onFailure(LeaseFailure failure) {
      fail(GrpcErrors.toStatus(failure));
    }
  }
}
