package io.kvorum.replica.kv;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.watch.CreateWatchRequest;
import io.kvorum.mvcc.watch.CreateWatchRequest.Option;
import io.kvorum.proto.etcd.WatchCreateRequest;
import java.util.EnumSet;
import java.util.Set;

/// Converts watch create requests (`rpc.proto`) to the store's types, mapping zero sentinel values
/// to explicit variants.
public final class WatchRequests {
  private static final ByteString SMALLEST_KEY = ByteString.copyFrom(new byte[] {0});

  private WatchRequests() {}

  /// Converts a create request.
  public static CreateWatchRequest create(WatchCreateRequest request) {
    return new CreateWatchRequest(
        request.getWatchId() == 0
            ? new CreateWatchRequest.WatcherId.Auto()
            : new CreateWatchRequest.WatcherId.Explicit(request.getWatchId()),
        toKeyRange(request),
        request.getStartRevision() == 0
            ? new CreateWatchRequest.Start.Now()
            : new CreateWatchRequest.Start.At(request.getStartRevision()),
        toOptions(request));
  }

  /// Copies the bounds, because slices would retain the entire request.
  private static KeyRange toKeyRange(WatchCreateRequest request) {
    ByteString key = request.getKey().isEmpty() ? SMALLEST_KEY : request.getKey();
    return KeyRange.of(copy(key), copy(request.getRangeEnd()));
  }

  private static ByteString copy(ByteString slice) {
    return ByteString.copyFrom(slice.asReadOnlyByteBuffer());
  }

  private static Set<Option> toOptions(WatchCreateRequest request) {
    Set<Option> options = EnumSet.noneOf(Option.class);
    for (WatchCreateRequest.FilterType filter : request.getFiltersList()) {
      switch (filter) {
        case NOPUT -> options.add(Option.NO_PUT);
        case NODELETE -> options.add(Option.NO_DELETE);
        case UNRECOGNIZED -> {}
      }
    }
    if (request.getPrevKv()) {
      options.add(Option.PREV_KV);
    }
    if (request.getProgressNotify()) {
      options.add(Option.PROGRESS_NOTIFY);
    }
    if (request.getFragment()) {
      options.add(Option.FRAGMENT);
    }
    return options;
  }
}
