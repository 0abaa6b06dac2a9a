package io.kvorum.server.pipeline;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.kvorum.server.pipeline.Calls.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.PutResponse;
import io.kvorum.proto.etcd.RangeRequest;
import io.kvorum.replica.command.ApplyResult;
import io.kvorum.replica.proposal.ProposalFailure;
import io.kvorum.replica.proposal.ProposalTracker;
import io.kvorum.server.audit.AuditLines;
import io.kvorum.server.audit.AuditLog;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that a write is audited whatever becomes of its call (spec/admin.md §7).
class AuditedCallIT {
  private static final PutRequest PUT = PutRequest.newBuilder().setKey(copyFromUtf8("k")).build();

  @TempDir private Path directory;
  private AuditLog log;
  private ApiServerFixture fixture;

  @BeforeEach
  void start() throws IOException {
    log = AuditLog.open(directory.resolve("audit.log"), InstantSource.system());
    fixture = new ApiServerFixture(directory.resolve("db"), 1 << 20, Optional.of(log));
  }

  @AfterEach
  void stop() {
    fixture.close();
    log.close();
  }

  /// Closes the log and returns its lines from `result` on.
  private List<String> results() {
    log.close();
    return AuditLines.read(directory.resolve("audit.log")).stream()
        .map(line -> AuditLines.abbreviate(line).replaceFirst("^Put,.*key:k}],", ""))
        .toList();
  }

  /// Cancels a put after it is proposed, and returns its callback once the server has noticed.
  private ProposalTracker.Callback cancelPut() {
    CompletableFuture<ProposalTracker.Callback> proposal = new CompletableFuture<>();
    fixture.commands.delegateTo(proposal::complete);
    ClientCall<PutRequest, PutResponse> put =
        fixture.channel().newCall(KVGrpc.getPutMethod(), CallOptions.DEFAULT);
    put.start(new ClientCall.Listener<>() {}, new Metadata());
    put.sendMessage(PUT);
    put.halfClose();
    await(proposal::isDone);
    put.cancel("canceled by the test", null);
    var _ =
        KVGrpc.newBlockingStub(fixture.channel())
            .range(RangeRequest.newBuilder().setKey(PUT.getKey()).build());
    return proposal.join();
  }

  @Test
  void canceledPut_commits_isRecordedWithItsRevision() {
    cancelPut().onApplied(new ApplyResult.Applied(PutResponse.getDefaultInstance(), 17));

    assertThat(results()).containsExactly("result:ok,revision:17");
  }

  @Test
  void canceledPut_stillInFlightAtShutdown_isRecordedAsUnknown() {
    var _ = cancelPut();

    assertThat(results()).containsExactly("result:unknown,error:etcdserver: server stopped");
  }

  @Test
  void put_proposalFails_isUnknownOnlyIfItMayCommit() {
    for (ProposalFailure failure :
        List.of(
            new ProposalFailure.TimedOut(ProposalFailure.TimeoutCause.UNKNOWN),
            new ProposalFailure.TooManyRequests())) {
      fixture.commands.fail(failure);
      assertThatThrownBy(() -> KVGrpc.newBlockingStub(fixture.channel()).put(PUT))
          .isInstanceOf(StatusRuntimeException.class);
    }

    assertThat(results())
        .containsExactly(
            "result:unknown,error:etcdserver: request timed out",
            "result:failed,error:etcdserver: too many requests");
  }
}
