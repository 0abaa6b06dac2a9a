package io.kvorum.server;

import static io.kvorum.server.RunningMember.bytes;
import static io.kvorum.server.RunningMember.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.proto.etcd.CompactionRequest;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.SnapshotRequest;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchGrpc;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.proto.mvcc.Event;
import io.kvorum.proto.mvcc.KeyValue;
import io.kvorum.server.admission.ConnectionAccount;
import io.kvorum.server.admission.MemoryLedger;
import io.kvorum.server.admission.Refusals;
import io.netty.channel.ChannelOption;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Clients that together have many times more in flight than the member has memory, and that stop
/// reading for a while (decision 13). `e2e/links` runs such clients over slow links.
@Tag("slow")
class SlowClientsIT {
  private static final int BUDGET_BYTES = 16 << 20;
  private static final int QUOTA_BYTES = 48 << 20;
  private static final String OPEN_READS = "etcd_mvcc_db_open_read_transactions";
  private static final RangeRequest ALL =
      RangeRequest.newBuilder().setKey(bytes("k")).setRangeEnd(bytes("l")).build();

  private static final DeleteRangeRequest DELETE_ALL =
      DeleteRangeRequest.newBuilder()
          .setKey(ALL.getKey())
          .setRangeEnd(ALL.getRangeEnd())
          .setPrevKv(true)
          .build();

  private final SplittableRandom random = new SplittableRandom(7);
  @TempDir private Path directory;
  private RunningMember member;
  private KvorumServer server;
  private KVGrpc.KVBlockingStub kv;
  private ManagedChannel slowChannel;

  @BeforeEach
  void start() throws Exception {
    member =
        new RunningMember(
            directory,
            builder ->
                builder
                    .set("kvorum-network-memory-bytes", Integer.toString(BUDGET_BYTES))
                    .set("kvorum-read-memory-bytes", Integer.toString(BUDGET_BYTES))
                    .set("quota-backend-bytes", Integer.toString(QUOTA_BYTES)));
    server = member.server();
    kv = KVGrpc.newBlockingStub(member.channel()).withMaxInboundMessageSize(Integer.MAX_VALUE);
    slowChannel =
        NettyChannelBuilder.forAddress(url().getHost(), url().getPort())
            .usePlaintext()
            .flowControlWindow(64 << 10)
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
  }

  @AfterEach
  void stop() {
    slowChannel.shutdownNow();
    try {
      eventually(() -> assertThat(member.metric(OPEN_READS)).isZero());
      eventually(() -> assertThat(ledger().reservedBytes()).isZero());
      eventually(() -> assertThat(ledger().responses().usedBytes()).isZero());
    } finally {
      member.close();
    }
  }

  @Test
  void randomReads_pausedWhileTheKeysChange_returnTheirSnapshots() throws Exception {
    for (int i = 0; i < 200; i++) {
      put(key(i), i % 50 == 7 ? random.nextInt(500_000) : random.nextInt(4_000));
    }
    List<TxnResponse> expected = new ArrayList<>();
    List<PausedCall<TxnResponse>> calls = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      IntStream.range(0, 3).forEach(_ -> txn.addSuccess(randomRange()));
      txn.addSuccess(RequestOp.newBuilder().setRequestRange(ALL));
      expected.add(kv.txn(txn.build()));
      calls.add(new PausedCall<>(KVGrpc.getTxnMethod(), txn.build()));
      calls.getLast().started.get();
    }
    assertThat(member.metric(OPEN_READS)).isGreaterThan(30);

    for (int i = 0; i < 200; i += 3) {
      put(key(i), 10);
    }
    compact();

