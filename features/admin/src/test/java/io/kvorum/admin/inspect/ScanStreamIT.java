package io.kvorum.admin.inspect;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.kvorum.proto.auth.Permission.Type.READ;
import static io.kvorum.replica.auth.AuthRecords.allow;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.kvorum.admin.AdminFeature;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.Child;
import io.kvorum.proto.admin.ListRequest;
import io.kvorum.proto.admin.ListResponse;
import io.kvorum.replica.auth.AuthRecords;
import io.kvorum.replica.kv.TxnPath.Step;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.HeldMemory;
import io.kvorum.server.pipeline.ApiServerFixture;
import io.kvorum.server.pipeline.Calls;
import io.kvorum.server.pipeline.ServiceContext;
import io.kvorum.server.response.Piece;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs a scan that never ends, as the implementation of `List`.
class ScanStreamIT {
  private static final ListResponse LARGE =
      ListResponse.newBuilder()
          .addChildren(Child.newBuilder().setKey(ByteString.copyFrom(new byte[256 << 10])))
          .build();

  private final AtomicInteger steps = new AtomicInteger();
  private final Set<CallAccount> stepAccounts = ConcurrentHashMap.newKeySet();
  private final Context.CancellableContext client = Context.current().withCancellation();
  private volatile Optional<ListResponse> response = Optional.empty();
  private volatile List<KeyRange> readable = List.of();
  private volatile long retainedBytes;
  private volatile long targetBytes;
  private volatile Runnable stepAction = () -> {};
  private final CompletableFuture<CallAccount> account = new CompletableFuture<>();
  private ApiServerFixture fixture;

  private final class EndlessScan implements StoreScan<ListResponse> {
    @Override
    public KeyRange range() {
      return KeyRange.prefix(copyFromUtf8("a"));
    }

    @Override
    public long retainedBytes() {
      return retainedBytes;
    }

    @Override
    public Step<ListResponse> next(View view) {
      stepAccounts.add(CallAccount.current());
      readable = view.readable();
      targetBytes = view.targetBytes();
      steps.incrementAndGet();
      stepAction.run();
      return new Step<>(response, false);
    }
  }

  private AdminGrpc.AdminImplBase service(ServiceContext context) {
    StoreInspector inspector = InspectorService.inspector(context);
    return new AdminGrpc.AdminImplBase() {
      @Override
      public void list(ListRequest request, StreamObserver<ListResponse> observer) {
        account.complete(CallAccount.current());
        inspector.start(new EndlessScan(), observer, ListResponse.getDefaultInstance());
      }
    };
  }

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    fixture =
        ApiServerFixture.serving(directory.resolve("db"), new AdminFeature().rpcs(), this::service);
    grant("a", "c");
  }

  @AfterEach
  void stop() {
    client.close();
    fixture.close();
  }

  private void grant(String key, String rangeEnd) {
    fixture.apply(
        new AuthRecords().withRole("reader", allow(READ, key, rangeEnd)).withUser("alice", "reader")
            ::store);
  }

  private Iterator<ListResponse> startScan() throws Exception {
    return client.call(() ->
        fixture
            .as("alice", AdminGrpc.newBlockingStub(fixture.channel()))
            .list(ListRequest.getDefaultInstance()));
  }

  /// Waits until no step has run while the pool and the event loop each took many turns.
  private void awaitNoSteps() {
    Calls.await(() -> {
      int before = steps.get();
      for (int i = 0; i < 20; i++) {
        fixture.awaitRangeThreads();
        fixture.awaitEventLoop();
      }
      return steps.get() == before;
    });
  }

  @Test
  void step_throwsUnexpectedly_failsOnlyItsCall() throws Exception {
    for (Runnable bug :
        List.<Runnable>of(
            () -> {
              throw new StackOverflowError();
            },
            () -> {
              throw new IndexOutOfBoundsException();
            })) {
      stepAction = bug;
      Iterator<ListResponse> responses =
          fixture
              .as("alice", AdminGrpc.newBlockingStub(fixture.channel()))
              .withDeadlineAfter(Duration.ofSeconds(10))
              .list(ListRequest.getDefaultInstance());

      assertThatThrownBy(responses::hasNext).hasMessageStartingWith("INTERNAL: kvorum: ");
      Calls.await(() -> fixture.reservedBytes() == 0);
    }
  }

  @Test
  void scanThatFindsNothing_canceled_stopsAndReleasesItsMemory() throws Exception {
    var _ = startScan();
    Calls.await(() -> steps.get() > 10);

    client.close();

    awaitNoSteps();
    Calls.await(() -> fixture.reservedBytes() == 0);
  }

  @Test
  void slowConsumer_stopsReading_pausesTheScanAndHoldsAtMostTwoResponses() throws Exception {
    response = Optional.of(LARGE);
    Iterator<ListResponse> responses = startScan();
    Calls.await(() -> steps.get() > 0);

    awaitNoSteps();

    assertThat(steps.get()).isLessThan(100);
    assertThat(fixture.reservedBytes()).isBetween(256L << 10, 2 * (257L << 10));
    for (int i = 0; i < 100; i++) {
      assertThat(responses.next().getChildrenCount()).isEqualTo(1);
    }
    client.close();
    Calls.await(() -> fixture.reservedBytes() == 0);
  }

  @Test
  void othersHoldAllMemory_scan_runsInSmallSteps() throws Exception {
    try (HeldMemory _ = fixture.reserveAll()) {
      var _ = startScan();

      Calls.await(() -> steps.get() > 0);

      assertThat(targetBytes).isEqualTo(Piece.MIN_BYTES);
    }
    Calls.await(() -> targetBytes == StoreScan.TARGET_RESPONSE_BYTES);
  }

  @Test
  void scan_runsOnThePool_usesTheAccountOfItsCall() throws Exception {
    var _ = startScan();

    Calls.await(() -> steps.get() > 10);

    assertThat(stepAccounts).containsExactly(account.join());
  }

  @Test
  void scanWithState_started_isChargedToItsClientOrRejected() throws Exception {
    retainedBytes = fixture.ledger().limitBytes();
    assertThat(Calls.failureOf(startScan()::next).getCode())
        .isEqualTo(Status.Code.RESOURCE_EXHAUSTED);

    retainedBytes = 3 << 20;
    var _ = startScan();
    Calls.await(() -> steps.get() > 0);

    assertThat(account.join().connection().chargedBytes()).isGreaterThanOrEqualTo(retainedBytes);
  }

  @Test
  void state_outgrowsTheShareOfItsClient_endsTheScan() throws Exception {
    Iterator<ListResponse> responses = startScan();
    Calls.await(() -> steps.get() > 0);

    retainedBytes = fixture.ledger().limitBytes();

    assertThat(Calls.failureOf(responses::next).getCode())
        .isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
  }

  @Test
  void permissions_revokedDuringTheScan_narrowAndThenEndIt() throws Exception {
    Iterator<ListResponse> responses = startScan();
    Calls.await(() -> readable.equals(List.of(KeyRange.prefix(copyFromUtf8("a")))));

    grant("a1", "a2");
    Calls.await(() -> readable.equals(List.of(KeyRange.prefix(copyFromUtf8("a1")))));
    grant("b", "c");

    assertThat(Calls.failureOf(responses::next).getCode()).isEqualTo(Status.Code.PERMISSION_DENIED);
    Calls.await(() -> fixture.reservedBytes() == 0);
  }
}
