package io.kvorum.server.service.watch;

import static io.kvorum.server.config.MaintenanceSettings.WATCH_PROGRESS_NOTIFY_INTERVAL;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import io.grpc.BindableService;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.kvorum.mvcc.watch.WatchHub;
import io.kvorum.mvcc.watch.WatchStream;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.replica.auth.AuthState;
import io.kvorum.server.admission.ConnectionAccount;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.pipeline.AccessControl;
import io.kvorum.server.pipeline.ResponseHeaders;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.pipeline.StreamAuthorizer;
import io.kvorum.server.response.SharedCopy;
import io.kvorum.server.transport.net.EventLoops;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;

/// Implements etcd's Watch API (spec/api.md §3.3). The [WatchHub] serves each call on its
/// connection's event loop.
///
/// Does not extend the generated base class, because it controls when the next request is read.
public final class WatchService implements BindableService {
  final WatchHub hub;
  final WatchResponseEncoder encoder;
  final ProgressNotifyScheduler progressScheduler;
  final Executor historyPool;
  final AccessControl access;
  private final EventLoops loops;
  private final SharedCopy eventsWithPrevKv = new SharedCopy();
  private final SharedCopy eventsWithoutPrevKv = new SharedCopy();
  private final Set<WatchCall> openCalls = ConcurrentHashMap.newKeySet();
  private Optional<AuthState> lastAuthState = Optional.empty(); // confined to the tick thread

  /// Options for sending responses.
  ///
  /// @param fragmentBytes see [WatchResponseEncoder]
  /// @param historyPool reads the events of a large response again
  record SendOptions(int fragmentBytes, Executor historyPool) {}

  /// Creates the service.
  ///
  /// @param timer triggers periodic progress notifications
  public static WatchService create(
      ServiceContext context, WatchHub hub, MemberConfig config, ScheduledExecutorService timer) {
    Random jitter = new Random(context.nanoClock().getAsLong());
    return new WatchService(
        hub,
        context.headers(),
        context.loops(),
        new ProgressNotifyScheduler(
            timer, jitter::nextDouble, config.get(WATCH_PROGRESS_NOTIFY_INTERVAL)),
        new SendOptions(
            config.requestSizes().watchFragmentBytes(), context.pools().streamedReads()),
        context.access());
  }

  WatchService(
      WatchHub hub,
      ResponseHeaders headers,
      EventLoops loops,
      ProgressNotifyScheduler progressScheduler,
      SendOptions sendOptions,
      AccessControl access) {
    this.hub = hub;
    this.encoder = new WatchResponseEncoder(headers, sendOptions.fragmentBytes());
    this.loops = loops;
    this.progressScheduler = progressScheduler;
    this.historyPool = sendOptions.historyPool();
    this.access = access;
  }

  @Override
  public ServerServiceDefinition bindService() {
    return ServerServiceDefinition.builder(WatchGrpc.getServiceDescriptor())
        .addMethod(WatchGrpc.getWatchMethod(), this::startCall)
        .build();
  }

  private ServerCall.Listener<WatchRequest> startCall(
      ServerCall<WatchRequest, WatchResponse> call, Metadata headers) {
    StreamAuthorizer authorizer = StreamAuthorizer.forCurrentCall(access);
    WatchCall watchCall = new WatchCall(call, headers, this, authorizer, loops.current());
    openCalls.add(watchCall);
    return watchCall;
  }

  SharedCopy sharedCopy(boolean withPrevKv) {
    return withPrevKv ? eventsWithPrevKv : eventsWithoutPrevKv;
  }

  void onCallClosed(WatchCall call) {
    openCalls.remove(call);
  }

  /// Returns the number of watchers on this member. Thread-safe.
  public long watcherCount() {
    return hub.stats().watchers();
  }

  /// Returns the open streams. Thread-safe, but each stream is confined to the event loop of its
  /// connection.
  public Map<ConnectionAccount, List<WatchStream>> streamsByConnection() {
    return openCalls.stream()
        .collect(groupingBy(WatchCall::connection, mapping(WatchCall::stream, toList())));
  }

  /// Cancels watchers whose clients have lost read permission. Called a few times per second, from
  /// a single thread.
  public void tick() {
    Optional<AuthState> currentAuthState = Optional.of(access.state());
    if (!currentAuthState.equals(lastAuthState)) {
      lastAuthState = currentAuthState;
      openCalls.forEach(WatchCall::scheduleReauthorization);
    }
  }
}
