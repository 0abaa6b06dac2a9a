package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.rocks.KeyUsage;
import io.kvorum.proto.admin.Child;
import io.kvorum.proto.admin.ListRequest;
import io.kvorum.proto.admin.ListResponse;
import io.kvorum.proto.admin.RevisionSelector.SelectorCase;
import io.kvorum.proto.admin.StoreUsage;
import io.kvorum.proto.admin.Usage;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Lists the children of a prefix (spec/admin.md §3.3), one [ChildPage] per response.
final class ListScan implements StoreScan<ListResponse> {
  private final ListRequest request;
  private final Directory directory;
  private final Function<ReadTxn, Optional<StoreUsage>> storeUsage;

  private @Nullable HistoricalListing historical; // null at the current revision
  private ChildPage page;
  private long childCount;
  private boolean hasResponded;

  /// @param storeUsage returns the usage of the whole store, if the caller may see it
  /// @throws io.grpc.StatusRuntimeException if the request is invalid
  ListScan(ListRequest request, Function<ReadTxn, Optional<StoreUsage>> storeUsage) {
    StoreScan.checkLimit(request.getLimit());
    this.request = request;
    this.storeUsage = storeUsage;
    this.directory = Directory.of(request.getPrefix(), request.getSeparator());
    this.page = newPage(directory.keysAfter(request.getStartAfter()));
  }

  /// Returns an empty page. It has room for one child beyond the request's limit, which reveals
  /// whether the response must set `more`.
  private ChildPage newPage(KeyRange range) {
    return new ChildPage(directory, range, Math.min(remaining(), Integer.MAX_VALUE) + 1);
  }

  private long remaining() {
    return request.getLimit() == 0 ? Long.MAX_VALUE : request.getLimit() - childCount;
  }

  private boolean selectsRevision() {
    return request.getAt().getSelectorCase() != SelectorCase.SELECTOR_NOT_SET;
  }

  @Override
  public KeyRange range() {
    return directory.range();
  }

  @Override
  public long retainedBytes() {
    return page.heapBytes() + (historical == null ? 0 : historical.heapBytes());
  }

  @Override
  public Step<ListResponse> next(View view) {
    if (selectsRevision() && historical == null) {
      historical = new HistoricalListing(directory, view.resolver().resolve(request.getAt()), view);
    }
    if (historical == null) {
      page.addCurrentKeys(view);
    } else if (!historical.fill(view, page)) {
      return new Step<>(Optional.empty(), false);
    }
    ListResponse.Builder response = ListResponse.newBuilder().setHeader(view.header());
    if (!hasResponded) {
      hasResponded = true;
      response.setTotal(toProto(historical == null ? view.readableUsage() : historical.total()));
      if (request.getPrefix().isEmpty()) {
        storeUsage.apply(view.txn()).ifPresent(response::setStore);
      }
    }
    addChildren(response);
    Optional<KeyRange> rest = response.getMore() ? Optional.empty() : page.rest();
    rest.ifPresent(range -> page = newPage(range));
    return new Step<>(Optional.of(response.build()), rest.isEmpty());
  }

  private void addChildren(ListResponse.Builder response) {
    for (Map.Entry<ByteString, KeyUsage> child : page.children().entrySet()) {
      if (remaining() == 0) {
        response.setMore(true);
        return;
      }
      childCount++;
      response.addChildren(
          Child.newBuilder()
              .setKey(child.getKey())
              .setDirectory(directory.isSubdirectory(child.getKey()))
              .setUsage(toProto(child.getValue())));
    }
  }

  private Usage toProto(KeyUsage usage) {
    return Usage.newBuilder()
        .setKeys(usage.keys())
        .setBytes(selectsRevision() ? 0 : usage.bytes())
        .build();
  }
}
