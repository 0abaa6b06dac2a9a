package io.kvorum.server.pipeline;

import static io.kvorum.replica.kv.TxnRequests.bytes;
import static io.kvorum.replica.kv.TxnRequests.nest;
import static io.kvorum.replica.kv.TxnRequests.put;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import com.google.protobuf.WireFormat;
import io.grpc.CallOptions;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.kvorum.lease.KeepAliveResult;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.DoctorRequest;
import io.kvorum.proto.admin.DoctorResponse;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.KVGrpc.KVBlockingStub;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.LeaseKeepAliveRequest;
import io.kvorum.proto.etcd.LeaseKeepAliveResponse;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.proto.etcd.TxnResponse;
import io.kvorum.proto.etcd.WatchRequest;
import io.kvorum.server.rpc.AuditPolicy;
import io.kvorum.server.rpc.MethodAuthPolicy;
import io.kvorum.server.rpc.RpcTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the interceptor chain: limits, decoding, metadata and metrics (spec/api.md §4.1, §5.1).
class ClientServicesIT {
  private static final RangeRequest RANGE = RangeRequest.newBuilder().setKey(bytes("a")).build();
  private static final int MAX_RECEIVE_BYTES = ApiServerFixture.MAX_REQUEST_BYTES + 524_288;

  @TempDir Path directory;
  private ApiServerFixture fixture;
  private KVBlockingStub kv;

