package io.kvorum.server.service.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.Revision;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import io.kvorum.proto.etcd.DeleteRangeResponse;
import io.kvorum.proto.etcd.KVGrpc;
import io.kvorum.replica.command.ApplyResult.DeferredRead;
import io.kvorum.replica.kv.TxnRequests;
import io.kvorum.server.pipeline.ApiServerFixture;
import io.kvorum.server.pipeline.Calls;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests deletes that were applied but whose previous key-values are read afterward.
class DeferredReadIT {
  private static final int VALUE_BYTES = 600 << 10;
  private static final DeleteRangeRequest DELETE =
      DeleteRangeRequest.newBuilder().setKey(TxnRequests.ZERO).setPrevKv(true).build();
  private static final RangeQuery ALL =
      RangeQuery.all(KeyRange.of(TxnRequests.ZERO, TxnRequests.ZERO));

  @TempDir Path directory;
  private ApiServerFixture fixture;

  @BeforeEach
  void setUp() throws Exception {
    fixture = new ApiServerFixture(directory.resolve("db"), 1 << 20);
    fixture.put("a", ByteString.copyFrom(new byte[VALUE_BYTES]));
    fixture.put("b", ByteString.copyFrom(new byte[VALUE_BYTES]));
    fixture.commands.apply(
        DeleteRangeResponse.newBuilder().setDeleted(2).build(),
        4,
        List.of(new DeferredRead(0, ALL, new Revision(4, 0))));
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void prevKvsExceedReadBudget_delete_returnsThem() {
    DeleteRangeResponse response = KVGrpc.newBlockingStub(fixture.channel()).deleteRange(DELETE);

    assertThat(response.getDeleted()).isEqualTo(2);
    assertThat(response.getPrevKvsList())
        .map(kv -> kv.getValue().size())
        .containsExactly(VALUE_BYTES, VALUE_BYTES);
  }

  @Test
  void prevKvsCompactedConcurrently_delete_failsButReportsItWasApplied() {
    fixture.put("c", "4");
    fixture.put("c", "5");
    fixture.compact(5);

    Status status =
        Calls.failureOf(() -> KVGrpc.newBlockingStub(fixture.channel()).deleteRange(DELETE));

    assertThat(status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(status.getDescription())
        .startsWith("kvorum: the request took effect, but its response failed: etcdserver: mvcc: ");
  }
}
