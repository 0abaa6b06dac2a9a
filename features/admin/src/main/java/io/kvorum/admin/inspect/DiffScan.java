package io.kvorum.admin.inspect;

import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.StoredVersion;
import io.kvorum.mvcc.VersionChain;
import io.kvorum.proto.admin.DiffRequest;
import io.kvorum.proto.admin.DiffResponse;
import io.kvorum.proto.admin.KeyDifference;
import io.kvorum.proto.admin.RevisionSelector.SelectorCase;
import io.kvorum.proto.admin.RevisionTime;
import java.util.Optional;

/// Lists the keys whose values differ between two revisions (spec/admin.md §4.3).
final class DiffScan implements StoreScan<DiffResponse> {
  private final DiffRequest request;
  private final Selection selection;
  private final ValueFormatter formatter;
  private final ChangedKeys keys = new ChangedKeys();

  // Revision 0 until the first step.
  private RevisionTime from = RevisionTime.getDefaultInstance();
  private RevisionTime to = RevisionTime.getDefaultInstance();
  private long differenceCount;
  private long responseBytes;

  /// @throws io.grpc.StatusRuntimeException if the request is invalid
  DiffScan(DiffRequest request) {
    if (request.getFrom().getSelectorCase() == SelectorCase.SELECTOR_NOT_SET) {
      throw StoreScan.invalid("the revision to compare from is not provided");
    }
    StoreScan.checkLimit(request.getLimit());
    this.request = request;
    this.selection = new Selection(request.getSelector());
    this.formatter = new ValueFormatter(request.getValues());
  }

  @Override
  public KeyRange range() {
    return selection.span();
  }

  @Override
  public long retainedBytes() {
    return keys.heapBytes();
  }

  @Override
  public Step<DiffResponse> next(View view) {
    if (from.getRevision() == 0) {
      RevisionResolver resolver = view.resolver();
      from = resolver.time(resolver.resolve(request.getFrom()));
      to = resolver.time(resolver.resolve(request.getTo()));
    }
    DiffResponse.Builder response =
        DiffResponse.newBuilder().setHeader(view.header()).setFrom(from).setTo(to);
    responseBytes = 0;
    var interval =
        new Selection.Interval(
            Math.min(from.getRevision(), to.getRevision()),
            Math.max(from.getRevision(), to.getRevision()));
    keys.advance(
        view.restrictedTo(selection.ranges()),
        interval.after(),
        key ->
            (selection.changesOf(key, interval).isEmpty() || compare(key, view, response))
                && selection.continuesStep());
    boolean isLast = keys.isDone() || response.getMore();
    return new Step<>(
        isLast || response.getDifferencesCount() > 0
            ? Optional.of(response.build())
            : Optional.empty(),
        isLast);
  }

  /// Adds the key's difference, if any, and returns whether there is room for another.
  private boolean compare(VersionChain key, View view, DiffResponse.Builder response) {
    Optional<StoredVersion> first = key.at(from.getRevision());
    Optional<StoredVersion> second = key.at(to.getRevision());
    if (ChangedKeys.isSame(first, second)) {
      return true;
    }
    if (request.getLimit() > 0 && differenceCount == request.getLimit()) {
      response.setMore(true);
      return false;
    }
    KeyDifference.Builder item = KeyDifference.newBuilder().setKey(key.key());
    first.ifPresent(version -> item.setFrom(formatter.format(version)));
    second.ifPresent(version -> item.setTo(formatter.format(version)));
    KeyDifference built = item.build();
    response.addDifferences(built);
    differenceCount++;
    responseBytes += built.getSerializedSize();
    return responseBytes < view.targetBytes();
  }
}
