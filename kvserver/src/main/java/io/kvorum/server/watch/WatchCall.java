package io.kvorum.server.watch;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.watch.WatchCreate;
import io.kvorum.mvcc.watch.WatchMessage;
import io.kvorum.mvcc.watch.WatchSink;
import io.kvorum.mvcc.watch.WatchStream;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.replica.command.AuthRefusal;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.rpc.GrpcErrors;
import io.kvorum.server.rpc.ResponseMemory;
import io.kvorum.server.rpc.StreamReader;
import java.util.ArrayDeque;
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
/// behind a slow consumer or a [ManyEventsAnswer]. The call stays open after the client
/// half-closes. Confined to the call's event loop.
final class WatchCall extends ServerCall.Listener<WatchRequest> implements WatchSink {
  /// The heap overhead of a watch stream, excluding its call and watchers.
  private static final int STREAM_BYTES = 1_536;

  /// Only etcd's Go client sends this header.
  private static final Metadata.Key<String> CLIENT_API_VERSION =
      Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER);

  private final ServerCall<WatchRequest, WatchFrame> call;
  private final boolean isGoClient;
  private final WatchService service;
  private final StreamReader reader;
  private final CallAccount account = CallAccount.current();
  private final Executor loop;
  private final WatchStream stream;
  private final ProgressTimers.Ticking ticking;
  private final PacedWrites writes;
  private final ResponseMemory memory;
  private final ArrayDeque<WatchMessage> heldBack = new ArrayDeque<>();
  private final Set<Long> ending = new TreeSet<>(); // watchers that have missed an event
  private @Nullable ManyEventsAnswer sending; // null unless a large revision is being sent
  private @Nullable Status reauthentication; // null unless the credentials have become invalid
  private @Nullable AuthState authorizedAt; // null until the first reauthorization
  private long chargedBytes;
  private boolean readWhenReady;
  private boolean ended;

  WatchCall(
      ServerCall<WatchRequest, WatchFrame> call,
      Metadata headers,
      WatchService service,
      StreamReader reader,
      Executor loop) {
    this.call = call;
    this.isGoClient = headers.containsKey(CLIENT_API_VERSION);
    this.service = service;
    this.reader = reader;
    this.loop = loop;
    this.writes = new PacedWrites(service.patience);
    this.memory = new ResponseMemory(service.budget, loop, this::onReady, this::fail);
    this.stream = service.hub.open(this, loop);
    this.ticking = service.timers.start(loop, stream::tick);
    chargeWatchers();
    call.sendHeaders(new Metadata());
    call.request(1);
  }

  @Override
  public void onMessage(WatchRequest request) {
    if (ended) {
      return;
    }
    switch (request.getRequestUnionCase()) {
      case CREATE_REQUEST -> create(WatchRequests.create(request.getCreateRequest()));
      case CANCEL_REQUEST -> stream.cancel(request.getCancelRequest().getWatchId());
      case PROGRESS_REQUEST -> stream.requestProgress();
      case REQUESTUNION_NOT_SET -> {}
    }
    chargeWatchers();
    if (isReady()) {
      call.request(1);
    } else {
      readWhenReady = true;
    }
  }

  private void create(WatchCreate request) {
    boolean isValid = !(request.start() instanceof WatchCreate.Start.At(long start) && start < 0);
    Optional<AuthRefusal> refusal =
        isValid ? reader.refusalToBegin(request.range()) : Optional.empty();
    if (refusal.isPresent()) {
      reject(refusal.get());
    } else if (!account.connection().admits(WatchStream.heapBytesOf(request.range()))) {
      stream.deny(GrpcErrors.inGo(GrpcErrors.TOO_MANY_REQUESTS));
    } else {
      stream.create(request);
    }
  }

  /// Denies a create request, unless the client has to reopen the stream anyway. Clients resend the
  /// request on the new stream, but never retry a denied watcher.
  private void reject(AuthRefusal refusal) {
    Optional<Status> retryable = GrpcErrors.reauthenticationStatus(GrpcErrors.statusOf(refusal));
    if (refusal == AuthRefusal.OLD_REVISION && isGoClient && reader.hasJustIssuedToken()) {
      // The Go client authenticates before each stream, so this token raced with an auth change.
      // The age check bounds the retries of a client that cannot get a new token.
      reauthentication = retryable.orElseThrow();
      closeForReauthentication();
    } else if (retryable.isPresent()) {
      reauthorizeWatchers(); // the next tick may be about to close the stream
    }
    if (reauthentication == null) {
      stream.deny(reason(refusal));
    }
  }

  private void chargeWatchers() {
    long bytes = STREAM_BYTES + stream.heapBytes();
    account.charge(bytes - chargedBytes);
    chargedBytes = bytes;
  }

  private static String reason(AuthRefusal refusal) {
    return GrpcErrors.inGo(GrpcErrors.statusOf(refusal));
  }

  /// Cancels watchers whose ranges the client can no longer read, even if they are idle. Can be
  /// called from any thread.
  void judgeAgain() {
    loop.execute(this::reauthorizeWatchers);
  }

  /// Checks all watchers, at most once per auth state because clients can trigger this.
  private void reauthorizeWatchers() {
    AuthState state = service.access.state();
    if (!ended && !state.equals(authorizedAt)) {
      authorizedAt = state;
      stream.end(range -> reader.refusalToGoOn(range).flatMap(this::cancelReason));
    }
  }

  /// Returns the cancel reason for a watcher that is no longer authorized. If the client only needs
  /// to reauthenticate, closes the stream instead: clients resume the watchers of a closed stream,
  /// but never a canceled watcher.
  private Optional<String> cancelReason(AuthRefusal refusal) {
    Optional<Status> retryable = GrpcErrors.reauthenticationStatus(GrpcErrors.statusOf(refusal));
    if (retryable.isEmpty()) {
      return Optional.of(reason(refusal));
    }
    reauthentication = retryable.get();
    closeForReauthentication();
    return Optional.empty();
  }

  /// Deferred while a large revision is being sent, so that no message is truncated.
  private void closeForReauthentication() {
    if (reauthentication != null && sending == null && !ended) {
      fail(reauthentication);
    }
  }

  @Override
  public void onReady() {
    if (call.isReady()) {
      memory.sent();
    }
    if (!isReady()) {
      return;
    }
    if (readWhenReady) {
      readWhenReady = false;
      call.request(1);
    }
    stream.ready();
  }

  @Override
  public void onCancel() {
    end();
  }

  @Override
  public void onComplete() {
    end();
  }

  private void fail(Status status) {
    call.close(status, new Metadata());
    end();
  }

  private void end() {
    if (!ended) {
      ended = true;
      service.ended(this);
      ticking.stop();
      memory.release();
      if (sending != null) {
        sending.abandon();
      }
      stream.close();
    }
  }

  @Override
  public boolean isReady() {
    return !ended && sending == null && !memory.isWaiting() && call.isReady();
  }

  @Override
  public boolean makeRoom(long eventBytes) {
    return memory.take(eventBytes);
  }

  @Override
  public void send(WatchMessage message) {
    if (sending != null) {
      heldBack.add(message);
      return;
    }
    if (isForbidden(message)) {
      return;
    }
    for (WatchFrame frame : service.answers.frames(message)) {
      if (ended) {
        break;
      }
      if (frame.sizeBytes() > WatchFrame.MAX_BYTES) {
        fail(GrpcErrors.responseTooLarge(frame.sizeBytes()));
      } else {
        call.sendMessage(frame);
      }
    }
    if (message instanceof WatchMessage.ManyEvents many) {
      if (ended) {
        many.events().close();
      } else {
        sending = new ManyEventsAnswer(many, service.answers, call, writes, this::sent);
        sending.begin();
      }
    }
  }

  /// Returns whether a message contains events that the client cannot see, or reports progress past
  /// them.
  private boolean isForbidden(WatchMessage message) {
    return switch (message) {
      case WatchMessage.Events events -> isForbidden(events.to().watchId());
      case WatchMessage.ManyEvents many -> {
        boolean isForbidden = isForbidden(many.to().watchId());
        if (isForbidden) {
          many.events().close();
        }
        yield isForbidden;
      }
      case WatchMessage.Progress(long watchId, var revision) -> ending.contains(watchId);
      case WatchMessage.StreamProgress streamProgress -> !ending.isEmpty();
      case WatchMessage.Denied(OptionalLong watchId, var reason, var revision) -> {
        watchId.ifPresent(ending::remove);
        yield false;
      }
      case WatchMessage.Cancelled(long watchId, var revision) -> {
        ending.remove(watchId);
        yield false;
      }
      case WatchMessage.Created created -> false;
      case WatchMessage.Refused refused -> false;
      case WatchMessage.Compacted compacted -> false;
    };
  }

  /// Returns whether the client is denied a watcher's events. The first denied event cancels the
  /// watcher, even if the permission is restored immediately, because no event may follow a gap.
  private boolean isForbidden(long watchId) {
    if (!ending.isEmpty() && ending.contains(watchId)) {
      return true;
    }
    if (!service.access.isOn()) {
      return false;
    }
    Optional<KeyRange> range = stream.rangeOf(watchId);
    if (range.isEmpty()) {
      return true; // the watcher was canceled while this message was queued
    }
    Optional<AuthRefusal> refusal = reader.refusalToGoOn(range.get());
    if (refusal.isPresent()) {
      ending.add(watchId);
      cancelReason(refusal.get()).ifPresent(reason -> stream.end(watchId, reason));
    }
    return refusal.isPresent();
  }

  private void sent() {
    sending = null;
    closeForReauthentication();
    while (sending == null && !heldBack.isEmpty()) {
      send(heldBack.remove());
    }
    onReady();
  }
}
