package io.kvorum.admin.inspect;

import io.kvorum.mvcc.KeyRange;
import io.kvorum.proto.admin.ShowRequest;
import io.kvorum.proto.admin.ShowResponse;
import java.util.Optional;

/// Reads one key, in a single step (spec/admin.md §3.2).
final class ShowScan implements StoreScan<ShowResponse> {
  private final ShowRequest request;
  private final ValueFormatter formatter;

  /// @throws io.grpc.StatusRuntimeException if the request is invalid
  ShowScan(ShowRequest request) {
    if (request.getKey().isEmpty()) {
      throw StoreScan.invalid("the key is not provided");
    }
    this.request = request;
    this.formatter = new ValueFormatter(request.getValues());
  }

  @Override
  public KeyRange range() {
    return KeyRange.single(request.getKey());
  }

  @Override
  public Step<ShowResponse> next(View view) {
    long revision = view.resolver().resolve(request.getAt());
    ShowResponse.Builder response =
        ShowResponse.newBuilder().setHeader(view.header()).setRevision(revision);
    view.txn()
        .versions()
        .chain(request.getKey())
        .at(revision)
        .ifPresent(version ->
            response
                .setVersion(formatter.format(version.load()))
                .setModified(RevisionResolver.info(version)));
    return new Step<>(Optional.of(response.build()), true);
  }
}
