package io.kvorum.cli.features;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.kvorum.common.FileOperations;
import io.kvorum.common.fuzz.FuzzTarget;
import io.kvorum.proto.etcd.AlarmMember;
import io.kvorum.proto.etcd.AlarmRequest;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.LeaseGrpc;
import io.kvorum.proto.etcd.MaintenanceGrpc;
import io.kvorum.proto.etcd.MemberAddRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.server.RunningMember;
import io.kvorum.server.pipeline.RawBytes;
import io.kvorum.server.pipeline.SampleRequests;
import io.kvorum.server.pipeline.UnexpectedFailures;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;

/// Sends requests to a running member. The first byte of an input selects the method, and the rest
/// is the message. Any response or documented error is accepted, but the member must keep running.
@Tag("slow")
class RequestFuzzIT implements FuzzTarget {
  /// These requests have no fields. They are slow, or would lock the fuzzer out.
  private static final Set<String> EXCLUDED = Set.of("AuthEnable", "Defragment", "Snapshot");

  private static final List<Descriptors.MethodDescriptor> METHODS =
      SampleRequests.METHODS.stream().filter(it -> !EXCLUDED.contains(it.getName())).toList();

  /// Appended to a request, so that the member keeps its quorum.
  private static final ByteString AS_LEARNER =
      MemberAddRequest.newBuilder().setIsLearner(true).build().toByteString();

  /// Watches and locks can wait forever.
  private static final Duration DEADLINE = Duration.ofMillis(50);

  /// The member is replaced this often, so that its state stays small.
  private static final int INPUTS_PER_MEMBER = 5_000;

  private final Path directory = Files.createTempDirectory("request-fuzz-");
  private RunningMember member = start();
  private long inputCount;

  RequestFuzzIT() throws Exception {}

  /// Starts a member with the key and the lease that the seeds refer to.
  private RunningMember start() throws Exception {
    RunningMember started =
        new RunningMember(
            directory, builder -> builder.features(Features.ALL).set("bcrypt-cost", "4"));
    LeaseGrpc.newBlockingStub(started.channel())
        .leaseGrant(LeaseGrantRequest.newBuilder().setID(2).setTTL(3_600).build());
    KVGrpc.newBlockingStub(started.channel())
        .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build());
    return started;
  }

  @Override
  public List<byte[]> seeds() {
    List<byte[]> seeds = new ArrayList<>();
    for (int i = 0; i < METHODS.size(); i++) {
      ByteString selector = ByteString.copyFrom(new byte[] {(byte) i});
      for (Message request : SampleRequests.of(METHODS.get(i).getInputType())) {
        seeds.add(selector.concat(request.toByteString()).toByteArray());
      }
    }
    return seeds;
  }

  @Override
  public void fuzz(byte[] input) throws Exception {
    if (input.length == 0) {
      return;
    }
    if (++inputCount % INPUTS_PER_MEMBER == 0) {
      close();
      member = start();
    }
    Descriptors.MethodDescriptor method =
        METHODS.get(Byte.toUnsignedInt(input[0]) % METHODS.size());
    ByteString request = ByteString.copyFrom(input, 1, input.length - 1);

    Status status =
        call(method, method.getName().equals("MemberAdd") ? request.concat(AS_LEARNER) : request);

    member.assertNotStopped();
    assertThat(status.getDescription())
        .as(method.getName())
        .isNotIn(UnexpectedFailures.STATUS.getDescription(), "Application error processing RPC");
    if (method.getName().equals("Alarm")) {
      disarm();
    }
  }

  private Status call(Descriptors.MethodDescriptor method, ByteString request) {
    ClientCall<ByteString, ByteString> call =
        member
            .channel()
            .newCall(
                MethodDescriptor.newBuilder(new RawBytes(), new RawBytes())
                    .setType(MethodDescriptor.MethodType.UNKNOWN)
                    .setFullMethodName(method.getService().getFullName() + "/" + method.getName())
                    .build(),
                CallOptions.DEFAULT.withDeadlineAfter(DEADLINE));
    CompletableFuture<Status> result = new CompletableFuture<>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            result.complete(status);
          }
        },
        new Metadata());
    call.request(Integer.MAX_VALUE);
    call.sendMessage(request);
    call.halfClose();
    return result.join();
  }

  /// Clears the alarms, which would reject all further writes.
  private void disarm() {
    var maintenance = MaintenanceGrpc.newBlockingStub(member.channel()).withWaitForReady();
    for (AlarmMember alarm : maintenance.alarm(AlarmRequest.getDefaultInstance()).getAlarmsList()) {
      maintenance.alarm(
          AlarmRequest.newBuilder()
              .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
              .setMemberID(alarm.getMemberID())
              .setAlarmValue(alarm.getAlarmValue())
              .build());
    }
  }

  @Override
  public void close() {
    member.close();
    try {
      FileOperations.deleteTree(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
