package io.kvorum.admin.inspect;

import static io.kvorum.admin.inspect.UndoClient.all;
import static io.kvorum.admin.inspect.UndoClient.at;
import static io.kvorum.admin.inspect.UndoClient.rollbackOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.kvorum.admin.AdminFeature;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.ListRequest;
import io.kvorum.proto.admin.SearchRequest;
import io.kvorum.server.admission.CallAccount;
import io.kvorum.server.admission.MemoryLedger;
import io.kvorum.server.pipeline.ApiServerFixture;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Iterator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A scan keeps stored keys between its steps, and a key can be as large as a request. Unless they
/// are charged to the client, many small requests can exhaust the heap.
class ScanMemoryIT {
  private static final int KEY_BYTES = 1_000_000;

  private static volatile CallAccount account = CallAccount.current();
  private static ApiServerFixture fixture;
  private static AdminGrpc.AdminBlockingStub admin;

  /// Gives each call an account, as the client port does, but never refunds it.
  private static final class Accounting implements ServerInterceptor {
    @Override
    public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
        ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
      account = new MemoryLedger(64 << 20, 0, 100).open("10.0.0.7", () -> {}).openCall();
      Context context = Context.current().withValue(CallAccount.KEY, account);
      return Contexts.interceptCall(context, call, headers, next);
    }
  }

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    fixture =
        ApiServerFixture.serving(
            directory.resolve("db"),
            new AdminFeature().rpcs(),
            context ->
                () ->
                    ServerInterceptors.intercept(new InspectorService(context), new Accounting()));
    admin = AdminGrpc.newBlockingStub(fixture.channel());
    for (int i = 0; i < 7; i++) {
      fixture.put(i + "k".repeat(KEY_BYTES), "");
    }
  }

  @AfterAll
  static void stop() {
    fixture.close();
  }

  private static long bytesChargedFor(Iterator<?> responses) {
    var _ = all(responses);
    return account.connection().chargedBytes();
  }

  @Test
  void hugeKeys_listed_positionIsCharged() {
    assertThat(bytesChargedFor(admin.list(ListRequest.getDefaultInstance())))
        .isGreaterThan(KEY_BYTES);
  }

  @Test
  void hugeKeys_listedAtARevision_positionIsCharged() {
    assertThat(bytesChargedFor(admin.list(ListRequest.newBuilder().setAt(at(1)).build())))
        .isGreaterThan(KEY_BYTES);
  }

  @Test
  void hugeKeys_searched_positionIsCharged() {
    assertThat(bytesChargedFor(admin.search(SearchRequest.newBuilder().setPattern("k").build())))
        .isGreaterThan(KEY_BYTES);
  }

  @Test
  void hugeKeys_compared_positionIsCharged() {
    assertThat(
            bytesChargedFor(
                admin.diff(
                    DiffRequest.newBuilder()
                        .setSelector(UndoClient.prefix(""))
                        .setFrom(at(1))
                        .build())))
        .isGreaterThan(KEY_BYTES);
  }

  @Test
  void hugeKeys_rolledBack_positionAndQueueAreCharged() {
    assertThat(bytesChargedFor(admin.rollback(rollbackOf("", 1).setDryRun(true).build())))
        .isGreaterThan(3 * KEY_BYTES);
  }
}
