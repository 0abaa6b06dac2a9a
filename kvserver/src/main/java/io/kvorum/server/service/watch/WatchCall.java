package io.kvorum.server.service.watch;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.watch.CreateWatchRequest;
import io.kvorum.mvcc.watch.WatchMessage;
import io.kvorum.mvcc.watch.WatchSink;
import io.kvorum.mvcc.watch.WatchStream;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.command.AuthError;
import io.kvorum.replica.kv.WatchRequests;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.ConnectionAccount;
import io.kvorum.server.admission.Refusals;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.pipeline.StreamAuthorizer;
import io.kvorum.server.response.Piece;
import io.kvorum.server.response.ResponseSender;
import io.kvorum.server.response.ResponseSource;
import io.kvorum.server.response.SharedCopy;
import io.kvorum.server.transport.net.CallStream;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/// A single watch call. Forwards client requests to a [WatchStream], and forwards the stream's
/// messages to the client as long as it is authorized to see them.
///
/// The next request is read only while the call is writable, which bounds the responses queued
/// behind a slow consumer or a large response. The call stays open after the client half-closes.
/// Confined to the call's event loop.
final class WatchCall extends ServerCall.Listener<WatchRequest> implements WatchSink {
  /// The heap overhead of a watch stream, excluding its call and watchers.
  private static final int STREAM_OVERHEAD_BYTES = 1_536;

  /// gRPC delivers all requests that it has buffered in one go, for as long as the next one is
  /// asked for. After this many, which take about a millisecond, the call waits for its next turn.
  private static final int MAX_REQUESTS_PER_TURN = 64;

