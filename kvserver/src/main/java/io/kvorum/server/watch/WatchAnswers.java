package io.kvorum.server.watch;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.watch.WatchEvent;
import io.kvorum.mvcc.watch.WatchMessage;
import io.kvorum.mvcc.watch.WatchMessage.Refused.Reason;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.proto.etcd.WatchResponse;
import io.kvorum.server.rpc.ResponseHeaders;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/// Encodes watch stream messages as `WatchResponse`s (spec/api.md §3.3).
final class WatchAnswers {
  /// The watch ID for responses not tied to a watcher: rejected create requests and stream-wide
  /// progress.
  private static final long NO_WATCHER = -1;

  private final ResponseHeaders headers;
  private final int fragmentBytes;

  /// @param fragmentBytes the size at which a response is split, for watchers that allow
  ///   fragmentation
  WatchAnswers(ResponseHeaders headers, int fragmentBytes) {
    this.headers = headers;
    this.fragmentBytes = fragmentBytes;
  }

  /// Returns the responses for one message, which must be sent back to back. For
  /// [WatchMessage.ManyEvents], returns only the response prefix, or nothing if the events are
  /// fragmented; [#parts] returns the rest.
  List<WatchFrame> frames(WatchMessage message) {
    return switch (message) {
      case WatchMessage.Created(long id, long revision) ->
          whole(answer(id, revision).setCreated(true));
      case WatchMessage.Refused(Reason reason, long revision) ->
          whole(
              answer(NO_WATCHER, revision)
                  .setCreated(true)
                  .setCanceled(true)
                  .setCancelReason(text(reason)));
      case WatchMessage.Denied(OptionalLong id, String reason, long revision) ->
          whole(
              answer(id.orElse(NO_WATCHER), revision)
                  .setCreated(id.isEmpty())
                  .setCanceled(true)
                  .setCancelReason(reason));
      case WatchMessage.Cancelled(long id, long revision) ->
          whole(answer(id, revision).setCanceled(true));
      case WatchMessage.Compacted(long id, long compacted) ->
          whole(
              WatchResponse.newBuilder()
                  .setHeader(headers.withoutRevision())
                  .setWatchId(id)
                  .setCanceled(true)
                  .setCompactRevision(compacted));
      case WatchMessage.Progress(long id, long revision) -> whole(answer(id, revision));
      case WatchMessage.StreamProgress(long revision) -> whole(answer(NO_WATCHER, revision));
      case WatchMessage.Events(var to, long revision, var events) ->
          to.fragments()
              ? fragments(to, headers.at(revision), events, Position.LAST)
              : List.of(frame(to, headers.at(revision), events, Position.LAST));
      case WatchMessage.ManyEvents many ->
          many.to().fragments()
              ? List.of()
              : List.of(
                  WatchFrame.beginning(
                      head(many.to(), headers.at(many.revision()), Position.LAST), many));
    };
  }

  /// Encodes the next events of a large revision, either as a continuation of the current response
  /// or as fragments.
  List<WatchFrame> parts(
      WatchMessage.ManyEvents message, List<WatchEvent> next, Position position) {
    WatchMessage.Delivered to = message.to();
    return to.fragments()
        ? fragments(to, headers.at(message.revision()), next, position)
        : List.of(new WatchFrame(ByteString.EMPTY, next, to.withPrevious()));
  }

  enum Position {
    MORE_FOLLOWS,
    LAST
  }

  private WatchResponse.Builder answer(long id, long revision) {
    return WatchResponse.newBuilder().setHeader(headers.at(revision)).setWatchId(id);
  }

  private static List<WatchFrame> whole(WatchResponse.Builder response) {
    return List.of(WatchFrame.withoutEvents(response.build().toByteString()));
  }

  private static String text(Reason reason) {
    return switch (reason) {
      case NEGATIVE_START -> "etcdserver: mvcc: required revision has been compacted";
      case EMPTY_RANGE -> "mvcc: watcher range is empty";
      case DUPLICATE_ID -> "mvcc: duplicate watch ID provided on the WatchStream";
    };
  }

  /// Splits events into fragments as etcd does. Each fragment has at least one event, and as many
  /// more as fit below the limit.
  ///
  /// @param last the position of the last fragment
  private List<WatchFrame> fragments(
      WatchMessage.Delivered to, ResponseHeader header, List<WatchEvent> events, Position last) {
    List<WatchFrame> frames = new ArrayList<>(1);
    long headBytes = head(to, header, Position.MORE_FOLLOWS).size();
    int from = 0;
    long size = headBytes;
    for (int i = 0; i < events.size(); i++) {
      long eventBytes = events.get(i).elementSize(to.withPrevious());
      if (i > from && size + eventBytes >= fragmentBytes) {
        frames.add(frame(to, header, events.subList(from, i), Position.MORE_FOLLOWS));
        from = i;
        size = headBytes;
      }
      size += eventBytes;
    }
    frames.add(frame(to, header, events.subList(from, events.size()), last));
    return frames;
  }

  private static WatchFrame frame(
      WatchMessage.Delivered to,
      ResponseHeader header,
      List<WatchEvent> events,
      Position position) {
    return new WatchFrame(head(to, header, position), events, to.withPrevious());
  }

  private static ByteString head(
      WatchMessage.Delivered to, ResponseHeader header, Position position) {
    return WatchResponse.newBuilder()
        .setHeader(header)
        .setWatchId(to.watchId())
        .setFragment(position == Position.MORE_FOLLOWS)
        .build()
        .toByteString();
  }
}
