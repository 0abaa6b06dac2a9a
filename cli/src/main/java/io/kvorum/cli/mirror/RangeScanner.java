package io.kvorum.cli.mirror;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.kvorum.client.core.Get;
import io.kvorum.client.core.KeyRange;
import io.kvorum.client.core.RpcException;
import io.kvorum.proto.etcd.RangeResponse;
import io.kvorum.proto.mvcc.KeyValue;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Consumer;

/// Iterates over a range in key order, skipping progress markers. It fetches one page at a time and
/// adapts the page size to the size of the values.
final class RangeScanner {
  private static final int INITIAL_PAGE_KEYS = 100;
  private static final int MAX_PAGE_KEYS = 1000;
  private static final long TARGET_PAGE_BYTES = 1 << 20;
  private static final ByteString NUL = ByteString.copyFrom(new byte[1]);

  private final RetryingClient cluster;
  private final long revision;
  private final Consumer<List<KeyValue>> onPage;
  private final Queue<KeyValue> page = new ArrayDeque<>();
  private KeyRange remaining;
  private int limit = INITIAL_PAGE_KEYS;
  private boolean hasMore = true;

  /// @param onPage called for each page before any of its key-values is returned
  RangeScanner(
      RetryingClient cluster, KeyRange range, long revision, Consumer<List<KeyValue>> onPage) {
    this.cluster = cluster;
    this.remaining = range;
    this.revision = revision;
    this.onPage = onPage;
  }

  /// Reads each page at the latest revision, so the scan is not a consistent snapshot.
  static RangeScanner latest(RetryingClient cluster, KeyRange range) {
    return new RangeScanner(cluster, range, 0, _ -> {});
  }

  /// The next key-value, or empty at the end of the range.
  Optional<KeyValue> peek() {
    while (page.isEmpty() && hasMore) {
      loadPage();
    }
    return Optional.ofNullable(page.peek());
  }

  /// Consumes the key-value that [#peek] returned.
  KeyValue next() {
    return page.remove();
  }

  private void loadPage() {
    RangeResponse response = fetch();
    List<KeyValue> fetched = response.getKvsList();
    hasMore = response.getMore();
    if (hasMore) {
      remaining = KeyRange.between(fetched.getLast().getKey().concat(NUL), remaining.end());
      limit =
          Math.clamp(
              TARGET_PAGE_BYTES * fetched.size() / response.getSerializedSize(), 1, MAX_PAGE_KEYS);
    }
    List<KeyValue> data =
        fetched.stream()
            .filter(keyValue -> !ProgressMarker.isMarkerKey(keyValue.getKey()))
            .toList();
    onPage.accept(data);
    page.addAll(data);
  }

  /// Retries with a lower limit while the response is too large.
  private RangeResponse fetch() {
    while (true) {
      try {
        return cluster.get(Get.of(remaining).revision(revision).limit(limit));
      } catch (RpcException e) {
        if (e.code() == Status.Code.OUT_OF_RANGE) {
          throw new ResyncException("the source compacted revision " + revision);
        }
        if (!RetryingClient.isTooLarge(e) || limit == 1) {
          throw e;
        }
        limit = Math.max(1, limit / 8);
      }
    }
  }
}
