package io.kvorum.chain;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.MetadataUtils;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.etcd.AuthGrpc;
import io.kvorum.proto.etcd.AuthenticateRequest;
import io.kvorum.proto.etcd.ClusterGrpc;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchProgressRequest;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/// A connection to one server of either kind. Unlike a client library, it retries nothing.
final class StoreClient implements AutoCloseable {
  static final String ROOT = "root";
  static final String ROOT_PASSWORD = "secret";
  static final String ROOT_CREDENTIALS = ROOT + ":" + ROOT_PASSWORD;

  private static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[1]);
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final long PROGRESS_INTERVAL_MILLIS = 10;

  private final ManagedChannel connection;
  private @Nullable Channel channel; // null until root has signed in

  StoreClient(String endpoint) {
    connection =
        Grpc.newChannelBuilder(endpoint, InsecureChannelCredentials.create())
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
    channel = connection;
  }

  /// Asks the server whether auth is enabled, for a store that has no model yet.
  void detectAuth() {
    try {
      var _ = authenticate(ROOT, ROOT_PASSWORD);
      onAuthChanged(true);
    } catch (StatusRuntimeException e) {
      assertThat(e).hasMessageContaining("authentication is not enabled");
    }
  }

  /// Makes later calls those of root, or anonymous if auth is disabled.
  void onAuthChanged(boolean isEnabled) {
    channel = isEnabled ? null : connection;
  }

  /// Signs in only now, because a member refuses that while it is a learner.
  private Channel channel() {
    if (channel == null) {
      Metadata headers = new Metadata();
      headers.put(
          Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
          authenticate(ROOT, ROOT_PASSWORD));
      channel =
          ClientInterceptors.intercept(
              connection, MetadataUtils.newAttachHeadersInterceptor(headers));
    }
    return channel;
  }

  /// Returns a token.
  String authenticate(String user, String password) {
    return withDeadline(AuthGrpc.newBlockingStub(connection))
        .authenticate(AuthenticateRequest.newBuilder().setName(user).setPassword(password).build())
        .getToken();
  }

  KVGrpc.KVBlockingStub kv() {
    return withDeadline(KVGrpc.newBlockingStub(channel()));
  }

  LeaseGrpc.LeaseBlockingStub leases() {
    return withDeadline(LeaseGrpc.newBlockingStub(channel()));
  }

  AuthGrpc.AuthBlockingStub auth() {
    return withDeadline(AuthGrpc.newBlockingStub(channel()));
  }

  ClusterGrpc.ClusterBlockingStub cluster() {
    return withDeadline(ClusterGrpc.newBlockingStub(channel()));
  }

  AdminGrpc.AdminBlockingStub admin() {
    return withDeadline(AdminGrpc.newBlockingStub(channel()));
  }

  MaintenanceGrpc.MaintenanceBlockingStub maintenance() {
    return withDeadline(MaintenanceGrpc.newBlockingStub(channel()));
  }

  private static <S extends AbstractStub<S>> S withDeadline(S stub) {
    return stub.withDeadlineAfter(TIMEOUT);
  }

  /// Reads all keys at a revision, or at the current one if that is 0.
  RangeResponse readAll(long revision) {
    return kv().range(
            RangeRequest.newBuilder()
                .setKey(ALL_KEYS)
                .setRangeEnd(ALL_KEYS)
                .setRevision(revision)
                .build());
  }

  /// Returns all events from a revision on, with their previous key-values. A server responds to a
  /// progress request only once it has sent them all.
  List<Event> replay(long from) throws StatusException, InterruptedException {
    BlockingClientCall<WatchRequest, WatchResponse> call =
        withDeadline(WatchGrpc.newBlockingV2Stub(channel())).watch();
    try {
      var create =
          WatchCreateRequest.newBuilder()
              .setKey(ALL_KEYS)
              .setRangeEnd(ALL_KEYS)
              .setStartRevision(from)
              .setPrevKv(true);
      var _ = call.write(WatchRequest.newBuilder().setCreateRequest(create).build());
      List<Event> events = new ArrayList<>();
      while (true) {
        WatchResponse response = readOrRequestProgress(call);
        assertThat(response.getCanceled()).as(response::getCancelReason).isFalse();
        if (!response.getCreated() && response.getEventsCount() == 0) {
          return events;
        }
        events.addAll(response.getEventsList());
      }
    } finally {
      call.cancel("done", null);
    }
  }

  /// etcd drops a progress request while a watcher is catching up, so it has to be repeated.
  private static WatchResponse readOrRequestProgress(
      BlockingClientCall<WatchRequest, WatchResponse> call)
      throws StatusException, InterruptedException {
    WatchRequest progress =
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build();
    while (true) {
      try {
        return requireNonNull(call.read(PROGRESS_INTERVAL_MILLIS, TimeUnit.MILLISECONDS));
      } catch (TimeoutException _) {
        var _ = call.write(progress);
      }
    }
  }

  @Override
  public void close() {
    connection.shutdownNow();
  }
}
