package io.kvorum.e2e.differential;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchCreateRequest.FilterType;
import java.util.ArrayList;
import java.util.List;

/// Generates random watchers on a few streams (spec/api.md §3.3).
final class WatchScript {
  private static final int STREAMS = 3;
  private static final int MAX_WATCHERS_PER_STREAM = 7;
  private static final List<Long> EXPLICIT_IDS = List.of(2L, 5L, 9L, -3L, Long.MAX_VALUE);
  private static final long NEVER_CREATED = 4_711;
  private static final int UNKNOWN_ENUM_NUMBER = 9;

  private final Rng rng;
  private final ScriptState state;
  private final KvScript kv;

  WatchScript(Rng rng, ScriptState state, KvScript kv) {
    this.rng = rng;
    this.state = state;
    this.kv = kv;
  }

  Command next() {
    int slot = rng.below(STREAMS);
    ScriptState.Stream stream = state.streams().get(slot);
    if (stream == null || rng.oneIn(60)) {
      return new Command.WatchReopen(slot);
    }
    if (stream.halfClosed) {
      return rng.oneIn(8) ? new Command.WatchReopen(slot) : new Command.Put(kv.put());
    }
    if (rng.oneIn(80)) {
      return new Command.WatchHalfClose(slot);
    }
    if (stream.watchers.size() >= MAX_WATCHERS_PER_STREAM || rng.oneIn(3)) {
      return new Command.WatchCancel(slot, idToCancel(stream));
    }
    return new Command.WatchCreate(slot, create(stream), state.compacted());
  }

  private long idToCancel(ScriptState.Stream stream) {
    return stream.watchers.isEmpty() || rng.oneIn(6)
        ? NEVER_CREATED
        : rng.oneOf(new ArrayList<>(stream.watchers));
  }

  private WatchCreateRequest create(ScriptState.Stream stream) {
    ByteString key = kv.key();
    WatchCreateRequest.Builder create =
        WatchCreateRequest.newBuilder()
            .setKey(key)
            .setRangeEnd(kv.rangeEnd(key))
            .setStartRevision(startRevision())
            .setPrevKv(rng.oneIn(2))
            .setFragment(rng.oneIn(5))
            .setProgressNotify(rng.oneIn(8));
    if (rng.oneIn(4)) {
      create.addFilters(rng.oneOf(List.of(FilterType.NOPUT, FilterType.NODELETE)));
    }
    if (rng.oneIn(16)) {
      create.addFilters(FilterType.NOPUT).addFilters(FilterType.NODELETE);
    }
    if (rng.oneIn(16)) {
      create.addFiltersValue(UNKNOWN_ENUM_NUMBER);
    }
    if (rng.oneIn(4)) {
      create.setWatchId(
          stream.watchers.isEmpty() || rng.oneIn(2)
              ? rng.oneOf(EXPLICIT_IDS)
              : rng.oneOf(new ArrayList<>(stream.watchers)));
    }
    return create.build();
  }

  private long startRevision() {
    return switch (rng.below(12)) {
      case 0, 1, 2 -> Math.max(1, state.currentRevision() - rng.below(40));
      case 3, 4 -> Math.max(1, state.compacted() - 2 + rng.below(4));
      case 5 -> 1;
      case 6 -> state.currentRevision() + 1;
      case 7 -> state.currentRevision() + rng.below(40);
      case 8 -> rng.oneIn(8) ? Long.MAX_VALUE : rng.oneIn(8) ? -1 : 0;
      default -> 0;
    };
  }
}
