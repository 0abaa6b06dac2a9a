package io.kvorum.e2e.bounds;

import static io.kvorum.e2e.bounds.LimitsClient.attempt;
import static io.kvorum.e2e.bounds.LimitsClient.burst;
import static io.kvorum.e2e.bounds.LimitsClient.bytes;
import static io.kvorum.e2e.bounds.LimitsClient.drain;
import static io.kvorum.e2e.bounds.LimitsClient.rangeEnd;
import static io.kvorum.e2e.bounds.LimitsClient.retry;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.proto.admin.AdminGrpc;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.HistoryUsageRequest;
import io.kvorum.proto.admin.KeySelector;
import io.kvorum.proto.admin.ListRequest;
import io.kvorum.proto.admin.LocksRequest;
import io.kvorum.proto.admin.PurgeRequest;
import io.kvorum.proto.admin.RevisionSelector;
import io.kvorum.proto.admin.RevisionsRequest;
import io.kvorum.proto.admin.RollbackRequest;
import io.kvorum.proto.admin.SearchRequest;
import io.kvorum.proto.admin.ShowRequest;
import io.kvorum.proto.admin.ValueOptions;
import io.kvorum.proto.etcd.DeleteRangeRequest;
import java.util.Collections;
import java.util.List;

/// Drives the admin calls that work on keys for [LimitsIT], over the data that [KvLimits] left.
/// Deletes that data and rolls it back.
final class AdminLimits {
  private static final ValueOptions WHOLE_VALUES =
      ValueOptions.newBuilder().setMaxBytes(Integer.MAX_VALUE).build();

  private final LimitsClient client;

  /// The revision before the deletes.
  private RevisionSelector before = RevisionSelector.getDefaultInstance();

  AdminLimits(LimitsClient client) {
    this.client = client;
  }

  void run() {
    RevisionsRequest revisions =
        RevisionsRequest.newBuilder()
            .addAllSelectors(Collections.nCopies(256, RevisionSelector.getDefaultInstance()))
            .build();
    long revision = admin().revisions(revisions).getCurrent().getRevision();
    before = RevisionSelector.newBuilder().setRevision(revision).build();
    for (ByteString key : List.of(client.longKey(KvLimits.KEYS, 0), KvLimits.valueKey(0))) {
      burst(
          () -> admin().show(ShowRequest.newBuilder().setKey(key).setValues(WHOLE_VALUES).build()));
    }
    for (String prefix : List.of(KvLimits.KEYS, KvLimits.VALUES)) {
      browse(bytes(prefix), RevisionSelector.getDefaultInstance());
      delete(prefix);
      browse(bytes(prefix), before);
      compare(bytes(prefix));
      rollBack(bytes(prefix));
    }
    for (String prefix : List.of("", KvLimits.KEYS, KvLimits.VALUES)) {
      HistoryUsageRequest usage = HistoryUsageRequest.newBuilder().setPrefix(bytes(prefix)).build();
      burst(() -> admin().historyUsage(usage));
    }
  }

  /// Reads the compacted history from the undo window, and then purges it.
  void purge() {
    for (String prefix : List.of(KvLimits.KEYS, KvLimits.VALUES)) {
      compare(bytes(prefix));
    }
    PurgeRequest request =
        PurgeRequest.newBuilder().setRevision(Long.MAX_VALUE).setErase(true).build();
    retry(() -> admin().purge(request));
  }

  private AdminGrpc.AdminBlockingStub admin() {
    return AdminGrpc.newBlockingStub(client.channel());
  }

  private void browse(ByteString prefix, RevisionSelector at) {
    burst(() -> drain(admin().list(ListRequest.newBuilder().setPrefix(prefix).setAt(at).build())));
    SearchRequest search =
        SearchRequest.newBuilder().setPrefix(prefix).setAt(at).setPattern("000").build();
    burst(() -> drain(admin().search(search)));
    burst(() -> admin().locks(LocksRequest.newBuilder().setPrefix(prefix).build()));
  }

  /// The delete takes effect even if its response is rejected.
  private void delete(String prefix) {
    DeleteRangeRequest request =
        DeleteRangeRequest.newBuilder()
            .setKey(bytes(prefix))
            .setRangeEnd(rangeEnd(prefix))
            .setPrevKv(true)
            .build();
    attempt(() -> retry(() -> client.kv().deleteRange(request)));
    assertThat(retry(() -> client.kv().deleteRange(request)).getDeleted()).isZero();
  }

  private void compare(ByteString prefix) {
    HistoryRequest history =
        HistoryRequest.newBuilder().setSelector(selectorOf(prefix)).setValues(WHOLE_VALUES).build();
    burst(() -> drain(admin().history(history)));
    DiffRequest diff =
        DiffRequest.newBuilder()
            .setSelector(selectorOf(prefix))
            .setFrom(before)
            .setValues(WHOLE_VALUES)
            .build();
    burst(() -> drain(admin().diff(diff)));
  }

  private static KeySelector selectorOf(ByteString prefix) {
    return KeySelector.newBuilder().addPrefixes(prefix).build();
  }

  private void rollBack(ByteString prefix) {
    RollbackRequest request =
        RollbackRequest.newBuilder().setSelector(selectorOf(prefix)).setTo(before).build();
    RollbackRequest preview = request.toBuilder().setDryRun(true).build();
    burst(() -> drain(admin().rollback(preview)));
    burst(() -> drain(admin().rollback(preview.toBuilder().setSkipChanged(true).build())));
    retry(() -> drain(admin().rollback(request)));
  }
}
