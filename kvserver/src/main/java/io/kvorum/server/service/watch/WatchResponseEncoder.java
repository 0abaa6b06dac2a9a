package io.kvorum.server.service.watch;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.watch.EncodedEvent;
import io.kvorum.mvcc.watch.WatchMessage;
import io.kvorum.mvcc.watch.WatchMessage.Rejected.Reason;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.server.pipeline.ResponseHeaders;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/// Encodes watch stream messages as `WatchResponse`s (spec/api.md §3.3).
final class WatchResponseEncoder {
  /// The watch ID for responses not tied to a watcher: rejected create requests and stream-wide
  /// progress.
  private static final long INVALID_WATCH_ID = -1;

  private final ResponseHeaders headers;
  private final int fragmentBytes;

  /// @param fragmentBytes the size at which a response is split, for watchers that allow
  ///   fragmentation
  WatchResponseEncoder(ResponseHeaders headers, int fragmentBytes) {
    this.headers = headers;
    this.fragmentBytes = fragmentBytes;
  }

  int fragmentBytes() {
    return fragmentBytes;
  }

  /// Returns the responses for one message, which must be sent back to back. For
  /// [WatchMessage.ChunkedEvents], returns the response without its events; see also [#fragments].
  List<WatchFrame> frames(WatchMessage message) {
    return switch (message) {
      case WatchMessage.Created(long id, long revision) ->
          singleFrame(newResponse(id, revision).setCreated(true));
      case WatchMessage.Rejected(Reason reason, long revision) ->
          singleFrame(
              newResponse(INVALID_WATCH_ID, revision)
                  .setCreated(true)
                  .setCanceled(true)
                  .setCancelReason(cancelReason(reason)));
      case WatchMessage.Denied(OptionalLong id, String reason, long revision) ->
          singleFrame(
              newResponse(id.orElse(INVALID_WATCH_ID), revision)
                  .setCreated(id.isEmpty())
                  .setCanceled(true)
                  .setCancelReason(reason));
      case WatchMessage.Canceled(long id, long revision) ->
          singleFrame(newResponse(id, revision).setCanceled(true));
      case WatchMessage.Compacted(long id, long compactRevision) ->
          singleFrame(
              WatchResponse.newBuilder()
                  .setHeader(headers.withoutRevision())
                  .setWatchId(id)
                  .setCanceled(true)
                  .setCompactRevision(compactRevision));
      case WatchMessage.Progress(long id, long revision) -> singleFrame(newResponse(id, revision));
      case WatchMessage.StreamProgress(long revision) ->
          singleFrame(newResponse(INVALID_WATCH_ID, revision));
      case WatchMessage.Events(var target, long revision, var events) ->
          target.allowFragments()
              ? encodeFragments(target, headers.at(revision), events, Position.LAST)
              : List.of(newFrame(target, headers.at(revision), events, Position.LAST));
      case WatchMessage.ChunkedEvents(var target, long revision, var events) ->
          List.of(newFrame(target, headers.at(revision), List.of(), Position.LAST));
    };
  }

  /// Returns the fragments for the next events of a large batch.
  List<WatchFrame> fragments(
      WatchMessage.ChunkedEvents message, List<EncodedEvent> events, Position position) {
    return encodeFragments(message.recipient(), headers.at(message.revision()), events, position);
  }

  enum Position {
    MORE_FOLLOWS,
    LAST
  }

  private WatchResponse.Builder newResponse(long id, long revision) {
    return WatchResponse.newBuilder().setHeader(headers.at(revision)).setWatchId(id);
  }

  private static List<WatchFrame> singleFrame(WatchResponse.Builder response) {
    return List.of(WatchFrame.withoutEvents(response.build().toByteString()));
  }

  private static String cancelReason(Reason reason) {
    return switch (reason) {
      case NEGATIVE_START_REVISION -> "etcdserver: mvcc: required revision has been compacted";
      case EMPTY_RANGE -> "mvcc: watcher range is empty";
      case DUPLICATE_ID -> "mvcc: duplicate watch ID provided on the WatchStream";
    };
  }

  /// Splits events into fragments as etcd does. Each fragment has at least one event, and as many
  /// more as fit below the limit.
  ///
  /// @param lastPosition the position of the last fragment
  private List<WatchFrame> encodeFragments(
      WatchMessage.Recipient target,
      ResponseHeader header,
      List<EncodedEvent> events,
      Position lastPosition) {
    List<WatchFrame> frames = new ArrayList<>(1);
    long headBytes = encodeHead(target, header, Position.MORE_FOLLOWS).size();
    int from = 0;
    long size = headBytes;
    for (int i = 0; i < events.size(); i++) {
      long eventBytes = events.get(i).elementSize(target.withPrevKv());
      if (i > from && size + eventBytes >= fragmentBytes) {
        frames.add(newFrame(target, header, events.subList(from, i), Position.MORE_FOLLOWS));
        from = i;
        size = headBytes;
      }
      size += eventBytes;
    }
    frames.add(newFrame(target, header, events.subList(from, events.size()), lastPosition));
    return frames;
  }

  private static WatchFrame newFrame(
      WatchMessage.Recipient target,
      ResponseHeader header,
      List<EncodedEvent> events,
      Position position) {
    return new WatchFrame(encodeHead(target, header, position), events, target.withPrevKv());
  }

  private static ByteString encodeHead(
      WatchMessage.Recipient target, ResponseHeader header, Position position) {
    return WatchResponse.newBuilder()
        .setHeader(header)
        .setWatchId(target.watchId())
        .setFragment(position == Position.MORE_FOLLOWS)
        .build()
        .toByteString();
  }
}