  /// Only etcd's Go client sends this header.
  private static final Metadata.Key<String> CLIENT_API_VERSION =
      Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER);

  private final ServerCall<WatchRequest, WatchResponse> call;
  private final boolean isGoClient;
  private final WatchService service;
  private final StreamAuthorizer authorizer;
  private final Context context = Context.current();
  private final CallAccount account = CallAccount.current();
  private final Executor loop;
  private final WatchStream stream;
  private final ProgressNotifyScheduler.Ticker ticker;
  private final CallStream transport = CallStream.ofCurrentCall();
  private final ResponseSender sender;
  private final Set<Long> revokedWatchers = new TreeSet<>(); // watchers that have missed an event
  private @Nullable AuthState lastCheckedAuthState; // null until the first reauthorization
  private long chargedBytes;
  private long requestCount;
  private boolean readWhenReady;
  private boolean isEnding; // once the responses so far have been sent
  private boolean closed;

  WatchCall(
      ServerCall<WatchRequest, WatchResponse> call,
      Metadata headers,
      WatchService service,
      StreamAuthorizer authorizer,
      Executor loop) {
    this.call = call;
    this.isGoClient = headers.containsKey(CLIENT_API_VERSION);
    this.service = service;
    this.authorizer = authorizer;
    this.loop = loop;
    this.sender =
        new ResponseSender(
            transport,
            () -> call.sendMessage(WatchResponse.getDefaultInstance()),
            status -> {
              call.close(status, new Metadata());
              close();
            },
            this::resume);
    this.stream = service.hub.open(this, loop);
    this.ticker = service.progressScheduler.start(loop, stream::tick);
    chargeWatchers();
    call.sendHeaders(new Metadata());
    call.request(1);
  }

  ConnectionAccount connection() {
    return account.connection();
  }

  @Override
  public Owner owner() {
    return new Owner(account.client().tenantName(), account.client().connectionId());
  }

  WatchStream stream() {
    return stream;
  }

  @Override
  public void onMessage(WatchRequest request) {
    if (closed) {
      return;
    }
    switch (request.getRequestUnionCase()) {
      case CREATE_REQUEST -> create(WatchRequests.create(request.getCreateRequest()));
      case CANCEL_REQUEST -> stream.cancel(request.getCancelRequest().getWatchId());
      case PROGRESS_REQUEST -> stream.requestProgress();
      case REQUESTUNION_NOT_SET -> {}
    }
    chargeWatchers();
    if (++requestCount % MAX_REQUESTS_PER_TURN == 0) {
      transport.defer(this::readNext);
    } else {
      readNext();
    }
  }

  private void readNext() {
    if (isReady()) {
      call.request(1);
    } else {
      readWhenReady = true;
    }
  }

  private void create(CreateWatchRequest request) {
    boolean isValid =
        !(request.start() instanceof CreateWatchRequest.Start.At(long start) && start < 0);
    Optional<AuthError> rejection =
        isValid ? authorizer.authorize(request.range()) : Optional.empty();
    if (rejection.isPresent()) {
      reject(rejection.get());
    } else if (!account.connection().canAllocate(WatchStream.estimateHeapBytes(request.range()))) {
      account.connection().recordRefusal(Refusals.Reason.MEMORY);
      stream.deny(GrpcErrors.toGoErrorString(GrpcErrors.TOO_MANY_REQUESTS));
    } else {
      stream.create(request);
    }
  }

  /// Denies a create request, unless the client has to reopen the stream anyway. Clients resend the
  /// request on the new stream, but never retry a denied watcher.
  private void reject(AuthError rejection) {
    Optional<Status> retryableStatus =
        GrpcErrors.reauthenticationStatus(GrpcErrors.toStatus(rejection));
    if (rejection == AuthError.OLD_REVISION && isGoClient && authorizer.hasFreshToken()) {
      // The Go client authenticates before each stream, so this token raced with an auth change.
      // The age check bounds the retries of a client that cannot get a new token.
      end(retryableStatus.orElseThrow());
    } else if (retryableStatus.isPresent()) {
      reauthorizeWatchers(); // the next tick may be about to close the stream
    }
    if (!isEnding) {
      stream.deny(reason(rejection));
    }
  }

  private void chargeWatchers() {
    long bytes = STREAM_OVERHEAD_BYTES + stream.heapBytes();
    account.charge(bytes - chargedBytes);
    chargedBytes = bytes;
  }

  private static String reason(AuthError rejection) {
    return GrpcErrors.toGoErrorString(GrpcErrors.toStatus(rejection));
  }

  /// Cancels watchers whose ranges the client can no longer read, even if they are idle. May be
  /// called from any thread.
  void scheduleReauthorization() {
    loop.execute(this::reauthorizeWatchers);
  }

  /// Checks all watchers, at most once per auth state because clients can trigger this.
  private void reauthorizeWatchers() {
    AuthState state = service.access.state();
    if (!closed && !state.equals(lastCheckedAuthState)) {
      lastCheckedAuthState = state;
      stream.terminate(range -> authorizer.reauthorize(range).flatMap(this::cancelReason));
    }
  }

  /// Returns the cancel reason for a watcher that is no longer authorized. If the client only needs
  /// to reauthenticate, closes the stream instead: clients resume the watchers of a closed stream,
  /// but never a canceled watcher.
  private Optional<String> cancelReason(AuthError rejection) {
    Optional<Status> retryableStatus =
        GrpcErrors.reauthenticationStatus(GrpcErrors.toStatus(rejection));
    if (retryableStatus.isEmpty()) {
      return Optional.of(reason(rejection));
    }
    end(retryableStatus.get());
    return Optional.empty();
  }

  /// Ends the call after the responses so far, so that none is truncated.
  private void end(Status status) {
    isEnding = true;
    sender.finish(status);
  }

  private void resume() {
    if (!isReady()) {
      return;
    }
    if (readWhenReady) {
      readWhenReady = false;
      call.request(1);
    }
    stream.onReady();
  }

  @Override
  public void onCancel() {
    close();
  }

  @Override
  public void onComplete() {
    close();
  }

  private void close() {
    if (!closed) {
      closed = true;
      service.onCallClosed(this);
      ticker.stop();
      sender.close();
      stream.close();
    }
  }

  @Override
  public boolean isReady() {
    return sender.isReady();
  }

  @Override
  public long maxListBytes() {
    return Piece.MIN_BYTES;
  }

  @Override
  public void send(WatchMessage message) {
    ResponseSource source = toSource(message);
    if (isForbidden(message)) {
      source.close();
    } else {
      sender.send(source);
    }
  }

  private ResponseSource toSource(WatchMessage message) {
    if (message instanceof WatchMessage.ChunkedEvents chunked) {
      SharedCopy shared = service.sharedCopy(chunked.recipient().withPrevKv());
      return new EventSource(chunked, service.encoder, shared, context, service.historyPool);
    }
    List<WatchFrame> frames = service.encoder.frames(message);
    return piece -> {
      frames.forEach(frame -> frame.addTo(piece));
      return ResponseSource.LAST;
    };
  }

  /// Returns whether a message contains events that the client is not authorized to see, or reports
  /// progress past them.
  private boolean isForbidden(WatchMessage message) {
    return switch (message) {
      case WatchMessage.Events events -> isForbidden(events.recipient().watchId());
      case WatchMessage.ChunkedEvents chunked -> isForbidden(chunked.recipient().watchId());
      case WatchMessage.Progress(long watchId, var revision) -> revokedWatchers.contains(watchId);
      case WatchMessage.StreamProgress streamProgress -> !revokedWatchers.isEmpty();
      case WatchMessage.Denied(OptionalLong watchId, var reason, var revision) -> {
        watchId.ifPresent(revokedWatchers::remove);
        yield false;
      }
      case WatchMessage.Canceled(long watchId, var revision) -> {
        revokedWatchers.remove(watchId);
        yield false;
      }
      case WatchMessage.Created created -> false;
      case WatchMessage.Rejected rejected -> false;
      case WatchMessage.Compacted compacted -> false;
    };
  }

  /// Returns whether the client is not authorized to see a watcher's events. The first denied event
  /// cancels the watcher, even if the permission is restored immediately, because the event
  /// sequence must have no gaps.
  private boolean isForbidden(long watchId) {
    if (!revokedWatchers.isEmpty() && revokedWatchers.contains(watchId)) {
      return true;
    }
    if (!service.access.isEnabled()) {
      return false;
    }
    Optional<KeyRange> range = stream.watcherRange(watchId);
    if (range.isEmpty()) {
      return true; // the watcher was canceled while this message was queued
    }
    Optional<AuthError> rejection = authorizer.reauthorize(range.get());
    if (rejection.isPresent()) {
      revokedWatchers.add(watchId);
      cancelReason(rejection.get()).ifPresent(reason -> stream.terminate(watchId, reason));
    }
    return rejection.isPresent();
  }
}
