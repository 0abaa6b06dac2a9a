package io.kvorum.client.core;

import io.kvorum.proto.etcd.WatchCreateRequest;
import io.kvorum.proto.etcd.WatchCreateRequest.FilterType;

/// The key range and options for a watch. By default, a watch receives the changes made after its
/// creation.
public record WatchSpec(WatchCreateRequest request) {
  public static WatchSpec of(RequestRange keys) {
    return new WatchSpec(
        WatchCreateRequest.newBuilder()
            .setKey(keys.key())
            .setRangeEnd(keys.end())
            .setFragment(true)
            .build());
  }

  public static WatchSpec of(String key) {
    return of(RequestRange.key(key));
  }

  public static WatchSpec prefix(String prefix) {
    return of(RequestRange.prefix(prefix));
  }

  /// Starts the watch at `revision`, inclusive. It must be at least 1 and can be a past or future
  /// revision.
  public WatchSpec from(long revision) {
    if (revision < 1) {
      throw new IllegalArgumentException("revision must be positive: " + revision);
    }
    return new WatchSpec(request.toBuilder().setStartRevision(revision).build());
  }

  /// Includes the previous key-value in each event, unless it has been compacted.
  public WatchSpec withPrevKv() {
    return new WatchSpec(request.toBuilder().setPrevKv(true).build());
  }

  /// Requests periodic progress notifications while the watch is idle.
  public WatchSpec withProgressNotify() {
    return new WatchSpec(request.toBuilder().setProgressNotify(true).build());
  }

  public WatchSpec withoutPuts() {
    return new WatchSpec(request.toBuilder().addFilters(FilterType.NOPUT).build());
  }

  public WatchSpec withoutDeletes() {
    return new WatchSpec(request.toBuilder().addFilters(FilterType.NODELETE).build());
  }
}