  @BeforeEach
  void startServer() throws Exception {
    fixture = ApiServerFixture.in(directory.resolve("db"));
    kv = KVGrpc.newBlockingStub(fixture.channel());
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void handler_throwsUnexpectedly_failsItsCallWithInternalAndIsCounted() throws Exception {
    var buggy =
        new AdminGrpc.AdminImplBase() {
          @Override
          public void doctor(DoctorRequest request, StreamObserver<DoctorResponse> observer) {
            throw new StackOverflowError();
          }
        };
    var rows = new RpcTable.Service(AdminGrpc.SERVICE_NAME, "");
    rows.add("Doctor", "", MethodAuthPolicy.PUBLIC, AuditPolicy.IF_DENIED);
    try (var server =
        ApiServerFixture.serving(directory.resolve("other"), List.of(rows), _ -> buggy)) {
      var admin = AdminGrpc.newBlockingStub(server.channel());

      Status status = Calls.failureOf(() -> admin.doctor(DoctorRequest.getDefaultInstance()));

      assertThat(status.getCode()).isEqualTo(Status.Code.INTERNAL);
      assertThat(server.meters.events).contains("Doctor handled Internal");
    }
  }

  @Test
  void serverStarted_registersMetricsForEveryMethod() {
    List<String> expected = new ArrayList<>();
    for (ServiceDescriptor service : WatchRequest.getDescriptor().getFile().getServices()) {
      for (MethodDescriptor method : service.getMethods()) {
        expected.add(service.getFullName() + "/" + method.getName());
      }
    }
    expected.remove("etcdserverpb.Watch/Watch");

    assertThat(
            fixture.meters.methods.stream().map(method -> method.substring(0, method.indexOf(' '))))
        .containsExactlyInAnyOrderElementsOf(expected)
        .hasSize(41);
    assertThat(fixture.meters.methods)
        .contains(
            "etcdserverpb.KV/Range unary",
            "etcdserverpb.KV/RangeStream server_stream",
            "etcdserverpb.Lease/LeaseKeepAlive bidi_stream");
  }

  /// The message matches etcd's gRPC library (spec/api.md §4 "other statuses").
  @Test
  void requestAboveTheReceiveLimit_sent_isRejectedWithEtcdMessage() {
    PutRequest tooLarge =
        PutRequest.newBuilder()
            .setKey(bytes("a"))
            .setValue(ByteString.copyFrom(new byte[MAX_RECEIVE_BYTES]))
            .build();

    Status status = Calls.failureOf(() -> kv.put(tooLarge));

    assertThat(status.getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    assertThat(status.getDescription())
        .isEqualTo(
            "grpc: received message larger than max (%d vs. %d)"
                .formatted(tooLarge.getSerializedSize(), MAX_RECEIVE_BYTES));
    assertThat(fixture.commands.proposed()).isEmpty();
  }

  @Test
  void txnNested127Deep_sent_reachesLog() {
    fixture.commands.apply(TxnResponse.getDefaultInstance(), 2);

    kv.txn(nest(127, put("deep")));

    assertThat(fixture.commands.proposed()).hasSize(1);
  }

  /// spec/api.md §3.2. The nesting is too deep for recursive code, so the test builds the request
  /// from bytes.
  @Test
  void txnNestedTenThousandDeep_sent_failsWithTooManyOperations() throws Exception {
    ByteString operation = put("deep").toByteString();
    for (int level = 0; level < 10_000; level++) {
      ByteString transaction = field(TxnRequest.SUCCESS_FIELD_NUMBER, operation);
      operation = field(RequestOp.REQUEST_TXN_FIELD_NUMBER, transaction);
    }
    ByteString nest = field(TxnRequest.SUCCESS_FIELD_NUMBER, operation);

    assertThat(Calls.failureOf(() -> sendRaw("etcdserverpb.KV/Txn", nest)))
        .extracting(Status::getCode, Status::getDescription)
        .containsExactly(
            Status.Code.INVALID_ARGUMENT, "etcdserver: too many operations in txn request");
  }

  @Test
  void malformedRequest_sent_isInternalError() {
    Status status =
        Calls.failureOf(() -> sendRaw("etcdserverpb.KV/Range", bytes("\u000f nonsense")));

    assertThat(status.getCode()).isEqualTo(Status.Code.INTERNAL);
    assertThat(status.getDescription()).startsWith("grpc: error unmarshalling request");
  }

  private static ByteString field(int number, ByteString content) throws IOException {
    ByteString.Output head = ByteString.newOutput();
    CodedOutputStream out = CodedOutputStream.newInstance(head);
    out.writeTag(number, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(content.size());
    out.flush();
    return head.toByteString().concat(content);
  }

  private void sendRaw(String method, ByteString request) {
    var raw =
        io.grpc.MethodDescriptor.<ByteString, ByteString>newBuilder()
            .setFullMethodName(method)
            .setType(io.grpc.MethodDescriptor.MethodType.UNARY)
            .setRequestMarshaller(new RawBytes())
            .setResponseMarshaller(new RawBytes())
            .build();
    ClientCalls.blockingUnaryCall(fixture.channel(), raw, CallOptions.DEFAULT, request);
  }

  /// Case 67.
  @Test
  void leaderRequired_noLeader_isRejectedImmediately() {
    fixture.leaderKnown = false;

    assertThat(Calls.failureOf(() -> stubRequiringLeader("true").range(RANGE)))
        .extracting(Status::getCode, Status::getDescription)
        .containsExactly(Status.Code.UNAVAILABLE, "etcdserver: no leader");
    assertThat(stubRequiringLeader("True").range(RANGE).getCount())
        .as("other header values are ignored")
        .isZero();
    fixture.leaderKnown = true;
    assertThat(stubRequiringLeader("true").range(RANGE).getCount()).isZero();
  }

  /// Case 68.
  @Test
  void leaderLost_threeElectionTimeoutsPass_requireLeaderStreamsClose() throws Exception {
    KeepAliveClient needsLeader = new KeepAliveClient("true");
    KeepAliveClient notRequired = new KeepAliveClient("false");
    fixture.leaderKnown = false;

    fixture.streams.onElectionTimeout();
    fixture.streams.onElectionTimeout();
    assertThat(fixture.streams.openCount()).isEqualTo(1);
    fixture.streams.onElectionTimeout();

    assertThat(needsLeader.end.get(20, TimeUnit.SECONDS))
        .extracting(Status::getCode, Status::getDescription)
        .containsExactly(Status.Code.UNAVAILABLE, "etcdserver: no leader");
    assertThat(fixture.streams.openCount()).isZero();
    notRequired.requests.onCompleted();
    assertThat(notRequired.end.get(20, TimeUnit.SECONDS).isOk()).isTrue();
  }

  @Test
  void diskHung_electionTimeoutPasses_keepAliveStaysOpen() throws Exception {
    KeepAliveClient stream = new KeepAliveClient("true");
    fixture.diskHung = true;

    fixture.streams.onElectionTimeout();

    stream.requests.onCompleted();
    assertThat(stream.end.get(20, TimeUnit.SECONDS).isOk()).isTrue();
  }

  @Test
  void leaderReturnsInTime_electionTimeoutsPass_counterIsReset() {
    KeepAliveClient stream = new KeepAliveClient("true");
    fixture.leaderKnown = false;
    fixture.streams.onElectionTimeout();
    fixture.streams.onElectionTimeout();
    fixture.leaderKnown = true;
    fixture.streams.onElectionTimeout();
    fixture.leaderKnown = false;
    fixture.streams.onElectionTimeout();
    fixture.streams.onElectionTimeout();

    assertThat(fixture.streams.openCount()).isEqualTo(1);
    assertThat(stream.end).isNotDone();
  }

  @Test
  void calls_completedOrRejected_areCounted() {
    kv.range(RANGE);
    Calls.failureOf(() -> kv.put(PutRequest.getDefaultInstance()));
    fixture.leaderKnown = false;
    Calls.failureOf(() -> stubRequiringLeader("true").range(RANGE));

    assertThat(fixture.meters.events)
        .startsWith("Range started", "Range received", "Range sent", "Range handled OK")
        .contains("Put handled InvalidArgument", "Range handled Unavailable");
  }

  private KVBlockingStub stubRequiringLeader(String value) {
    return kv.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(hasLeader(value)));
  }

  private static Metadata hasLeader(String value) {
    Metadata metadata = new Metadata();
    metadata.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), value);
    return metadata;
  }

  /// A keep-alive stream that has received one response and is therefore registered with the
  /// server.
  private final class KeepAliveClient implements StreamObserver<LeaseKeepAliveResponse> {
    final CompletableFuture<Status> end = new CompletableFuture<>();
    final CompletableFuture<Void> firstResponse = new CompletableFuture<>();
    final StreamObserver<LeaseKeepAliveRequest> requests;

    KeepAliveClient(String value) {
      requests =
          LeaseGrpc.newStub(fixture.channel())
              .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(hasLeader(value)))
              .leaseKeepAlive(this);
      requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(7).build());
      fixture.lessor.<KeepAliveResult>next().respond(new KeepAliveResult.NotFound());
      firstResponse.orTimeout(20, TimeUnit.SECONDS).join();
    }

    @Override
    public void onNext(LeaseKeepAliveResponse response) {
      firstResponse.complete(null);
    }

    @Override
    public void onError(Throwable failure) {
      end.complete(Status.fromThrowable(failure));
    }

    @Override
    public void onCompleted() {
      end.complete(Status.OK);
    }
  }
}
