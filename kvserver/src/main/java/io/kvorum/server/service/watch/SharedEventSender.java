package io.kvorum.server.service.watch;

import com.google.protobuf.ByteString;
import io.grpc.ServerCall;
import io.kvorum.server.transport.net.CallStream;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/// Sends a response, or each of its fragments, from a copy in [SharedEvents].
final class SharedEventSender implements EventSender {
  private final Queue<WatchFrame> prefixes;
  private final SharedEvents.Reader events;
  private final ServerCall<?, WatchFrame> call;
  private final CallStream stream;
  private final Runnable onComplete;
  private int offset;
  private boolean isAborted;

  /// @param frames together have the same events as `events`
  SharedEventSender(
      List<WatchFrame> frames,
      SharedEvents.Reader events,
      ServerCall<?, WatchFrame> call,
      CallStream stream,
      Runnable onComplete) {
    // Keeping the frames themselves would keep a private copy of their events on the heap.
    this.prefixes = new ArrayDeque<>(frames.stream().map(WatchFrame::prefix).toList());
    this.events = events;
    this.call = call;
    this.stream = stream;
    this.onComplete = onComplete;
  }

  @Override
  public void start() {
    sendNext();
  }

  private void sendNext() {
    WatchFrame prefix = isAborted ? null : prefixes.poll();
    if (prefix == null) {
      events.close();
      if (!isAborted) {
        onComplete.run();
      }
      return;
    }
    ByteString rest = events.bytes().substring(offset, offset + prefix.pendingBytes());
    offset += rest.size();
    stream.sendPrefix(() -> call.sendMessage(prefix));
    stream.write(rest, this::sendNext, events::close); // the call is notified separately
  }

  @Override
  public void abort() {
    isAborted = true; // a write is always in progress
  }
}
