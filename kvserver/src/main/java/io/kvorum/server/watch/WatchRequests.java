package io.kvorum.server.watch;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.watch.WatchCreate;
import io.kvorum.mvcc.watch.WatchCreate.Option;
import io.kvorum.proto.etcd.WatchCreateRequest;
import java.util.EnumSet;
import java.util.Set;

/// Converts watch create requests (`rpc.proto`) to the store's types, replacing zero sentinels with
/// explicit cases.
public final class WatchRequests {
  private static final ByteString SMALLEST_KEY = ByteString.copyFrom(new byte[] {0});

  private WatchRequests() {}

  /// Converts a create request.
  public static WatchCreate create(WatchCreateRequest request) {
    return new WatchCreate(
        request.getWatchId() == 0
            ? new WatchCreate.WatcherId.Next()
            : new WatchCreate.WatcherId.Chosen(request.getWatchId()),
        range(request),
        request.getStartRevision() == 0
            ? new WatchCreate.Start.Now()
            : new WatchCreate.Start.At(request.getStartRevision()),
        options(request));
  }

  /// Copies the bounds, because slices would retain the entire request.
  private static KeyRange range(WatchCreateRequest request) {
    ByteString key = request.getKey().isEmpty() ? SMALLEST_KEY : request.getKey();
    return KeyRange.of(copy(key), copy(request.getRangeEnd()));
  }

  private static ByteString copy(ByteString slice) {
    return ByteString.copyFrom(slice.asReadOnlyByteBuffer());
  }

  private static Set<Option> options(WatchCreateRequest request) {
    Set<Option> options = EnumSet.noneOf(Option.class);
    for (WatchCreateRequest.FilterType filter : request.getFiltersList()) {
      switch (filter) {
        case NOPUT -> options.add(Option.NO_PUTS);
        case NODELETE -> options.add(Option.NO_DELETES);
        case UNRECOGNIZED -> {}
      }
    }
    if (request.getPrevKv()) {
      options.add(Option.PREVIOUS_PAIR);
    }
    if (request.getProgressNotify()) {
      options.add(Option.PROGRESS_NOTICES);
    }
    if (request.getFragment()) {
      options.add(Option.FRAGMENTS);
    }
    return options;
  }
}
