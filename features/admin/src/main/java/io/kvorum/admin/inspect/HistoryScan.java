package io.kvorum.admin.inspect;

import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.Revision;
import io.kvorum.mvcc.StoredVersion;
import io.kvorum.mvcc.VersionReader;
import io.kvorum.proto.admin.HistoryRequest;
import io.kvorum.proto.admin.HistoryResponse;
import io.kvorum.proto.admin.KeyChange;
import io.kvorum.proto.admin.RevisionInfo;
import io.kvorum.proto.admin.RevisionSelector.SelectorCase;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Lists the changes to some keys, newest first (spec/admin.md §4.2).
final class HistoryScan implements StoreScan<HistoryResponse> {
  private final HistoryRequest request;
  private final Selection selection;
  private final ValueFormatter formatter;

  private @Nullable Revision end; // where the backward scan resumes; null until the first step
  private long since; // only later changes are listed; 0 for all retained changes
  private long changeCount;
  private long responseBytes;
  private RevisionInfo lastRevision = RevisionInfo.getDefaultInstance();

  /// @throws io.grpc.StatusRuntimeException if the request is invalid
  HistoryScan(HistoryRequest request) {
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
  public Step<HistoryResponse> next(View view) {
    if (end == null) {
      if (request.getSince().getSelectorCase() != SelectorCase.SELECTOR_NOT_SET) {
        since = view.resolver().resolve(request.getSince());
      }
      end = Revision.endOf(view.resolver().resolve(request.getUntil()));
    }
    HistoryResponse.Builder response = HistoryResponse.newBuilder().setHeader(view.header());
    responseBytes = 0;
    Predicate<StoredVersion> visitor =
        change ->
            (!view.isReadable(change.key())
                    || !selection.contains(change)
                    || add(change, view, response))
                && selection.continuesStep();
    VersionReader versions = view.txn().versions();
    Optional<Revision> next =
        range().isSingleKey()
            ? versions.scanChanges(range().start(), since + 1, end, visitor)
            : versions.scanChanges(since + 1, end, visitor);
    end = next.orElse(end);

    // The backward scan ends without an error at the oldest retained revision. That would hide
    // missing changes from a caller who has asked for all of them since an earlier revision.
    long retainedRevision = Math.max(0, view.txn().retainedRevision());
    if (since > 0 && since < retainedRevision) {
      throw view.resolver().unavailable(since);
    }
    boolean isLast = next.isEmpty() || response.getMore();
    return new Step<>(
        isLast || response.getChangesCount() > 0
            ? Optional.of(response.setRetainedRevision(retainedRevision).build())
            : Optional.empty(),
        isLast);
  }

  /// Adds a change, and returns whether there is room for another.
  private boolean add(StoredVersion change, View view, HistoryResponse.Builder response) {
    if (request.getLimit() > 0 && changeCount == request.getLimit()) {
      response.setMore(true);
      return false;
    }
    if (lastRevision.getRevision() != change.modRevision()) {
      lastRevision = view.resolver().info(change.modRevision());
    }
    KeyChange.Builder item = KeyChange.newBuilder().setKey(change.key()).setRevision(lastRevision);
    if (change.isLive()) {
      item.setVersion(formatter.format(change));
    }
    KeyChange built = item.build();
    response.addChanges(built);
    changeCount++;
    responseBytes += built.getSerializedSize();
    return responseBytes < view.targetBytes();
  }
}