    for (int i = 0; i < calls.size(); i++) {
      assertThat(calls.get(i).next().equals(expected.get(i))).as("response %d", i).isTrue();
    }
    assertNobodyWasRefused();
  }

  private RequestOp randomRange() {
    int first = random.nextInt(200);
    return RequestOp.newBuilder()
        .setRequestRange(
            RangeRequest.newBuilder()
                .setKey(key(random.nextBoolean() ? first : 57))
                .setRangeEnd(random.nextInt(4) == 0 ? ByteString.EMPTY : key(first + 80))
                .setLimit(random.nextBoolean() ? 0 : random.nextInt(60))
                .setMinModRevision(random.nextBoolean() ? 0 : random.nextInt(200))
                .setKeysOnly(random.nextInt(8) == 0)
                .setCountOnly(random.nextInt(8) == 0))
        .build();
  }

  @Test
  void pausedRead_storeReplacesHalfOfItsQuota_isEndedWithARetryableStatus() throws Exception {
    IntStream.range(0, 10).forEach(i -> put(key(i), 1 << 20));
    PausedCall<RangeResponse> call = new PausedCall<>(KVGrpc.getRangeMethod(), ALL);
    call.started.get();

    IntStream.range(0, 20).forEach(_ -> put(key(0), 1 << 20));
    assertNobodyWasRefused();
    IntStream.range(0, 5).forEach(_ -> put(key(0), 1 << 20));

    eventually(() -> assertThat(ledger().refusals().count(Refusals.Reason.PREEMPTED)).isOne());
    assertThat(call.awaitStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
  }

  @Test
  void deleteOfTwiceTheBudget_returnsAllPreviousValues() {
    List<ByteString> values = IntStream.range(0, 32).mapToObj(i -> put(key(i), 1 << 20)).toList();

    DeleteRangeResponse response = kv.deleteRange(DELETE_ALL);

    assertThat(response.getPrevKvsList().stream().map(KeyValue::getValue).toList().equals(values))
        .isTrue();
    assertNobodyWasRefused();
  }

  @Test
  void pausedResponseToADelete_isPreempted_saysThatTheDeleteTookEffect() throws Exception {
    IntStream.range(0, 10).forEach(i -> put(key(i), 1 << 20));
    var call = new PausedCall<>(KVGrpc.getDeleteRangeMethod(), DELETE_ALL);
    call.started.get();

    IntStream.range(0, 27).forEach(_ -> put(key(0), 1 << 20));

    eventually(() -> assertThat(ledger().refusals().count(Refusals.Reason.PREEMPTED)).isOne());
    assertThat(call.awaitStatus().getDescription()).startsWith("kvorum: the request took effect");
  }

  @Test
  void pausedReadOfAPastRevision_revisionIsCompacted_stillCompletes() throws Exception {
    List<ByteString> values = IntStream.range(0, 10).mapToObj(i -> put(key(i), 1 << 20)).toList();
    put(key(9), 1);
    var call = new PausedCall<>(KVGrpc.getRangeMethod(), ALL.toBuilder().setRevision(11).build());
    call.started.get();

    put(key(0), 1);
    compact();

    assertThat(call.next().getKvsList()).map(KeyValue::getValue).isEqualTo(values);
  }

  /// A small piece in the socket's queue fails before gRPC learns that the connection is gone.
  @Test
  void streamedRead_connectionIsLostWhileItIsBackedUp_releasesItsSnapshot() throws Exception {
    IntStream.range(0, 6).forEach(i -> put(key(i), 500_000));
    for (int i = 0; i < 100; i++) { // these take the spare memory
      new PausedCall<>(KVGrpc.getRangeMethod(), ALL).started.get();
    }
    double pausedReads = member.metric(OPEN_READS);
    var loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    var resume = new CompletableFuture<Void>();
    ManagedChannel frozen =
        NettyChannelBuilder.forAddress(url().getHost(), url().getPort())
            .usePlaintext()
            .channelType(NioSocketChannel.class)
            .eventLoopGroup(loop)
            .withOption(ChannelOption.SO_RCVBUF, 16 << 10)
            .flowControlWindow(1 << 30)
            .build();
    try {
      var _ = KVGrpc.newBlockingStub(frozen).range(ALL.toBuilder().setCountOnly(true).build());
      var _ = new PausedCall<>(frozen, KVGrpc.getRangeMethod(), ALL);
      loop.execute(resume::join);
      eventually(() -> assertThat(member.metric(OPEN_READS)).isGreaterThan(pausedReads));
      Thread.sleep(500); // fills the socket

      ledger().connections().forEach(ConnectionAccount::disconnect);

      eventually(() -> assertThat(member.metric(OPEN_READS)).isZero());
    } finally {
      resume.complete(null);
      frozen.shutdownNow();
      var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }
  }

  @Test
  void backupsOfASmallStore_manyPausedOrCanceled_onlyTwoHoldAnything() throws Exception {
    put(key(0), 800_000);
    var request = SnapshotRequest.getDefaultInstance();
    for (int i = 0; i < 2; i++) {
      new PausedCall<>(MaintenanceGrpc.getSnapshotMethod(), request).started.get();
    }
    var third = new PausedCall<>(MaintenanceGrpc.getSnapshotMethod(), request);
    assertThat(third.started).failsWithin(Duration.ofSeconds(1));
    assertThat(ledger().refusals().count(Refusals.Reason.STARVED)).isOne();
    long usedBytes = ledger().usedBytes();

    for (int i = 0; i < 500; i++) {
      new PausedCall<>(MaintenanceGrpc.getSnapshotMethod(), request).call.cancel("enough", null);
    }
    var _ = KVGrpc.newBlockingStub(slowChannel).range(ALL.toBuilder().setCountOnly(true).build());

    eventually(() -> assertThat(ledger().usedBytes()).isLessThan(usedBytes + (256 << 10)));
  }

  @Test
  void largeEvents_hundredsOfPausedWatchers_doNotDelayAnother() throws Exception {
    List<PausedCall<WatchResponse>> watches = new ArrayList<>();
    for (int i = 0; i < 201; i++) {
      var create =
          WatchCreateRequest.newBuilder()
              .setKey(key(0))
              .setPrevKv(i % 2 == 0)
              .setFragment(i % 3 == 0);
      watches.add(
          new PausedCall<>(
              WatchGrpc.getWatchMethod(),
              WatchRequest.newBuilder().setCreateRequest(create).build()));
      assertThat(watches.getLast().next().getCreated()).isTrue();
    }

    List<ByteString> values = IntStream.range(0, 3).mapToObj(_ -> put(key(0), 700_000)).toList();

    for (PausedCall<WatchResponse> watch : watches.subList(195, 201)) {
      List<Event> events = new ArrayList<>();
      while (events.size() < values.size()) {
        events.addAll(watch.next().getEventsList());
      }
      assertThat(events.stream().map(it -> it.getKv().getValue()).toList().equals(values)).isTrue();
    }
    assertNobodyWasRefused();
  }

  @Test
  void concurrentUploads_twiceTheClientMemory_allSucceed() throws Exception {
    var put = PutRequest.newBuilder().setKey(key(0)).setValue(value(1 << 20)).build();

    var calls =
        IntStream.range(0, 32).mapToObj(_ -> new PausedCall<>(KVGrpc.getPutMethod(), put)).toList();

    for (var call : calls) {
      assertThat(call.next().getHeader().getRevision()).isPositive();
    }
  }

  @ParameterizedTest
  @EnumSource(HttpClient.Version.class)
  void jsonGateway_concurrentUploadsAndDownloads_allSucceed(HttpClient.Version version)
      throws Exception {
    String value = Base64.getEncoder().encodeToString(value(700_000).toByteArray());
    HttpClient http = HttpClient.newBuilder().version(version).build();
    try {
      var puts =
          IntStream.range(0, 30)
              .mapToObj(_ -> post(http, "put", "{\"key\":\"aw==\",\"value\":\"" + value + "\"}"))
              .toList();
      for (var response : puts) {
        assertThat(response.get().statusCode()).isEqualTo(200);
      }
      var ranges = IntStream.range(0, 30).mapToObj(_ -> post(http, "range", "{\"key\":\"aw==\"}"));
      for (var response : ranges.toList()) {
        assertThat(response.get().body().contains(value)).isTrue();
      }
    } finally {
      http.shutdownNow();
    }
  }

  private CompletableFuture<HttpResponse<String>> post(HttpClient http, String path, String json) {
    return http.sendAsync(
        HttpRequest.newBuilder(url().resolve("/v3/kv/" + path))
            .POST(HttpRequest.BodyPublishers.ofString(json))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private void assertNobodyWasRefused() {
    assertThat(ledger().refusals().summaries())
        .allMatch(summary -> summary.reason() == Refusals.Reason.THROTTLED);
  }

  private URI url() {
    return server.endpoints().getFirst();
  }

  private MemoryLedger ledger() {
    return server.clients.port().ledger();
  }

  private static ByteString key(int number) {
    return bytes("k%03d".formatted(number));
  }

  private ByteString value(int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  private ByteString put(ByteString key, int length) {
    ByteString value = value(length);
    var _ = kv.put(PutRequest.newBuilder().setKey(key).setValue(value).build());
    return value;
  }

  private void compact() {
    long revision = kv.range(ALL.toBuilder().setCountOnly(true).build()).getHeader().getRevision();
    var _ = kv.compact(CompactionRequest.newBuilder().setRevision(revision).build());
  }

  /// A call that returns no flow-control credit, except while [#next] waits for a message.
  private final class PausedCall<T> extends ClientCall.Listener<T> {
    final CompletableFuture<Metadata> started = new CompletableFuture<>();
    private final CompletableFuture<Status> status = new CompletableFuture<>();
    private final BlockingQueue<Optional<T>> messages = new LinkedBlockingQueue<>();
    private final ClientCall<?, T> call;

    <R> PausedCall(MethodDescriptor<R, T> method, R request) {
      this(slowChannel, method, request);
    }

    <R> PausedCall(ManagedChannel channel, MethodDescriptor<R, T> method, R request) {
      ClientCall<R, T> newCall = channel.newCall(method, CallOptions.DEFAULT);
      newCall.start(this, new Metadata());
      newCall.sendMessage(request);
      newCall.halfClose();
      this.call = newCall;
    }

    T next() throws InterruptedException {
      call.request(1);
      return messages.take().orElseThrow(() -> new AssertionError(status.join()));
    }

    Status awaitStatus() throws Exception {
      call.request(1);
      return status.get();
    }

    @Override
    public void onHeaders(Metadata headers) {
      started.complete(headers);
    }

    @Override
    public void onMessage(T message) {
      messages.add(Optional.of(message));
    }

    @Override
    public void onClose(Status closed, Metadata trailers) {
      status.complete(closed);
      messages.add(Optional.empty());
    }
  }
}
