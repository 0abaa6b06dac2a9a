package io.kvorum.admin.inspect;

import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.RevisionOutOfRangeException;
import io.kvorum.proto.admin.HistoryUsageRequest;
import io.kvorum.proto.admin.HistoryUsageResponse;
import java.util.Optional;

/// Reports a [HistoryBreakdown] in a single step, which is repeated if a concurrent compaction
/// invalidates the sampling.
final class HistoryUsageScan implements StoreScan<HistoryUsageResponse> {
  /// Bounds the memory and the response, because the name of every child repeats the prefix.
  private static final int MAX_PREFIX_BYTES = 1024;

  private final Directory directory;

  /// @throws io.grpc.StatusRuntimeException if the request is invalid
  HistoryUsageScan(HistoryUsageRequest request) {
    if (request.getPrefix().size() > MAX_PREFIX_BYTES) {
      throw StoreScan.invalid("the prefix has more than %d bytes".formatted(MAX_PREFIX_BYTES));
    }
    this.directory = Directory.of(request.getPrefix(), request.getSeparator());
  }

  @Override
  public KeyRange range() {
    return directory.range();
  }

  @Override
  public Step<HistoryUsageResponse> next(View view) {
    try {
      var response = new HistoryBreakdown(view.txn(), directory.prefix()).toResponse(directory);
      return new Step<>(Optional.of(response.setHeader(view.header()).build()), true);
    } catch (RevisionOutOfRangeException e) {
      return new Step<>(Optional.empty(), false);
    }
  }
}
