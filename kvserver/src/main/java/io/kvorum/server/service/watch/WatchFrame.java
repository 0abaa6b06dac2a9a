package io.kvorum.server.service.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.kvorum.mvcc.watch.EncodedEvent;
import io.kvorum.server.pipeline.GrpcErrors;
import io.kvorum.server.response.Piece;
import java.io.IOException;
import java.util.List;

/// A `WatchResponse` in two parts. The encoded events are shared with every other response that
/// contains them.
///
/// ```
/// head                                    the protobuf-encoded response, without events
/// per event:  5a  varint length  body  [previous]
/// ```
record WatchFrame(ByteString head, List<EncodedEvent> events, boolean withPrevKv) {
  /// Field 11, length-delimited.
  private static final int EVENT_TAG = (11 << 3) | 2;

  static WatchFrame withoutEvents(ByteString head) {
    return new WatchFrame(head, List.of(), false);
  }

  int eventBytes() {
    return Math.toIntExact(EncodedEvent.totalSize(events, withPrevKv));
  }

  /// Adds the whole response to a piece.
  void addTo(Piece piece) {
    int length = head.size() + eventBytes();
    piece.beginMessage(
        length,
        0,
        length,
        out -> {
          out.writeRawBytes(head);
          writeEvents(events, withPrevKv, out);
        });
  }

  /// Adds only the head to a piece. The caller must append the events.
  ///
  /// @param eventBytes the size of all events of the response
  /// @param eventCount their number
  void addHeadTo(Piece piece, long eventBytes, long eventCount) {
    long length = head.size() + eventBytes;
    if (length > Integer.MAX_VALUE) {
      throw GrpcErrors.watchResponseTooLarge(length).asRuntimeException();
    }
    long keyValues = withPrevKv ? 2 * eventCount : eventCount;
    piece.beginMessage((int) length, keyValues, head.size(), out -> out.writeRawBytes(head));
  }

  static void writeEvents(List<EncodedEvent> events, boolean withPrevKv, CodedOutputStream out)
      throws IOException {
    for (EncodedEvent event : events) {
      out.writeUInt32NoTag(EVENT_TAG);
      out.writeUInt32NoTag(event.size(withPrevKv));
      out.writeRawBytes(event.body());
      if (withPrevKv) {
        out.writeRawBytes(event.previous());
      }
    }
  }
}
